import { assert } from '../base/error.js'
import { hash32String } from '../base/hash.js'
import { factBytes, type Fact, type Facts } from './facts.js'

/** Deletions remembered per member. A copy too old to learn of a forgotten one is sent everything. */
export const MAX_TOMBSTONES = 256

/** The state of one member: our own, or a copy of another member's. */
export class SharedStateReplica {
  readonly owner: string
  run: number
  /** The owner's version up to which this copy is complete. */
  upto = 0
  /** Bytes of entries that are not deleted. */
  bytes = 0
  private readonly facts = new Map<string, Fact>()
  /** Deletions up to this version may have been forgotten. */
  private floor = 0
  private tombstones = 0

  constructor(owner: string, run: number) {
    this.owner = owner
    this.run = run
  }

  get(key: string): Uint8Array | undefined {
    const fact = this.facts.get(key)
    return fact === undefined || fact.deleted ? undefined : fact.value
  }

  *entries(): IterableIterator<[key: string, value: Uint8Array]> {
    for (const { key, value, deleted } of this.facts.values()) if (!deleted) yield [key, value]
  }

  /** Stores the next version of an entry. */
  put(fact: Fact): void {
    const old = this.facts.get(fact.key)
    assert(fact.version > (old?.version ?? 0), 'a version above the one that is held', fact.version)
    if (old !== undefined) this.count(old, -1)
    // The map keeps the order of versions, so that old tombstones come first.
    this.facts.delete(fact.key)
    this.facts.set(fact.key, fact)
    this.count(fact, 1)
    this.upto = Math.max(this.upto, fact.version)
    if (this.tombstones > MAX_TOMBSTONES) this.dropTombstone()
  }

  /** Removes all entries, and starts over for `run`. */
  clear(run: number = this.run): void {
    this.facts.clear()
    this.run = run
    this.upto = this.floor = this.bytes = this.tombstones = 0
  }

  /**
   * Merges received entries; their `since` must be at most our `upto`. Returns the changed keys with
   * their old values.
   */
  merge({ since, upto, facts }: Facts): Map<string, Uint8Array | undefined> {
    const changed = new Map<string, Uint8Array | undefined>()
    const named = new Set(facts.map(({ key }) => key))
    if (since === 0) {
      for (const [key, value] of this.entries()) if (!named.has(key)) changed.set(key, value)
      for (const key of changed.keys()) this.drop(key)
    }
    for (const fact of facts) {
      const held = this.facts.get(fact.key)
      if (held !== undefined && held.version >= fact.version) continue
      changed.set(fact.key, this.get(fact.key))
      this.put(fact)
    }
    this.upto = Math.max(this.upto, upto)
    // A full copy does not tell which entries were deleted before.
    if (since === 0) this.floor = Math.max(this.floor, upto)
    return changed
  }

  /**
   * The entries that changed after `version` of this run. All that exist if `version` is unknown, or a
   * deletion since then may have been forgotten.
   */
  after(version: number): Facts {
    const since = version < this.floor || version > this.upto ? 0 : version
    const facts = [...this.facts.values()].filter((fact) => fact.version > since)
    // Of deleted entries only the latest change goes along: without any fact it would be an announcement.
    const wanted =
      since === 0 ? facts.filter(({ deleted, version: at }) => !deleted || at === this.upto) : facts
    return { owner: this.owner, run: this.run, since, upto: this.upto, facts: wanted }
  }

  /** Hash of owner, run and version. `States.hash` sums them up, to compare many states at once. */
  hash(seed: number): number {
    return hash32String(`${this.owner} ${this.run} ${this.upto}`, seed)
  }

  private drop(key: string): void {
    this.count(this.facts.get(key) as Fact, -1)
    this.facts.delete(key)
  }

  private dropTombstone(): void {
    const oldest = [...this.facts.values()].find(({ deleted }) => deleted) as Fact
    this.floor = Math.max(this.floor, oldest.version)
    this.drop(oldest.key)
  }

  private count(fact: Fact, sign: 1 | -1): void {
    if (fact.deleted) this.tombstones += sign
    else this.bytes += sign * factBytes(fact)
  }
}
