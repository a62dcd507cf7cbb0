import { attempt } from '../../base/attempt.js'
import { type Codec, decodeWith, exactJson } from '../messages/codec.js'
import type { GossipDisseminator } from './gossip-disseminator.js'

/**
 * Replicated key-value state. Each member writes its own entries and can read the entries of every
 * member. A member can hold up to 64 KiB, with keys of 1 to 256 bytes. Entries are not persisted,
 * so a member starts with none after a restart.
 */
export class ClusterState {
  private readonly disseminator: GossipDisseminator
  private readonly shutdown: { assertCanSend(): void }
  private readonly self: string

  /** @internal Use `cluster.state`. */
  constructor(id: string, disseminator: GossipDisseminator, shutdown: { assertCanSend(): void }) {
    this.disseminator = disseminator
    this.shutdown = shutdown
    this.self = id
  }

  /**
   * Sets one of this member's entries. The change reaches the other members by gossip.
   *
   * @example
   * cluster.state.set('version', Buffer.from('2.1.0'))
   *
   * @throws GyreError `STATE_FULL`, `BAD_OPTION`, `CLOSED`, `SUPERSEDED`
   */
  set(key: string, value: Uint8Array): void {
    this.change(() => this.disseminator.states.set(key, value))
  }

  /**
   * Deletes one of this member's entries.
   * @throws GyreError `BAD_OPTION`, `CLOSED`, `SUPERSEDED`
   */
  delete(key: string): void {
    this.change(() => this.disseminator.states.delete(key))
  }

  /**
   * Returns a copy of an entry's value, or undefined if the entry is unknown. `member` is a member
   * id and defaults to this member. The last entries of a departed member stay readable until the
   * member is forgotten.
   *
   * @example
   * const version = cluster.state.get('version', 'api-2')
   */
  get(key: string, member: string = this.self): Uint8Array | undefined {
    const value = this.disseminator.states.of(member)?.get(key)
    return value && Uint8Array.from(value)
  }

  /** Returns a copy of all entries of the given member. */
  of(member: string): ReadonlyMap<string, Uint8Array> {
    const entries = [...(this.disseminator.states.of(member)?.entries() ?? [])]
    return new Map(entries.map(([key, value]) => [key, Uint8Array.from(value)]))
  }

  /**
   * Returns the value that each live member has set for a key, by member id. Members that have not
   * set the key are omitted.
   */
  holders(key: string): ReadonlyMap<string, Uint8Array> {
    const found = new Map<string, Uint8Array>()
    for (const id of this.disseminator.liveIds) {
      const value = this.get(key, id)
      if (value !== undefined) found.set(id, value)
    }
    return found
  }

  /**
   * Returns a typed view of one key that holds values instead of bytes. Without a codec, values are
   * encoded as JSON, and a value that JSON would change is rejected with `BAD_VALUE`.
   *
   * @example
   * const load = cluster.state.entry<number>('load')
   * load.set(0.7)
   * for (const [member, value] of load.all()) console.log(member, value)
   */
  entry<T>(key: string, codec?: Codec<T>): SharedStateEntry<T> {
    return new SharedStateEntry(this, key, codec ?? exactJson(`shared state "${key}": value`))
  }

  private change(run: () => boolean): void {
    this.shutdown.assertCanSend()
    const { upto } = this.disseminator.states.known(this.self)
    if (run()) this.disseminator.spreadState(upto)
  }
}

/**
 * A typed view of one shared state key across all members, as returned by `ClusterState.entry`. Its
 * methods throw the same errors as those of `ClusterState`. A value that the codec cannot decode is
 * treated as missing.
 */
export class SharedStateEntry<T> {
  /** The shared state key that this view reads and writes. */
  readonly key: string
  private readonly state: ClusterState
  private readonly codec: Codec<T>

  /** @internal Use `ClusterState.entry`. */
  constructor(state: ClusterState, key: string, codec: Codec<T>) {
    this.state = state
    this.key = key
    this.codec = codec
  }

  /** Sets this member's value. */
  set(value: T): void {
    this.state.set(this.key, this.codec.encode(value))
  }

  /** Deletes this member's value. */
  delete(): void {
    this.state.delete(this.key)
  }

  /**
   * Returns the value that a member has set. `member` is a member id and defaults to this member.
   */
  get(member?: string): T | undefined {
    const bytes = this.state.get(this.key, member)
    return bytes && this.read(bytes)
  }

  /** Returns the values that the live members have set, by member id. */
  all(): ReadonlyMap<string, T> {
    const values = new Map<string, T>()
    for (const [member, bytes] of this.state.holders(this.key)) {
      const value = this.read(bytes)
      if (value !== undefined) values.set(member, value)
    }
    return values
  }

  private read(bytes: Uint8Array): T | undefined {
    return attempt(() => decodeWith(this.codec, bytes, this.key))
  }
}
