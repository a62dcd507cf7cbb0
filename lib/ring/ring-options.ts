import { GyreError } from '../base/error.js'
import { resolveOptions, type OptionSpecs } from '../base/option-validation.js'
import { utf8Length } from '../base/utf8.js'

/**
 * Options of a `Ring`. Members that use the same options and see the same members agree on all owners.
 */
export interface RingOptions {
  /**
   * Into how many equal parts the key space is cut. Must be the same on every member.
   * Range 1…65,536, a power of two. Use 64 for each member that you expect: then the smallest share is
   * four fifths of the mean. With 10 it is one fifth.
   * @default 1,024
   */
  readonly slots?: number | undefined
  /**
   * How many distinct members `owners` returns for a slot, the first owner included. Range 1…8. They are
   * in distinct zones if there are enough, otherwise on distinct hosts.
   * @default 1
   */
  readonly replicas?: number | undefined
  /**
   * No member is first owner of more than ⌈loadBound · weight / Σ weights · slots⌉ slots. Range 1…100,
   * or Infinity: no bound. Lowering it: more even shares, but a change of members moves more slots than
   * necessary.
   * @default 1.25
   */
  readonly loadBound?: number | undefined
  /**
   * Text that enters the hashes: rings with different seeds place the same members differently.
   * @default ''
   */
  readonly seed?: string | undefined
  /**
   * How slots rank members: `rendezvous` (highest weighted score; the most even) or `vnodes` (points on
   * a circle, like ketama, but not compatible with it byte for byte).
   * @default 'rendezvous'
   */
  readonly placement?: 'rendezvous' | 'vnodes' | undefined
  /**
   * With `vnodes`: how many points a member of weight 1 has. Range 1…1,000. Raising it: more even
   * shares, slower changes.
   * @default 100
   */
  readonly points?: number | undefined
}

/** A member of a `Ring`. */
export interface RingMember {
  /** Non-empty, well-formed, unique in the ring. */
  readonly id: string
  /**
   * Its share of the slots, relative to the other members' weights: 0…10⁶. With 0 it owns none, and
   * counts as no member of the ring.
   * @default 1
   */
  readonly weight?: number | undefined
  /**
   * Failure domain, such as a rack or a data centre. Replicas of a slot go to distinct
   * zones.
   * @default a zone of its own
   */
  readonly zone?: string | undefined
  /**
   * The machine that it runs on. Where zones do not suffice, replicas go to distinct hosts.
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
 * Checks the options and fills in the defaults. `of` names the ring in errors.
 * @throws GyreError `BAD_OPTION`
 */
export function ringOptions(options: RingOptions, of: string = ''): Required<RingOptions> {
  const { loadBound, seed = '' } = options
  // Infinity is outside the range, and means that there is no bound.
  const unbounded = loadBound === Infinity
  const rest = resolveOptions(
    PLACEMENT_ROWS,
    unbounded ? { ...options, loadBound: 1 } : options,
    of,
  )
  const { slots } = rest
  if (!Number.isInteger(Math.log2(slots))) {
    const name = of === '' ? 'slots' : `${of}: slots`
    throw bad(`${name}: expected a power of two in 1…65536, got ${slots}`)
  }
  if (typeof seed !== 'string' || utf8Length(seed) < 0) {
    throw bad(`seed: expected well-formed text, got ${String(seed)}`)
  }
  return { ...rest, seed, loadBound: unbounded ? Infinity : rest.loadBound }
}

/** @throws GyreError `BAD_OPTION` */
export function checkRingMember({ id, weight = 1, zone = '', host = '' }: RingMember): void {
  if (typeof id !== 'string' || utf8Length(id) < 1) {
    throw bad(`id: expected non-empty well-formed text, got ${JSON.stringify(id)}`)
  }
  if (!(typeof weight === 'number' && weight >= 0 && weight <= 1e6)) {
    throw bad(`weight of ${id}: expected a number in 0…1000000, got ${weight}`)
  }
  for (const [name, text] of Object.entries({ zone, host })) {
    if (typeof text === 'string' && utf8Length(text) >= 0) continue
    throw bad(`${name} of ${id}: expected well-formed text, got ${String(text)}`)
  }
}

export function bad(message: string): GyreError {
  return new GyreError('BAD_OPTION', message)
}
