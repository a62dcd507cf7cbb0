import type { Allowance } from './allowance.js'
import { type Demand, NOT_WAITING, isWaiting } from './shares.js'

/** For how many rounds of the ledger a host keeps a place. Moving a place wastes up to one round. */
const ROUNDS_PER_TURN = 15

type Allowances = ReadonlyMap<string, Allowance>

/**
 * Rotates the places of a limit between the hosts if there are too few for all. Groups take turns only
 * within a host, so the host with the oldest backlog would otherwise block the groups of other hosts.
 * As in the bakery algorithm, a demand queues by drawing a ticket above all others.
 */
export class PlaceRotation {
  /** The ticket of each waiting demand of this host, and when that ticket first got a place. */
  private turns = new Map<string, { readonly ticket: number; servedAt?: number }>()

  /** Returns this host's demands with their tickets. */
  draw(own: readonly Demand[], others: readonly Demand[], now: number, roundMs: number): Demand[] {
    const before = this.turns
    let highest = [...others, ...before.values()].reduce(
      (most, { ticket = 0 }) => Math.max(most, ticket),
      0,
    )
    this.turns = new Map()
    return own.map((demand) => {
      if (!isWaiting(demand)) return demand
      const known = before.get(demand.limits.join())
      const lasts = known !== undefined && now - (known.servedAt ?? now) < ROUNDS_PER_TURN * roundMs
      const turn = lasts ? known : { ticket: ++highest }
      this.turns.set(demand.limits.join(), turn)
      return { ...demand, ticket: turn.ticket }
    })
  }

  /** Reports that a demand has a place. */
  served({ limits }: Demand, now: number): void {
    const turn = this.turns.get(limits.join())
    if (turn !== undefined) turn.servedAt ??= now
  }
}

/**
 * Replaces the ages of the demands with their tickets if a limit that groups share has too few places.
 * All hosts must compute the same order, so the ages apply while any host draws no tickets.
 */
export function inRotation(demands: readonly Demand[], allowances: Allowances): readonly Demand[] {
  const isScarce = ({ id, isForGroup, total }: Allowance): boolean =>
    !isForGroup &&
    demands.filter(({ limits, running }) => running > 0 && limits.includes(id)).length >
      total.running
  const hasTickets = demands.every((demand) => demand.ticket !== undefined || !isWaiting(demand))
  if (!hasTickets || ![...allowances.values()].some(isScarce)) return demands
  return demands.map((demand) => ({ ...demand, since: demand.ticket ?? NOT_WAITING }))
}
