/**
 * Collects the figures of one run. The first word of a figure's name is its kind, which selects the
 * tolerance in ../comparison.js.
 */
export class Recorder {
  #figures = {}
  #latencies = {}
  #occurrences = new Map()
  #countsCosts = true

  add(name, amount = 1) {
    this.#figures[name] = (this.#figures[name] ?? 0) + amount
  }

  charge(cost, amount) {
    if (this.#countsCosts) this.add(cost, amount)
  }

  stopCosts() {
    this.#countsCosts = false
  }

  /** Records that a piece of work has finished. Only its first completion counts. */
  finish(work, id, latencyMs) {
    if (this.#count(`done ${work} ${id}`) > 1) return
    this.add(`done ${work}`)
    ;(this.#latencies[work] ??= []).push(latencyMs)
  }

  /** Counts a failure in the total too, which shows whether only its code has changed. */
  fail(work, error) {
    this.add('failed in total')
    this.add(`failed ${work} ${error.code ?? error.message.slice(0, 20)}`)
  }

  /** Records something that cannot be undone, such as an email, and so should happen only once. */
  effect(work, id) {
    const runs = this.#count(`effect ${work} ${id}`)
    if (runs > 1) this.add(`repeats ${work}`)
    this.#figures[`mostRuns ${work}`] = Math.max(this.#figures[`mostRuns ${work}`] ?? 0, runs)
  }

  figures() {
    const figures = { ...this.#figures }
    for (const [work, latencies] of Object.entries(this.#latencies)) {
      latencies.sort((a, b) => a - b)
      figures[`median ${work}`] = latencies[latencies.length >> 1]
      figures[`longest ${work}`] = latencies.at(-1)
    }
    return figures
  }

  #count(id) {
    const count = (this.#occurrences.get(id) ?? 0) + 1
    this.#occurrences.set(id, count)
    return count
  }
}
