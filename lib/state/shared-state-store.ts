import { badOption, GyreError } from '../base/error.js'
import { utf8Length } from '../base/utf8.js'
import { factBytes, type Facts } from './facts.js'
import { MAX_TOMBSTONES, SharedStateReplica } from './shared-state-replica.js'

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
  constructor(id: string, run: number) {
    this.own = new SharedStateReplica(id, run)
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
    if (held === undefined) this.members.set(owner, (held = new SharedStateReplica(owner, run)))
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
