/** All members probe a store as this holder. Its lease protects nothing, so a store may always grant it. */
export const PROBE_HOLDER = 'gyre:probe/1'

/** The slots of a `LeaseBatch` that are requested under one fencing token. */
export interface LeaseTerm {
  /** The previous lease holder, as in `LeaseRequest`. */
  readonly giver: string
  /** The fencing token of the leases. */
  readonly token: bigint
  /** The slots whose leases are requested. */
  readonly slots: readonly number[]
}

/** Several requests of one member to acquire or renew leases. */
export interface LeaseBatch {
  /** The ring's name, as in `LeaseRequest`. */
  readonly ring: string
  /** The requesting member, as in `LeaseRequest`. */
  readonly holder: string
  /** The duration of the leases, in milliseconds. */
  readonly ttlMs: number
  /** The requested slots, in no particular order. No slot occurs twice. */
  readonly terms: readonly LeaseTerm[]
}

/** A store's response to a `LeaseBatch`. */
export interface LeaseBatchGrant {
  /** The slots that were granted, from all terms. */
  readonly slots: readonly number[]
  /**
   * The highest stored token among the slots that were denied, or 0 if there is none. If a slot was
   * denied, the value may be a promise, so that the granted leases do not wait for a second round trip.
   */
  readonly seen: bigint | Promise<bigint>
}

type AcquireBatch = (batch: LeaseBatch) => Promise<LeaseBatchGrant>

type Acquire = (
  request: LeaseTerm & Omit<LeaseBatch, 'terms'>,
) => Promise<{ readonly slots: readonly number[]; readonly seen: bigint }>

/** Holds the original methods of a built-in store. Copies, proxies and heirs of the store pass it on. */
const ORIGINALS: unique symbol = Symbol.for('gyre.leaseMethods')

interface LeaseMethods {
  readonly acquire: Acquire
  readonly acquireBatch: AcquireBatch
  readonly [ORIGINALS]?: LeaseMethods
}

/** Returns the methods of a built-in lease store, which treats a single request as a batch of one. */
export function createLeaseMethods(acquireBatch: AcquireBatch): LeaseMethods {
  const acquire: Acquire = async ({ ring, holder, ttlMs, giver, token, slots }) => {
    const grant = await acquireBatch({ ring, holder, ttlMs, terms: [{ giver, token, slots }] })
    return { slots: grant.slots, seen: await grant.seen }
  }
  return { acquire, acquireBatch, [ORIGINALS]: { acquire, acquireBatch } }
}

/**
 * Returns whether a store may receive batches. A wrapper such as `{ ...store, acquire }` copies the
 * built-in `acquireBatch`, which would bypass the wrapper. If the wrapper renames the ring, for
 * example, the member would then hold other leases than its peers.
 */
export function acceptsBatches<Store extends Partial<LeaseMethods>>(
  store: Store,
): store is Store & LeaseMethods {
  if (typeof store.acquireBatch !== 'function') return false
  const originals = store[ORIGINALS]
  if (originals === undefined || originals.acquire === store.acquire) return true
  // A proxy may return a bound copy of the original method, so only a property of its own counts.
  const own: unknown = Object.getOwnPropertyDescriptor(store, 'acquireBatch')?.value
  return own !== undefined && own !== originals.acquireBatch
}
