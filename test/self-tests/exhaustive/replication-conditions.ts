import { type Membership, NO_MEMBERSHIP } from '../../../lib/entities/stores/replication/view.js'
import type { Processes } from './replication-ledger.js'

/** The members of the model. A process is named after its member and its start, such as `a1`. */
export const MEMBERS = 'abc'

/** The true state of the processes, the network and the ring. Replicas learn of it late. */
export interface Conditions extends Processes {
  readonly running: readonly string[]
  /** The processes that ran at first. All others are their successors. */
  readonly founders: readonly string[]
  /** The pairs of members that cannot reach each other, such as `ab`. */
  readonly cuts: readonly string[]
  /** The pairs that have been cut at some time, and may therefore have evicted each other. */
  readonly pastCuts: readonly string[]
  /** The members in the order in which the ring prefers them for the slot. */
  readonly preference: string
  readonly leaving: readonly string[]
}

/** A fault or a planned change, with the conditions that result from it. */
export type Change = readonly [name: string, conditions: Conditions]

const PAIRS = ['ab', 'ac', 'bc']

/** Returns every change that is possible under these conditions. */
export function changesOf(now: Conditions): Change[] {
  const { running, ended, cuts, leaving } = now
  const changes: Change[] = []
  const add = (name: string, change: Partial<Conditions>): void => {
    const pastCuts = PAIRS.filter((pair) =>
      [...now.pastCuts, ...(change.cuts ?? [])].includes(pair),
    )
    changes.push([name, { ...now, ...change, pastCuts }])
  }
  for (const member of MEMBERS) {
    const name = running.find((one) => one[0] === member)
    if (name === undefined) {
      const next = `${member}${ended.filter((one) => one[0] === member).length + 1}`
      add(`start ${member}`, { running: [...running, next].toSorted(), starts: now.starts + 1 })
    } else {
      const others = running.filter((one) => one !== name)
      add(`crash ${member}`, { running: others, ended: [...ended, name].toSorted() })
      add(`drain ${member}`, { leaving: [...leaving, name] })
    }
    add(`partition ${member}`, { cuts: PAIRS.filter((pair) => pair.includes(member)) })
    if (member === now.preference[0]) continue
    add(`prefer ${member}`, { preference: member + now.preference.replace(member, '') })
  }
  for (const pair of PAIRS) add(`partition ${pair}`, { cuts: [pair] })
  if (cuts.length > 0) add('heal', { cuts: [] })
  add('conceal', { isConcealed: true })
  add('expire', { isOverdue: true })
  return changes
}

export function canReach({ cuts }: Pick<Conditions, 'cuts'>, from: string, to: string): boolean {
  return !cuts.some((pair) => from !== to && pair.includes(from[0]) && pair.includes(to[0]))
}

/** Returns the reachable processes of the other generation, which a replica has to greet first. */
export function strangersOf(conditions: Conditions, name: string): string[] {
  const { running, founders } = conditions
  return running.filter((other) => {
    return founders.includes(other) !== founders.includes(name) && canReach(conditions, name, other)
  })
}

/**
 * Returns what a replica believes once it has noticed the current conditions. Gossip reports exits
 * even across a partition, as if it arrived through a further member.
 */
export function membershipOf(
  conditions: Conditions,
  name: string,
  strangers: readonly string[] = [],
): Membership {
  const { running, ended, preference, starts, pastCuts, isConcealed, isOverdue } = conditions
  const reachable = running.filter((other) => canReach(conditions, name, other))
  const live = reachable.filter((other) => !strangers.includes(other))
  const leaving = live.filter((one) => conditions.leaving.includes(one))
  const hosts = live.filter((one) => !leaving.includes(one))
  const ranked = hosts.toSorted((a, b) => preference.indexOf(a[0]) - preference.indexOf(b[0]))
  const unheard = ended.filter((other) => !canReach({ cuts: pastCuts }, name, other))
  const missing = isConcealed ? [] : running.filter((other) => !reachable.includes(other))
  const facts = { live, hosts, leaving, ended, unheard, strangers, missing }
  const overdueIn = isOverdue ? 1 : 0
  return { ...NO_MEMBERSHIP, ...facts, overdueIn, targets: [ranked.slice(0, 2)], startedAt: starts }
}
