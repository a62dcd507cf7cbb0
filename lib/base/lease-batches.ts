/**
 * Lets a built-in lease store decide several terms in one call, which `LeaseStore` cannot express.
 *
 * The ability belongs to the identity of the store's `acquire` function. A copy of the store therefore keeps
 * it, whereas a store that replaces, wraps or proxies `acquire` receives a call for each term.
 */

/** The slots that are requested under one fencing token. The fields are those of `LeaseRequest`. */
export interface LeaseTerm {
  readonly giver: string
  readonly token: bigint
  readonly slots: readonly number[]
}

/** Several requests of one holder. No slot occurs twice. */
export interface LeaseBatch {
  readonly ring: string
  readonly holder: string
  readonly ttlMs: number
  readonly terms: readonly LeaseTerm[]
}

export interface BatchGrant {
  readonly slots: readonly number[]
  /**
   * The highest stored token among the denied slots. If a slot was denied, the value may be a promise, so
   * that the granted leases do not wait for a second round trip.
   */
  readonly seen: bigint | Promise<bigint>
}

export type AcquireBatch = (batch: LeaseBatch) => Promise<BatchGrant>

type Acquire = (
  request: LeaseTerm & Omit<LeaseBatch, 'terms'>,
) => Promise<{ readonly slots: readonly number[]; readonly seen: bigint }>

const batchFunctions = new WeakMap<Acquire, AcquireBatch>()

/** Returns the `acquire` function of a store that decides batches. */
export function createAcquire(acquireBatch: AcquireBatch): Acquire {
  const acquire: Acquire = async ({ ring, holder, ttlMs, giver, token, slots }) => {
    const grant = await acquireBatch({ ring, holder, ttlMs, terms: [{ giver, token, slots }] })
    return { slots: grant.slots, seen: await grant.seen }
  }
  batchFunctions.set(acquire, acquireBatch)
  return acquire
}

/** Returns undefined unless this copy of gyre has created `acquire` with `createAcquire`. */
export function batchFunctionOf(acquire: Acquire): AcquireBatch | undefined {
  return batchFunctions.get(acquire)
}
