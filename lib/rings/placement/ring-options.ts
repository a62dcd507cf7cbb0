import { GyreError } from '../../base/error.js'
import { resolveOptions, type OptionSpecs } from '../../base/option-validation.js'
import { utf8Length } from '../../base/utf8.js'

/**
 * The options of a `Ring`. Rings with the same options and the same members agree on the owner of
 * every slot.
 */
export interface RingOptions {
  /**
   * The number of equal parts (shards) into which the key space is divided. It must be a power of
   * two from 1 to 65,536, and must be the same on every member. Allow about 64 slots per expected
   * member, so that the least loaded member gets about 80% of the mean load. With 10 slots per
   * member, it gets only about 20%.
   * @default 1,024
   */
  readonly slots?: number | undefined
  /**
   * The number of distinct members in the preference list of a slot, including the primary owner,
   * from 1 to 8. Replicas are placed in distinct zones if possible, and otherwise on distinct
   * hosts.
   * @default 1
   */
  readonly replicas?: number | undefined
  /**
   * Limits each member to this multiple of its fair share, that is, to ⌈loadBound · weight / Σ
   * weights · slots⌉ slots. It ranges from 1 to 100, and Infinity removes the limit. A lower value
   * balances the load more evenly, but moves more slots when the membership changes.
   * @default 1.25
   */
  readonly loadBound?: number | undefined
  /**
   * A string that is mixed into the placement hashes. Rings with different seeds place the same
   * members differently.
   * @default ''
   */
  readonly seed?: string | undefined
  /**
   * The placement algorithm. `rendezvous` uses weighted rendezvous hashing and balances the load
   * most evenly. `vnodes` uses virtual nodes on a circle, like ketama, but does not produce the
   * same placement as ketama.
   * @default 'rendezvous'
   */
  readonly placement?: 'rendezvous' | 'vnodes' | undefined
  /**
   * The number of virtual nodes of a member with weight 1 when `placement` is `vnodes`, from 1 to
   * 1,000. A higher value balances the load more evenly, but makes membership changes slower.
   * @default 100
   */
  readonly points?: number | undefined
}

/** A member of a `Ring`. */
export interface RingMember {
  /**
   * The member's id, which must be a non-empty, well-formed Unicode string that is unique in the
   * ring.
   */
  readonly id: string
  /**
   * The member's share of the slots relative to the other members' weights, from 0 to 1,000,000. A
   * member with weight 0 is excluded from the ring.
   * @default 1
   */
  readonly weight?: number | undefined
  /**
   * The member's failure domain, such as a rack or a data centre. The replicas of a slot are placed
   * in distinct zones.
   * @default a zone of its own
   */
  readonly zone?: string | undefined
  /**
   * The machine on which the member runs. If there are too few zones, replicas are placed on
   * distinct hosts.
   * @default a host of its own
   */
  readonly host?: string | undefined
}

/** Ranges, choices and defaults of the placement options. */
export const PLACEMENT_ROWS: OptionSpecs<Exclude<keyof RingOptions, 'seed'>> = {
  slots: { range: [1, 65_536], whole: true, default: 1_024 },
  replicas: { range: [1, 8], whole: true, default: 1 },
  loadBound: { range: [1, 100], whole: false, default: 1.25 },
  placement: { choices: ['rendezvous', 'vnodes'], default: 'rendezvous' },
  points: { range: [1, 1_000], whole: true, default: 100 },
}

/**
 * Validates ring options and fills in the defaults. `of` identifies the ring in error messages.
 * @throws GyreError `BAD_OPTION`
 */
export function ringOptions(options: RingOptions, of: string = ''): Required<RingOptions> {
  const { loadBound, seed = '' } = options
  // Infinity disables the load bound. It is outside the valid range, so it bypasses the range
  // check.
  const unbounded = loadBound === Infinity
  const rest = resolveOptions(
    PLACEMENT_ROWS,
    unbounded ? { ...options, loadBound: 1 } : options,
    of,
  )
  const { slots } = rest
  if (!Number.isInteger(Math.log2(slots))) {
    const name = of === '' ? 'slots' : `${of}: slots`
    throw bad(`${name}: expected a power of two from 1 to 65536, got ${slots}`)
  }
  if (typeof seed !== 'string' || utf8Length(seed) < 0) {
    throw bad(`seed: expected a well-formed string, got ${String(seed)}`)
  }
  return { ...rest, seed, loadBound: unbounded ? Infinity : rest.loadBound }
}

/**
 * Validates the id, weight, zone and host of a ring member.
 * @throws GyreError `BAD_OPTION`
 */
export function checkRingMember({ id, weight = 1, zone = '', host = '' }: RingMember): void {
  if (typeof id !== 'string' || utf8Length(id) < 1) {
    throw bad(`id: expected a non-empty, well-formed string, got ${JSON.stringify(id)}`)
  }
  if (!(typeof weight === 'number' && weight >= 0 && weight <= 1e6)) {
    throw bad(`weight of ${id}: expected a number from 0 to 1000000, got ${weight}`)
  }
  for (const [name, text] of Object.entries({ zone, host })) {
    if (typeof text === 'string' && utf8Length(text) >= 0) continue
    throw bad(`${name} of ${id}: expected a well-formed string, got ${String(text)}`)
  }
}

export function bad(message: string): GyreError {
  return new GyreError('BAD_OPTION', message)
}
