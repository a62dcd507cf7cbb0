import { assert } from '../base/error.js'
import { hash32String } from '../base/hash.js'
import { factBytes, type Fact, type Facts } from './facts.js'

/**
 * Maximum number of deleted keys that are remembered per member. If a peer has missed a deletion
 * that has since been forgotten, it receives a full copy of the state instead of incremental
 * changes.
 */
export const MAX_TOMBSTONES = 256

/**
 * The shared state (key-value entries) of one member. An instance holds either this member's own
 * entries or a replica of another member's entries.
 */
export class SharedStateReplica {
  readonly owner: string
  run: number
  /** The version up to which this replica contains all of the owner's changes. */
  upto = 0
  /** Total size of the entries that have not been deleted. */
  bytes = 0
  private readonly facts = new Map<string, Fact>()
  /** Tombstones at or below this version may have been discarded. */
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

  /** Stores a newer version of an entry. */
  put(fact: Fact): void {
    const old = this.facts.get(fact.key)
    assert(
      fact.version > (old?.version ?? 0),
      "the entry's new version to be higher than the stored version",
      fact.version,
    )
    if (old !== undefined) this.count(old, -1)
    // Delete and reinsert the key to keep the map in version order, so that the oldest tombstone is
    // found first.
    this.facts.delete(fact.key)
    this.facts.set(fact.key, fact)
    this.count(fact, 1)
    this.upto = Math.max(this.upto, fact.version)
    if (this.tombstones > MAX_TOMBSTONES) this.dropTombstone()
  }

  /** Removes all entries and resets the version. `run` identifies the owner's process instance. */
  clear(run: number = this.run): void {
    this.facts.clear()
    this.run = run
    this.upto = this.floor = this.bytes = this.tombstones = 0
  }

  /**
   * Merges changes that were received from a peer, and returns the previous value of each changed
   * key. `since` must not exceed this replica's version, because earlier changes would otherwise be
   * missing.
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
    // A full copy omits earlier deletions, so we can no longer send incremental changes to a peer
    // that has an older version.
    if (since === 0) this.floor = Math.max(this.floor, upto)
    return changed
  }

  /**
   * Returns the entries that changed after `version`. Returns a full copy of the state instead if
   * `version` is unknown, or if the record of a later deletion may have been discarded.
   */
  after(version: number): Facts {
    const since = version < this.floor || version > this.upto ? 0 : version
    const facts = [...this.facts.values()].filter((fact) => fact.version > since)
    // A full copy omits tombstones, except when the latest change is a deletion. Without that
    // tombstone, the list of entries could be empty, and an empty list tells the receiver that it
    // still has to fetch the changes.
    const wanted =
      since === 0 ? facts.filter(({ deleted, version: at }) => !deleted || at === this.upto) : facts
    return { owner: this.owner, run: this.run, since, upto: this.upto, facts: wanted }
  }

  /**
   * Hashes the owner's id, its process instance and the version of its state. `SharedStateStore`
   * sums these hashes so that two peers can compare all of their replicas in one step.
   */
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
