/** Knows what the service's state must be and who is working, and records a failure for each difference. */
export class Ledger {
  #run
  #counters = new Map()
  #forgotten = new Set()
  #working = new Set()
  /** The same work by its name and by its slot, because a fleet has thousands of workers. */
  #rivals = new Map()
  #started = new Set()

  constructor(run) {
    this.#run = run
  }

  /** Checks a member's copy of a counter, which is undefined if the member has none. */
  verify(name, value, place) {
    const expected = this.#forgotten.has(name) ? (value ?? 0) : (this.#counters.get(name) ?? 0)
    if ((value ?? 0) === expected) return
    this.#run.fail('state lost', `${name} is ${value} on ${place}, expected ${expected}`)
  }

  /** Checks a member's copy of a counter, and returns its next value. */
  increment(name, value, member, slot) {
    if (!this.#run.keepsState(member, slot)) return value
    this.verify(name, value, member)
    this.#forgotten.delete(name)
    this.#counters.set(name, (value ?? 0) + 1)
    return this.#counters.get(name)
  }

  /** Accepts any value of a counter until its next increment. */
  forget(name) {
    this.#forgotten.add(name)
  }

  /** Records the start of work that must not be repeated. */
  startOnce(kind, id, member) {
    if (this.#started.has(`${kind} ${id}`)) this.#run.fail(`${kind} repeated`, `${id} on ${member}`)
    this.#started.add(`${kind} ${id}`)
  }

  /**
   * Runs work that must not overlap with work of the same name. Work that has a slot must also not
   * overlap with another member's work for that slot.
   */
  async occupy(member, name, slot, work) {
    const mine = { member, name, slot }
    const groups = this.#groupsOf(mine)
    for (const other of this.#isCovered(mine) ? groups.flatMap((group) => [...group]) : []) {
      const sharesSlot = slot !== undefined && other.slot === slot && other.member !== member
      if (!(sharesSlot || other.name === name) || !this.#isCovered(other)) continue
      this.#run.fail(
        'overlap',
        `${name} on ${member} and ${other.name} on ${other.member} (slot ${slot})`,
      )
    }
    for (const group of [this.#working, ...groups]) group.add(mine)
    try {
      return await work()
    } finally {
      this.#remove(mine)
    }
  }

  /** Returns the number of unfinished pieces of work whose name starts with a prefix. */
  countWorking(prefix) {
    return [...this.#working].filter(
      (work) => work.name.startsWith(prefix) && this.#isCovered(work),
    ).length
  }

  /** Forgets the unfinished work of a process that has exited, and returns its names. */
  abandon(member) {
    const abandoned = [...this.#working].filter((work) => work.member === member)
    for (const work of abandoned) this.#remove(work)
    return abandoned.filter((work) => this.#isCovered(work)).map(({ name }) => name)
  }

  #groupsOf({ name, slot }) {
    return [name, ...(slot === undefined ? [] : [`slot ${slot}`])].map((key) => {
      return this.#rivals.get(key) ?? this.#rivals.set(key, new Set()).get(key)
    })
  }

  #remove(work) {
    for (const group of [this.#working, ...this.#groupsOf(work)]) group.delete(work)
  }

  #isCovered({ member, slot }) {
    return this.#run.covers(member, slot)
  }
}
