import type { NamesOf, OptionSpecs } from '../base/option-validation.js'

/** Describes one live object. It is passed to `open` and `close`, and the object may keep it. */
export interface ObjectContext {
  /** The key of the object. */
  readonly key: string
  /**
   * The current fencing token of the key's slot. A store can use it to reject a former owner, but
   * must compare versions to reject a late save of this object.
   */
  readonly token: string
  /** Aborted when the object is lost, when `open` or `close` times out, and after `close`. */
  readonly signal: AbortSignal
  /** Returns whether the object may act for its key at this moment. */
  check(): boolean
}

/**
 * Why an object is closed:
 *
 * - `idle`: the object was unused for `idleMs`, or had to make room for another object.
 * - `moved`: its slot is being handed off. The next owner waits for `close`.
 * - `shutdown`: this member is leaving, and no member can take the slot.
 * - `lost`: another object may already exist for the key. Free the resources, but do not save. The
 *   cluster emits a `STATE_LOST` fault.
 */
export type CloseReason = 'idle' | 'moved' | 'shutdown' | 'lost'

/** Options of `objectsOnRing`. */
export interface ObjectsOnRingOptions<T> {
  /**
   * Creates the object of a key on its owner, when the key is first used. If the function throws,
   * the waiting calls reject with its error, and the next use calls the function again.
   */
  readonly open: (key: string, context: ObjectContext) => T | PromiseLike<T>
  /**
   * Saves and frees an object. It is called exactly once for every object that `open` has returned.
   * The key is not opened again on this member until the function has finished. If it throws, the
   * error is emitted as a `fault`. The ring of an entity type rejects this option.
   */
  readonly close?: ((object: T, reason: CloseReason, context: ObjectContext) => unknown) | undefined
  /**
   * How long an unused object stays open, in milliseconds. Range 0…2,147,483,647.
   * @default 60,000
   */
  readonly idleMs?: number | undefined
  /**
   * The maximum number of open objects on this member. At the limit, the least recently used idle
   * object is closed. If every object is in use, a new key fails with `BUSY`. Range 1…10,000,000.
   * @default 10,000
   */
  readonly max?: number | undefined
  /**
   * How long to wait for `open` or `close`, in milliseconds. A handoff is also limited by the ring's
   * `drainMs`, so raise both options for a slow `close`. Range 1…3,600,000.
   * @default 10,000
   */
  readonly timeoutMs?: number | undefined
}

/** The ranges and defaults of the numeric options. */
export const OBJECT_OPTION_SPECS: OptionSpecs<'idleMs' | 'max' | 'timeoutMs'> = {
  idleMs: { range: [0, 2_147_483_647], whole: false, default: 60_000 },
  max: { range: [1, 10_000_000], whole: true, default: 10_000 },
  timeoutMs: { range: [1, 3_600_000], whole: false, default: 10_000 },
}

export const OBJECT_OPTION_NAMES: NamesOf<ObjectsOnRingOptions<unknown>> = {
  ...OBJECT_OPTION_SPECS,
  open: true,
  close: true,
}
