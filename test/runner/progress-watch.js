import { readFileSync } from 'node:fs'

/**
 * Follows the log of a test process. The timeout counts from the latest assertion, so that a slow
 * machine fails no test that is progressing. Other output is not progress, because a stuck test can log.
 */
export class ProgressWatch {
  assertions = 0
  #progressedAtMs = performance.now()
  #log
  #timeoutMs

  constructor(log, timeoutMs) {
    this.#log = log
    this.#timeoutMs = timeoutMs
  }

  /** Reads the log, and returns whether the process has timed out. */
  poll(nowMs = performance.now()) {
    const assertions = readFileSync(this.#log, 'latin1').match(/^ *(not )?ok \d/gm)?.length ?? 0
    if (assertions > this.assertions) this.#progressedAtMs = nowMs
    this.assertions = assertions
    return nowMs - this.#progressedAtMs >= this.#timeoutMs
  }
}
