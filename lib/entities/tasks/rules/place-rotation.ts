import type { Allowance } from './allowance.js'
import { type Demand, NOT_WAITING, isWaiting } from './shares.js'

/** For how many rounds of the ledger a host keeps a place. Moving a place wastes up to one round. */
const ROUNDS_PER_TURN = 15
/** The same if the groups also share a rate, whose share takes further rounds to follow the place. */
const ROUNDS_PER_TURN_WITH_RATE = 45
/** For how many turns a host goes last after it has wasted a place for a second. */
const STALLED_TURNS = 8
/** Sorts a ticket behind those of all hosts that can use their places. */
const STALLED_OFFSET = 2 ** 50

interface Turn {
  readonly ticket: number
  readonly stalledUntil: number
  /** When the ticket first got a place. */
  servedAt?: number
}

type Allowances = ReadonlyMap<string, Allowance>

/**
 * Rotates the places of a limit between the hosts if there are too few for all. Groups take turns only
 * within a host, so the host with the oldest backlog would otherwise block the groups of other hosts.
 * As in the bakery algorithm, a demand queues by drawing a ticket above all others.
 */
export class PlaceRotation {
  /** The turn of each waiting demand of this host. */
  private turns = new Map<string, Turn>()

  /** Returns this host's demands with their tickets. */
  draw(own: readonly Demand[], others: readonly Demand[], now: number, turnMs: number): Demand[] {
    const before = this.turns
    let highest = [...others, ...before.values()].reduce(
      (most, { ticket = 0 }) => Math.max(most, ticket),
      0,
    )
    this.turns = new Map()
    return own.map((demand) => {
      if (!isWaiting(demand)) return demand
      const known = before.get(demand.limits.join())
      const lasts = known !== undefined && now - (known.servedAt ?? now) < turnMs
      const stalledUntil = demand.isStalled ? now + STALLED_TURNS * turnMs : -Infinity
      const turn = lasts && !demand.isStalled ? known : { ticket: ++highest, stalledUntil }
      this.turns.set(demand.limits.join(), turn)
      return { ...demand, ticket: turn.ticket, ...(now < turn.stalledUntil && { isStalled: true }) }
    })
  }

  /** Ends the turn of a demand that has had a place, and will not need it again soon. */
  pass({ limits }: Demand): void {
    if (this.turns.get(limits.join())?.servedAt !== undefined) this.turns.delete(limits.join())
  }

  /** Reports that a demand has a place. */
  served({ limits, isStalled }: Demand, now: number): void {
    const turn = this.turns.get(limits.join())
    if (turn !== undefined && !isStalled) turn.servedAt ??= now
  }
}

/** Returns whether several groups share the places of a limit. Tickets would otherwise only cost writes. */
export function sharesPlaces(allowances: Allowances): boolean {
  return [...allowances.values()].some((one) => !one.isForGroup && one.total.running < Infinity)
}

export function roundsPerTurn(allowances: Allowances): number {
  const hasRate = [...allowances.values()].some(
    (one) => !one.isForGroup && one.total.rate < Infinity,
  )
  return hasRate ? ROUNDS_PER_TURN_WITH_RATE : ROUNDS_PER_TURN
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
  const positionOf = ({ ticket, isStalled }: Demand): number =>
    ticket === undefined ? NOT_WAITING : ticket + (isStalled ? STALLED_OFFSET : 0)
  return demands.map((demand) => ({ ...demand, since: positionOf(demand) }))
}
