import { badOption, GyreError } from '../base/error.js'
import { sameBytes, utf8Length } from '../base/utf8.js'
import { factBytes, type Facts } from './facts.js'
import { MAX_TOMBSTONES, SharedStateReplica } from './shared-state-replica.js'

/** Maximum size of one member's shared state in bytes, as measured by `factBytes`. */
export const MAX_STATE_BYTES = 65_536
const MAX_KEY_BYTES = 256
/** The highest version that the wire format can hold. */
export const MAX_VERSION: number = 2 ** 32 - 1

/**
 * A change to one entry of a member's shared state. `value` is undefined if the entry was deleted.
 */
export interface StateChange {
  /** The id of the member that the entry belongs to. */
  readonly owner: string
  readonly key: string
  readonly value: Uint8Array | undefined
  /**
   * Present if the member has not changed the entry. `departed` removes an entry because its member
   * has left or is faulty, and `returned` restores the entry because the member is live again.
   */
  readonly reason?: 'departed' | 'returned'
}

const NO_VALUE = new Uint8Array(0)
const NOTHING = { run: 0, upto: 0 }

/**
 * Holds this member's shared state and replicas of the other members' shared state. Each member
 * writes only its own entries. Version numbers alone therefore show which of two replicas is newer,
 * and which changes the older one lacks.
 */
export class SharedStateStore {
  private readonly own: SharedStateReplica
  private readonly members = new Map<string, SharedStateReplica>()

  /** `id` is this member's id, and `run` is the incarnation with which this process started. */
  constructor(id: string, run: number) {
    this.own = new SharedStateReplica(id, run)
    this.members.set(id, this.own)
  }

  /** Returns a member's shared state, or undefined if none has been received. */
  of(owner: string): SharedStateReplica | undefined {
    return this.members.get(owner)
  }

  /** True if no known member has ever set an entry. */
  get empty(): boolean {
    for (const { upto } of this.members.values()) if (upto > 0) return false
    return true
  }

  /**
   * Sets one of this member's entries. Returns false if the entry already has that value.
   * @throws GyreError `BAD_OPTION` or `STATE_FULL`
   */
  set(key: string, value: Uint8Array): boolean {
    checkKey(key)
    if (!(value instanceof Uint8Array))
      throw badOption(`shared state entry "${key}": expected a Uint8Array`)
    const old = this.own.get(key)
    if (old !== undefined && sameBytes(old, value, 0, value.length)) return false
    const freed = old === undefined ? 0 : factBytes({ key, value: old })
    const bytes = this.own.bytes - freed + factBytes({ key, value })
    if (bytes > MAX_STATE_BYTES) {
      const problem = `this member's shared state would grow to ${bytes} bytes (the limit is ${MAX_STATE_BYTES})`
      throw new GyreError(
        'STATE_FULL',
        `cannot set "${key}": ${problem}; delete other entries first`,
      )
    }
    this.own.put({ key, version: this.nextVersion(), value: new Uint8Array(value), deleted: false })
    return true
  }

  /**
   * Deletes one of this member's entries. Returns false if the entry does not exist.
   * @throws GyreError `BAD_OPTION`
   */
  delete(key: string): boolean {
    checkKey(key)
    if (this.own.get(key) === undefined) return false
    this.own.put({ key, version: this.nextVersion(), value: NO_VALUE, deleted: true })
    return true
  }

  /** When the versions run out, the entries are numbered again under the next run number. */
  private nextVersion(): number {
    const { own } = this
    if (own.upto < MAX_VERSION) return own.upto + 1
    const entries = [...own.entries()]
    own.clear(own.run + 1)
    for (const [key, value] of entries)
      own.put({ key, version: own.upto + 1, value, deleted: false })
    return own.upto + 1
  }

  /** Raises this member's run number to `run`. Returns false if the number is already that high. */
  raiseRun(run: number): boolean {
    if (run <= this.own.run) return false
    this.own.run = run
    return true
  }

  /**
   * Handles a peer's copy of our own state. If the copy has a version that we never wrote, it is
   * either forged or left over from an earlier process whose clock was ahead. In that case, this
   * method raises our `run` number above that of the copy and returns true, and the caller must
   * republish our state.
   */
  supersedeForeignCopy({ run, upto }: Pick<Facts, 'run' | 'upto'>): boolean {
    const { own } = this
    if (run < own.run || (run === own.run && upto <= own.upto)) return false
    own.run = run + 1
    return true
  }

  /**
   * Compares a received update with our replica, and returns one of these results:
   * - `old` if the update contains nothing new.
   * - `fits` if the update can be passed to `merge`.
   * - `gap` if some changes are missing or were only announced, and must be fetched.
   * - `wrong` if the update exceeds a limit and therefore cannot have come from the owner.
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

  /**
   * Applies an update that `classify` has accepted, and returns the entries whose values changed.
   */
  merge(update: Facts): StateChange[] {
    const { owner, run } = update
    let held = this.members.get(owner)
    if (held === undefined) this.members.set(owner, (held = new SharedStateReplica(owner, run)))
    const renewed = held.run < run ? [...held.entries()] : []
    if (held.run < run) held.clear(run)
    /** The previous value of every key that may have changed. */
    const before = new Map([...held.merge(update), ...renewed])
    return [...before.keys()]
      .map((key) => ({ owner, key, value: held.get(key) }))
      .filter(({ key, value }) => {
        const old = before.get(key)
        if (old === undefined || value === undefined) return old !== value
        return !sameBytes(old, value, 0, value.length)
      })
  }

  /**
   * Discards the shared state of a member that has been removed. This member's own state is never
   * discarded.
   */
  forget(owner: string): void {
    if (owner !== this.own.owner) this.members.delete(owner)
  }

  /**
   * Returns the version of our replica of a member's shared state, in the form of an update without
   * entries.
   */
  known(owner: string): Facts {
    const { run, upto } = this.members.get(owner) ?? NOTHING
    return { owner, run, since: upto, upto, facts: [] }
  }

  /**
   * Returns the version of our replica of each member's shared state. A peer uses this digest to
   * work out which changes we lack.
   */
  digest(): Facts[] {
    return [...this.members.keys()].map((owner) => this.known(owner))
  }

  /**
   * Returns the changes that the sender of `digest` is missing. The result is limited to about
   * `maxBytes`, but always includes the changes of the first member. A member that is absent from
   * the digest is included only if `others` returns true for its id.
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

  /**
   * Hashes the state versions of the given members, so that two peers can cheaply check whether
   * they are in sync.
   */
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
 * Returns true if an update respects the limits that `set` and `delete` enforce when a member
 * writes its own state. For an incremental update, `held` is the replica to which the update
 * applies.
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
  throw badOption(
    `state: expected a key of 1 to ${MAX_KEY_BYTES} bytes of UTF-8, got ${String(key)}`,
  )
}
