import type { Quantity } from '../../definition/task-limits.js'
import type { Amounts } from './allowance.js'

/** Absorbs the rounding errors of a division. */
export const EPSILON = 1e-9
/** The `since` of a demand without waiting tasks. It is constant, so that it causes no writes. */
export const NOT_WAITING: number = Number.MAX_SAFE_INTEGER

/** The demand of one host for its tasks to which the same limits apply. */
export interface Demand extends Readonly<Amounts> {
  /** The ids of the limits. */
  readonly limits: readonly string[]
  /** Since when the next of these tasks has been waiting, in milliseconds since the Unix epoch. */
  readonly since: number
  /** Present if the host has recently left a place unused, as when it has reached `maxTasks`. */
  readonly isStalled?: true
  /** The position of the demand in the `PlaceRotation`. */
  readonly ticket?: number
}

export function isWaiting({ since }: Demand): boolean {
  return since !== NOT_WAITING
}

/**
 * Divides one quantity of the limits between the demands of all hosts, and returns the amount for each
 * demand. A demand receives the same amount of all of its limits, so two hosts never wait for each other
 * with one limit each.
 *
 * Small demands are met, and the others get equal amounts. The running tasks that cannot be divided
 * go to the demands that have waited longest. What remains then lets each demand grow without a delay.
 */
export function divide(
  demands: readonly Demand[],
  quantity: Quantity,
  totalOf: (id: string) => number,
): number[] {
  const left = new Map<string, number>()
  const rivals = new Map<string, number>()
  const leftOf = (id: string): number => left.get(id) ?? totalOf(id)
  const parts = demands.map(({ limits, since, [quantity]: wanted }) => {
    for (const id of limits) rivals.set(id, (rivals.get(id) ?? 0) + 1)
    return { limits, since, wanted: Math.min(wanted, ...limits.map(totalOf)), amount: 0 }
  })
  const give = (part: (typeof parts)[number], most: number): void => {
    const amount = Math.min(most, ...part.limits.map(leftOf))
    for (const id of part.limits) left.set(id, leftOf(id) - amount)
    part.amount += amount
  }
  for (const part of parts.toSorted((one, other) => one.wanted - other.wanted)) {
    const equalParts = part.limits.map((id) => leftOf(id) / (rivals.get(id) as number))
    give(part, Math.min(part.wanted, ...equalParts))
    for (const id of part.limits) rivals.set(id, (rivals.get(id) as number) - 1)
  }
  const byAge = parts.toSorted((one, other) => one.since - other.since)
  if (quantity === 'running') {
    const rounded = parts.map(({ amount }) => Math.floor(amount + EPSILON))
    left.clear()
    for (const [at, part] of parts.entries()) give(Object.assign(part, { amount: 0 }), rounded[at])
    for (const part of byAge) give(part, Math.min(1, part.wanted - part.amount))
  }
  for (const part of byAge) give(part, part.wanted - part.amount)
  for (const part of byAge) give(part, part.wanted)
  return parts.map(({ amount }) => amount)
}
