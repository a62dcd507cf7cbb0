import { GyreError, assert, badOption } from '../base/error.js'
import { utf8Length } from '../base/utf8.js'
import { hash32String } from '../base/hash.js'

/** Upper bound of one member's state in bytes, counted by `factBytes`. */
export const MAX_STATE_BYTES = 65_536
const MAX_KEY_BYTES = 256

/** A change of one entry of a member's state. `value` is undefined if the entry was deleted. */
export interface StateChange {
  /** The member's id. */
  readonly owner: string
  readonly key: string
  readonly value: Uint8Array | undefined
}

const NO_VALUE = new Uint8Array(0)
const NOTHING = { run: 0, upto: 0 }

/**
 * The states of all members, as this member knows them. Only the owner changes its state; versions tell
 * which of two copies is newer, and which entries a copy lacks.
 */
export class SharedStateStore {
  private readonly own: SharedStateReplica
  private readonly members = new Map<string, SharedStateReplica>()

  /** `run`: the incarnation with which the member `id`, which is this one, has started. */
  constructor({ id, run }: { readonly id: string; readonly run: number }) {
    this.own = new SharedStateReplica({ owner: id, run })
    this.members.set(id, this.own)
  }

  /** A member's state; undefined if nothing is known of it. */
  of(owner: string): SharedStateReplica | undefined {
    return this.members.get(owner)
  }

  /** Whether no member has set any entry yet, as far as we know. */
  get empty(): boolean {
    for (const { upto } of this.members.values()) if (upto > 0) return false
    return true
  }

  /**
   * Sets an entry of our own state. Returns false if it has that value already.
   * @throws GyreError `BAD_OPTION`, `STATE_FULL`
   */
  set(key: string, value: Uint8Array): boolean {
    checkKey(key)
    if (!(value instanceof Uint8Array)) throw badOption(`state ${key}: expected a Uint8Array`)
    const old = this.own.get(key)
    if (old !== undefined && sameBytes(old, value)) return false
    const freed = old === undefined ? 0 : factBytes({ key, value: old })
    const bytes = this.own.bytes - freed + factBytes({ key, value })
    if (bytes > MAX_STATE_BYTES) {
      const most = `${MAX_STATE_BYTES} bytes of state per member`
      throw new GyreError('STATE_FULL', `expected at most ${most}, got ${bytes} with ${key}`)
    }
    this.own.put({ key, version: this.own.upto + 1, value: new Uint8Array(value), deleted: false })
    return true
  }

  /** Deletes an entry of our own; false if there is none. @throws GyreError `BAD_OPTION` */
  delete(key: string): boolean {
    checkKey(key)
    if (this.own.get(key) === undefined) return false
    this.own.put({ key, version: this.own.upto + 1, value: NO_VALUE, deleted: true })
    return true
  }

  /**
   * Compares what another member tells of our own state with it. If we have not said that, somebody has made
   * it up, or it is of an earlier run whose clock was ahead. Returns whether ours must be told anew, as that
   * of a later run.
   */
  supersedeForeignCopy({ run, upto }: Pick<Facts, 'run' | 'upto'>): boolean {
    const { own } = this
    if (run < own.run || (run === own.run && upto <= own.upto)) return false
    own.run = run + 1
    return true
  }

  /**
   * Compares received facts with what we know. `old`: nothing new; `fits`: ready for `take`; `gap`:
   * entries are missing in between, or were only announced, and must be asked for; `wrong`: their owner
   * cannot have said that.
   */
  classify(update: Facts): 'old' | 'fits' | 'gap' | 'wrong' {
    const { owner, run, since, upto, facts } = update
    if (owner === this.own.owner) return 'old'
    const held = this.members.get(owner)
    const renewed = held !== undefined && held.run < run
    const known = held === undefined || renewed ? 0 : held.upto
    if ((held !== undefined && held.run > run) || (upto <= known && !renewed)) return 'old'
    if (since > known || (facts.length === 0 && upto > since)) return 'gap'
    return isWithinLimits(update, since === 0 ? undefined : held) ? 'fits' : 'wrong'
  }

  /** Merges facts that `judge` found to fit. Returns what has changed. */
  merge(update: Facts): StateChange[] {
    const { owner, run } = update
    let held = this.members.get(owner)
    if (held === undefined) this.members.set(owner, (held = new SharedStateReplica({ owner, run })))
    const renewed = held.run < run ? [...held.entries()] : []
    if (held.run < run) held.clear(run)
    /** The values before, of all keys that may have another now. */
    const before = new Map([...held.merge(update), ...renewed])
    return [...before.keys()]
      .map((key) => ({ owner, key, value: held.get(key) }))
      .filter(({ key, value }) => {
        const old = before.get(key)
        if (old === undefined || value === undefined) return old !== value
        return !sameBytes(old, value)
      })
  }

  /** Drops the state of a member that the cluster has forgotten; never our own. */
  forget(owner: string): void {
    if (owner !== this.own.owner) this.members.delete(owner)
  }

  /** The run and version up to which we know a member's state, as facts without entries. */
  known(owner: string): Facts {
    const { run, upto } = this.members.get(owner) ?? NOTHING
    return { owner, run, since: upto, upto, facts: [] }
  }

  /** `known` of every member: sent with a request for the facts that we lack. */
  digest(): Facts[] {
    return [...this.members.keys()].map((owner) => this.known(owner))
  }

  /**
   * The facts that the sender of `digest` lacks: about `bytesMax` bytes at most, but of at least one
   * member. Members that the digest does not name are included only if `others` accepts them.
   */
  missing(digest: readonly Facts[], others: (owner: string) => boolean, maxBytes: number): Facts[] {
    const theirs = new Map(digest.map((known) => [known.owner, known]))
    const page: Facts[] = []
    let bytes = 0
    for (const held of this.members.values()) {
      const known = theirs.get(held.owner)
      if (known === undefined && !others(held.owner)) continue
      const { run = 0, upto = 0 } = known ?? {}
      if (run > held.run || (held.upto <= upto && (run === held.run || known === undefined))) {
        continue
      }
      const since = run === held.run ? upto : 0
      const facts = held.after(since)
      bytes += facts.facts.reduce((sum, fact) => sum + factBytes(fact), 0)
      if (bytes > maxBytes && page.length > 0) break
      page.push(facts)
    }
    return page
  }

  /** A hash over the states of these members: equal hashes, equal states. */
  hash(owners: Iterable<string>, seed: number): number {
    let sum = 0
    for (const owner of owners) {
      const held = this.members.get(owner)
      if (held !== undefined && held.upto > 0) sum = (sum + held.hash(seed)) | 0
    }
    return sum
  }
}

/**
 * Whether news keeps to what `StateStore.set` and `delete` allow the owner. `held`: our copy, if the news
 * adds to that.
 */
function isWithinLimits(
  { since, upto, facts }: Facts,
  held: SharedStateReplica | undefined,
): boolean {
  let bytes = held?.bytes ?? 0
  let deletions = 0
  for (const { key, value, version, deleted } of facts) {
    if (!isKey(key) || version <= since || version > upto) return false
    const old = held?.get(key)
    if (old !== undefined) bytes -= factBytes({ key, value: old })
    if (deleted) deletions++
    else bytes += factBytes({ key, value })
  }
  const isOnce = new Set(facts.map(({ key }) => key)).size === facts.length
  return isOnce && bytes <= MAX_STATE_BYTES && deletions <= MAX_TOMBSTONES
}

function isKey(key: unknown): boolean {
  const length = typeof key === 'string' ? utf8Length(key) : -1
  return length >= 1 && length <= MAX_KEY_BYTES
}

function checkKey(key: unknown): void {
  if (isKey(key)) return
  throw badOption(`state: expected a key of 1…${MAX_KEY_BYTES} bytes of UTF-8, got ${String(key)}`)
}

function sameBytes(one: Uint8Array, other: Uint8Array): boolean {
  return one.length === other.length && one.every((byte, i) => byte === other[i])
}

/** Deletions remembered per member. A copy too old to learn of a forgotten one is sent everything. */
const MAX_TOMBSTONES = 256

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

  constructor({ owner, run }: { readonly owner: string; readonly run: number }) {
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

/** An entry of a member's state: `Fact` of proto/gyre.proto. */
export interface Fact {
  readonly key: string
  readonly version: number
  readonly value: Uint8Array
  readonly deleted: boolean
}

/** Entries of one member that changed after `since`: `Facts` of proto/gyre.proto. */
export interface Facts {
  readonly owner: string
  /** The incarnation with which the owner started. */
  readonly run: number
  /** `facts` are the entries changed after this version; 0: all entries that exist. */
  readonly since: number
  /** The owner's version that `facts` lead up to. Above `since` with no `facts`: ask for them. */
  readonly upto: number
  readonly facts: readonly Fact[]
}

/** Bytes that each entry counts towards `STATE_BYTES_MAX`, besides its key and value. */
const ENTRY_BYTES = 16

/** Bytes that an entry counts towards `STATE_BYTES_MAX`. Each character of its key counts as 3. */
function factBytes({ key, value }: Pick<Fact, 'key' | 'value'>): number {
  return 3 * key.length + value.length + ENTRY_BYTES
}
