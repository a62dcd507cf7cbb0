export const range = (count) => Array.from({ length: count }, (_, index) => index)

/** Uses the global timers, which the simulator replaces. Like `fetch`, it rejects if the signal is aborted. */
export function wait(ms, signal) {
  return new Promise((resolve, reject) => {
    const abort = () => reject(new Error(`the signal was aborted: ${signal.reason}`))
    if (signal?.aborted) return abort()
    signal?.addEventListener('abort', abort)
    setTimeout(() => {
      signal?.removeEventListener('abort', abort)
      resolve()
    }, ms)
  })
}

/** A source of random choices that depends only on its seed. */
export class Dice {
  #state

  constructor(seed) {
    this.#state = Math.imul(seed, 0x2545f491)
  }

  /** Returns a number from 0 to just below 1, with the SplitMix32 algorithm. */
  next() {
    let bits = (this.#state = (this.#state + 0x9e3779b9) | 0)
    for (const factor of [0x21f0aaad, 0x735a2d97]) bits = Math.imul(bits ^ (bits >>> 15), factor)
    return ((bits ^ (bits >>> 15)) >>> 0) / 2 ** 32
  }

  below(limit) {
    return Math.floor(this.next() * limit)
  }

  pick(values) {
    return values[this.below(values.length)]
  }

  /** Returns the values in a random order. */
  shuffle(values) {
    const ranks = new Map(values.map((value) => [value, this.next()]))
    return values.toSorted((one, other) => ranks.get(one) - ranks.get(other))
  }

  /** Returns some keys of an object, whose values are the probabilities. */
  some(shares) {
    return Object.keys(shares).filter((name) => this.next() < shares[name])
  }
}
