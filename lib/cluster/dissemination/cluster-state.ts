import { type Codec, decodeWith, json } from '../messages/message.js'
import type { Spreader } from './gossip-disseminator.js'

interface StateParts {
  readonly spreader: Spreader
  readonly shutdown: { checkTalks(): void }
}

/**
 * Replicated key-value state: each member writes its own entries, and all members can read them. At
 * most 64 KiB a member, with keys of 1…256 bytes. Entries are not stored: a process that starts again
 * has none.
 */
export class ClusterState {
  private readonly parts: StateParts
  private readonly self: string

  /** @internal Use `cluster.state`. */
  constructor(parts: StateParts, { id }: { readonly id: string }) {
    this.parts = parts
    this.self = id
  }

  /**
   * Sets an entry of this member. It spreads to all other members.
   * @throws GyreError `STATE_FULL`, `BAD_OPTION`, `CLOSED`, `SUPERSEDED`
   */
  set(key: string, value: Uint8Array): void {
    this.change(() => this.parts.spreader.states.set(key, value))
  }

  /** Deletes an entry of this member. @throws GyreError `BAD_OPTION`, `CLOSED`, `SUPERSEDED` */
  delete(key: string): void {
    this.change(() => this.parts.spreader.states.delete(key))
  }

  /**
   * The value of an entry. `member` is an id, this member's by default. Undefined: none is known
   * here.
   */
  get(key: string, member: string = this.self): Uint8Array | undefined {
    const value = this.parts.spreader.states.of(member)?.get(key)
    return value && Uint8Array.from(value)
  }

  /** A copy of all entries of the member with this id. */
  of(member: string): ReadonlyMap<string, Uint8Array> {
    const entries = [...(this.parts.spreader.states.of(member)?.entries() ?? [])]
    return new Map(entries.map(([key, value]) => [key, Uint8Array.from(value)]))
  }

  /** The live members that have an entry with this key, and its values. */
  holders(key: string): ReadonlyMap<string, Uint8Array> {
    const found = new Map<string, Uint8Array>()
    for (const id of this.parts.spreader.liveIds) {
      const value = this.get(key, id)
      if (value !== undefined) found.set(id, value)
    }
    return found
  }

  /**
   * An entry with values instead of bytes; without a codec they are JSON.
   *
   * @example
   * const load = cluster.state.entry<number>('load')
   * load.set(0.7)
   * for (const [member, value] of load.all()) console.log(member, value)
   */
  entry<T>(key: string, codec: Codec<T> = json()): Entry<T> {
    return new Entry({ state: this }, { key, codec })
  }

  private change(run: () => boolean): void {
    this.parts.shutdown.checkTalks()
    const { upto } = this.parts.spreader.states.known(this.self)
    if (run()) this.parts.spreader.spreadState(upto)
  }
}

/**
 * The entries of all members under one key, with values instead of bytes. Made by `ClusterState.entry`. Its
 * methods throw what those of `ClusterState` do; what a codec cannot read counts as not there.
 */
export class Entry<T> {
  readonly key: string
  private readonly state: ClusterState
  private readonly codec: Codec<T>

  /** @internal Use `ClusterState.entry`. */
  constructor(
    { state }: { readonly state: ClusterState },
    { key, codec }: { readonly key: string; readonly codec: Codec<T> },
  ) {
    this.state = state
    this.key = key
    this.codec = codec
  }

  /** Sets the entry of this member. */
  set(value: T): void {
    this.state.set(this.key, this.codec.encode(value))
  }

  /** Deletes the entry of this member. */
  delete(): void {
    this.state.delete(this.key)
  }

  /** The value at a member, by its id; at this one by default. */
  get(member?: string): T | undefined {
    const bytes = this.state.get(this.key, member)
    return bytes && this.read(bytes)
  }

  /** The values at all live members that have one, by their ids. */
  all(): ReadonlyMap<string, T> {
    const values = new Map<string, T>()
    for (const [member, bytes] of this.state.holders(this.key)) {
      const value = this.read(bytes)
      if (value !== undefined) values.set(member, value)
    }
    return values
  }

  private read(bytes: Uint8Array): T | undefined {
    try {
      return decodeWith(this.codec, bytes, this.key)
    } catch {
      return undefined
    }
  }
}
