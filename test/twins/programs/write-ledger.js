/** All versions have the same number of digits, so that a write needs no room in a full store. */
export const EMPTY_VERSION = 1_000_000

/** Returns the application's call that `id` is or is nested in, or undefined for background work. */
const outermostCallOf = (id) => /^(c\d+)(\.\d+)?$/.exec(id)?.[1]

/**
 * Compares the final states of the entities with the responses that their callers have received. Each
 * attempt to write gives the state a new version, and the ledger remembers the version that it replaces.
 * The final version therefore identifies exactly the attempts that have taken effect.
 */
export class WriteLedger {
  #recorder
  #attempts = new Map()
  /** For each entity, the call of each write that has been attempted. */
  #writes = new Map()
  #destroyed = new Set()
  #results = new Set()
  #acknowledged = new Set()

  constructor(recorder) {
    this.#recorder = recorder
  }

  write({ key, state }, id, method) {
    const entity = `${method === 'nested' ? 'back' : 'front'} ${key}`
    const call = id.slice(0, id.lastIndexOf('.'))
    this.#writes.set(entity, (this.#writes.get(entity) ?? new Map()).set(id, call))
    const previous = this.#attempts.get(state.version)
    state.count++
    state.version = EMPTY_VERSION + this.#attempts.size + 1
    this.#attempts.set(state.version, { id, call, method, previous })
  }

  /** Records that a method has finished. If it destroys its entity, the writes up to here may vanish. */
  finish({ state }, call, isDestroying) {
    this.#results.add(`${call} ${state.count}`)
    if (isDestroying) for (const { id } of this.#historyOf(state)) this.#destroyed.add(id)
  }

  async acknowledge(call, response) {
    if (!this.#results.has(`${call} ${await response}`)) this.#recorder.add('wrong results')
    this.#acknowledged.add(call)
  }

  /** `read(type, key)` resolves with the `count` and the `version` of an entity. */
  async audit(read) {
    const pending = [...this.#writes]
    const auditOne = async ([entity, writes]) => {
      // Alarms keep writing, and only a write that precedes the read must be visible.
      const expected = [...writes.keys()].filter((id) => this.#acknowledged.has(writes.get(id)))
      await read(...entity.split(' ')).then(
        (state) => this.#judge(state, expected),
        (error) => this.#recorder.fail('audit', error),
      )
    }
    while (pending.length > 0) await Promise.all(pending.splice(0, 40).map(auditOne))
  }

  #judge(state, expected) {
    const recorder = this.#recorder
    const history = [...this.#historyOf(state)]
    if (state.count !== history.length) recorder.add('wrong states')
    const applied = new Set()
    for (const { id, call, method } of history) {
      const outermost = outermostCallOf(call)
      const mayRepeat = method === 'nested' && outermost === undefined
      if (applied.has(id)) recorder.add(mayRepeat ? 'repeats nested writes' : 'duplicated writes')
      if (outermost && !this.#acknowledged.has(outermost)) recorder.add('unacknowledged writes')
      applied.add(id)
    }
    for (const id of expected) {
      if (!applied.has(id) && !this.#destroyed.has(id)) recorder.add('missing writes')
    }
  }

  *#historyOf({ version }) {
    for (let one = this.#attempts.get(version); one !== undefined; one = one.previous) yield one
  }
}
