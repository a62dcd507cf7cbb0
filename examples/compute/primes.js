import { setImmediate as yieldToEventLoop } from 'node:timers/promises'
import { Entity, EntityTask } from 'gyre/entities'

const PARTS = 32
/** A part saves its progress this many times, so a crash repeats at most one step of each part. */
const STEPS = 8
/** How many numbers are sieved without a break. */
const SEGMENT = 2 ** 18

/** Counts the primes below a limit. The job divides the range into parts, and adds up their counts. */
export class Job extends Entity {
  state = { limit: 0, searched: 0, primes: 0, steps: {} }

  start(limit) {
    if (this.state.limit > 0) return
    this.state.limit = limit
    const bound = (part) => Math.floor((limit * part) / PARTS)
    for (let part = 0; part < PARTS; part++) {
      this.send(this.env.parts, `${this.key}/${part}`).start(this.key, bound(part), bound(part + 1))
    }
  }

  add(searched, primes, member) {
    this.state.steps[member] = (this.state.steps[member] ?? 0) + 1
    this.state.searched += searched
    this.state.primes += primes
  }

  progress() {
    return this.state
  }
}

/** One range of a job. Any process with a free place can search the range. */
export class Part extends Entity {
  state = { job: '', next: 0 }
  search = new EntityTask(this, 'search', search, (outcome) => this.#end(outcome), { runOn: 'any' })

  start(job, from, to) {
    this.state = { job, next: from }
    this.search.start(to, Math.ceil((to - from) / STEPS))
  }

  position() {
    return this.state.next
  }

  /** One commit advances the position and sends the count, so no number is counted twice. */
  save(next, primes, member) {
    this.send(this.env.jobs, this.state.job).add(next - this.state.next, primes, member)
    this.state.next = next
  }

  #end({ status, args }) {
    // A part that an operator has stopped must not start again.
    if (status === 'failed') this.search.start(...args)
    else if (status !== 'replaced') this.destroy()
  }
}

async function search({ self, env, signal }, end, step) {
  for (let from = await self.position(); from < end; from += step) {
    const to = Math.min(from + step, end)
    let primes = 0
    for (let low = from; low < to; low += SEGMENT) {
      primes += countPrimes(low, Math.min(low + SEGMENT, to))
      await yieldToEventLoop(undefined, { signal })
    }
    await self.save(to, primes, env.member)
  }
}

/** Counts the primes from `low` up to but excluding `high`, with the sieve of Eratosthenes. */
function countPrimes(low, high) {
  const isPrime = new Uint8Array(high - low).fill(1, Math.max(0, 2 - low))
  for (let factor = 2; factor * factor < high; factor += factor === 2 ? 1 : 2) {
    const first = Math.max(factor, Math.ceil(low / factor)) * factor
    for (let at = first - low; at < isPrime.length; at += factor) isPrime[at] = 0
  }
  let count = 0
  for (let at = 0; at < isPrime.length; at++) count += isPrime[at]
  return count
}
