// Attributes an uncaught error to the innermost running test. test/runner/load-tap.js substitutes
// this module for tap's async-hook-domain, which tracks every promise and used a quarter of the
// total test time.
import { executionAsyncResource } from 'node:async_hooks'

/** The domains of the tests that are still running, in order of creation. */
const domains = new Set()

function uncaught(error, origin) {
  // If a test has installed its own listener, let that listener handle the error.
  if (process.listenerCount('uncaughtException') > 1) return
  const running = [...domains].filter(({ test }) => test?.started ?? true)
  running.at(-1).onerror(error, origin)
}

export class Domain {
  /**
   * The test that this domain belongs to. Tap also creates one domain for the whole process, which
   * has no test.
   */
  test = executionAsyncResource().test

  #report

  constructor(report) {
    this.#report = report
    if (domains.size === 0) process.on('uncaughtException', uncaught)
    domains.add(this)
  }

  onerror(error, origin) {
    this.#report(error, origin)
  }

  destroy() {
    if (domains.delete(this) && domains.size === 0) process.off('uncaughtException', uncaught)
  }
}
