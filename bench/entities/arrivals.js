// Makes calls as the clients of a service do: each call starts on schedule, whether or not the earlier
// calls have finished. This code runs in the application processes.
import { setTimeout as sleep } from 'node:timers/promises'

/** Starts calls, and records their latencies and their errors. */
export class Arrivals {
  #call
  #timer
  #inFlight = new Set()
  #latencies = []
  #errors = []

  constructor(call) {
    this.#call = call
  }

  #start() {
    const startedAt = performance.now()
    const finish = () => {
      this.#latencies.push(performance.now() - startedAt)
      this.#inFlight.delete(call)
    }
    const call = this.#call().then(finish, (error) => {
      this.#errors.push(`${error.code}: ${error.message}`)
      finish()
    })
    this.#inFlight.add(call)
  }

  /** Starts `perSecond` calls per second for `ms`. After a late timer, it catches up. */
  async keepRate(perSecond, ms) {
    const from = performance.now()
    const elapsed = () => performance.now() - from
    for (let started = 0; elapsed() < ms; await sleep(1)) {
      for (; started < (perSecond * elapsed()) / 1_000; started++) this.#start()
    }
  }

  /** Starts a call every `ms`, until `stop` is called. */
  repeat(ms) {
    this.#timer = setInterval(() => this.#start(), ms)
  }

  stop() {
    clearInterval(this.#timer)
  }

  /** Waits for the calls that are in flight, and returns what was recorded since the previous time. */
  async collect() {
    await Promise.all(this.#inFlight)
    return { latencies: this.#latencies.splice(0), errors: this.#errors.splice(0) }
  }
}
