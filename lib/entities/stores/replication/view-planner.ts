import { hash32String } from '../../../base/hash.js'
import type { SlotSet } from '../../../base/slot-set.js'
import { CopyBudget, type CopyFacts, needsLastCopy } from './copy-budget.js'
import { memoize } from './memoize.js'
import { isMajority } from './quorum-rule.js'
import { followersOf } from './view-reports.js'
import {
  type Assignment,
  type Eviction,
  isAssigned,
  MAX_EVICTIONS,
  MAX_SMALL_TABLE,
  type Membership,
  type Stall,
  type View,
  type Voter,
} from './view.js'

/** The inputs from which the next view is computed. */
export interface PlanInputs {
  readonly membership: Membership
  /** The slots whose learners have received a complete copy in the current view. */
  readonly copied: Pick<SlotSet, 'forEach'>
  /** The holders that have no copy of each slot, because they dropped it during a split. */
  readonly droppedBy: ReadonlyMap<number, readonly string[]>
  /** The replicas that have just proved to be running. */
  readonly responders: readonly string[]
  readonly stalls: readonly Stall[]
  /** Undefined if memory is not limited. */
  readonly copies?: CopyFacts | undefined
}

/** The hosts that have no room for one slot, and the order in which other hosts replace them. */
interface Detour {
  readonly crowded: readonly string[]
  readonly hosts: readonly string[]
}

/** A view that has no id yet. */
export type Plan = Omit<View, 'id'>

/** Computes the view that should follow the current view. */
export class ViewPlanner {
  /** The desired number of holders of each slot. */
  private readonly copies: number
  private readonly minMembers: number

  constructor(backups: number, minMembers: number) {
    this.copies = backups + 1
    this.minMembers = minMembers
  }

  /** Returns the first view of a new history, or undefined if none may be created. */
  first(founder: string, membership: Membership): Plan | undefined {
    const { hosts, targets, startedAt } = membership
    if (!this.mayFound(membership)) return undefined
    const assign = memoize((holders: readonly string[]): Assignment => {
      return { holders, learners: [], changedIn: 1, emptiedIn: 0 }
    })
    return {
      history: { startedAt, founder },
      number: 1,
      voters: hosts.toSorted().map((name) => ({ name, addedIn: 1 })),
      evictions: [],
      slots: targets.map(assign),
    }
  }

  /**
   * Safety rule: a second history is not started by a process that restarts in isolation, or while a
   * live or registered member might know the first history.
   */
  mayFound({ hosts, strangers, awaitsSeeds }: Membership): boolean {
    return hosts.length >= this.minMembers && strangers.length === 0 && !awaitsSeeds
  }

  /** Returns the successor of `view`, or undefined if nothing needs to change. */
  next(view: View, inputs: PlanInputs): Plan | undefined {
    const { live, targets } = inputs.membership
    const number = view.number + 1
    // A small cluster has only a few distinct assignments, and every failover waits for this plan.
    const [assignOthers, assignCopied] = [false, true].map((isCopied) => {
      return memoize((old: Assignment) => {
        return memoize((wanted: readonly string[]) =>
          this.assign(old, wanted, isCopied, number, inputs),
        )
      })
    })
    const slots = view.slots.map((old, slot) => assignOthers(old)(targets[slot]))
    inputs.copied.forEach((slot) => (slots[slot] = assignCopied(view.slots[slot])(targets[slot])))
    const crowded = inputs.copies ? this.fitCopies(view, slots, inputs, inputs.copies) : []
    inputs.droppedBy.forEach((names, slot) => {
      slots[slot] = removeHolders(view.slots[slot], names, number)
    })
    const voters = nextVoters(view, slots, inputs.membership)
    const { stalls } = inputs
    const isUnchanged =
      slots.every(({ changedIn }) => changedIn !== number) &&
      isSameList<Voter>(voters, view.voters) &&
      isSameList(crowded, view.crowded ?? []) &&
      JSON.stringify(stalls) === JSON.stringify(view.stalls ?? [])
    if (isUnchanged || voters.length === 0) return undefined
    const evicted = view.voters.filter(({ name }) => !live.includes(name))
    const byMinority = !isMajority(view, live)
    const evictions = evicted.map(({ name }): Eviction => {
      return byMinority ? { name, removedIn: number, byMinority } : { name, removedIn: number }
    })
    return {
      history: view.history,
      number,
      voters: orderVoters(voters, number),
      evictions: [...view.evictions, ...evictions].slice(-MAX_EVICTIONS),
      slots,
      ...(stalls.length > 0 && { stalls }),
      ...(crowded.length > 0 && { crowded }),
    }
  }

  /**
   * Replaces the learners that have no room, or does without them. The slots with the fewest staying
   * holders get the room first. Returns the hosts for whose lack of room some slot lacks a copy.
   */
  private fitCopies(
    view: View,
    slots: Assignment[],
    inputs: PlanInputs,
    facts: CopyFacts,
  ): string[] {
    const { hosts, leaving, targets } = inputs.membership
    const staying = (slot: number): number => {
      return slots[slot].holders.reduce((count, name) => count + Number(!leaving.includes(name)), 0)
    }
    if (!slots.some(({ learners }) => learners.length > 0)) return []
    const growing = [...slots.keys()].filter((slot) => slots[slot].learners.length > 0)
    const budget = new CopyBudget(view, facts)
    const distinct = new Map<string, Assignment>()
    const lacking = new Set<string>()
    for (const slot of growing.toSorted((a, b) => staying(a) - staying(b))) {
      const crowded: string[] = []
      const isCrowded = (name: string, at: number): boolean => {
        const isLastCopy = at === 0 && needsLastCopy(slots[slot].holders, leaving)
        return !crowded.includes(name) && !budget.fits(name, slot, isLastCopy)
      }
      for (let name; (name = slots[slot].learners.find(isCrowded)) !== undefined;) {
        crowded.push(name)
        const detour = { crowded, hosts: budget.rank(hosts, slot) }
        const isCopied = facts.copied.has(slot)
        const next = this.assign(
          view.slots[slot],
          targets[slot],
          isCopied,
          view.number + 1,
          inputs,
          detour,
        )
        slots[slot] = distinct.getOrInsert(JSON.stringify(next), next)
      }
      const { learners } = slots[slot]
      for (const name of learners) budget.take(name, slot)
      if (staying(slot) + learners.length < this.copies)
        for (const name of crowded) lacking.add(name)
    }
    return [...lacking].sort()
  }

  private assign(
    old: Assignment,
    preferred: readonly string[],
    isCopied: boolean,
    number: number,
    { membership, responders, stalls }: PlanInputs,
    detour: Detour = { crowded: [], hosts: membership.hosts },
  ): Assignment {
    const complete = this.completeCopies(old, isCopied)
    const available = complete.filter((name) => membership.live.includes(name))
    if (available.length === 0 && preferred.length > 0 && this.isLost(complete, membership)) {
      return { holders: preferred, learners: [], changedIn: number, emptiedIn: number }
    }
    const avoided = [...followersOf(stalls, available[0]), ...detour.crowded]
    const hosts = detour.hosts.filter((name) => !avoided.includes(name))
    const targets = replaceAvoided(preferred, avoided, complete, hosts)
    let holders = this.chooseHolders(available, targets, membership.leaving)
    if (!this.hasSurvivor(holders, responders)) return old
    const learners = this.chooseLearners(holders, targets, hosts)
    // A yield must not expose a slot to a single crash, so the copy stays until it has been replaced.
    if (learners.length > 0 && holders.length < this.copies)
      holders = [...holders, ...old.holders.filter((name) => membership.yielded?.includes(name))]
    if (isSameList(holders, old.holders) && isSameList(learners, old.learners)) return old
    return { holders, learners, changedIn: number, emptiedIn: old.emptiedIn }
  }

  /** Safety rule: only a holder, or a learner whose copy is complete, can be a holder next. */
  completeCopies({ holders, learners }: Assignment, isCopied: boolean): readonly string[] {
    return isCopied ? [...holders, ...learners] : holders
  }

  /** Safety rule: a slot restarts empty only if none of its copies can return. */
  isLost(holders: readonly string[], { ended, abandoned }: Membership): boolean {
    return holders.every((name) => ended.includes(name) || abandoned.includes(name))
  }

  /**
   * Safety rule: copies are given up only if one of the remaining holders has just responded.
   * Otherwise a false suspicion could remove the last holder that is really running.
   */
  hasSurvivor(holders: readonly string[], responders: readonly string[]): boolean {
    return holders.some((name) => responders.includes(name))
  }

  /**
   * A slot has too few targets while the ring still prefers a member that has died. Other hosts
   * then fill in, so that a view without learners has all the backups that are possible.
   */
  private chooseLearners(
    holders: readonly string[],
    targets: readonly string[],
    hosts: readonly string[],
  ): readonly string[] {
    const learners = targets.filter((name) => !holders.includes(name))
    const missing = this.copies - holders.length - learners.length
    if (missing <= 0) return learners
    const spare = hosts.filter((name) => !holders.includes(name) && !learners.includes(name))
    return [...learners, ...spare.slice(0, missing)]
  }

  /** Keeps every available copy until all targets have one, and then drops the surplus copies. */
  private chooseHolders(
    available: readonly string[],
    targets: readonly string[],
    leaving: readonly string[],
  ): readonly string[] {
    if (targets.length === 0 || !available.includes(targets[0])) return available
    const placed = targets.filter((name) => available.includes(name))
    const others = available.filter((name) => !targets.includes(name))
    if (placed.length < targets.length) return [...placed, ...others]
    return [...placed, ...others.filter((name) => !leaving.includes(name))].slice(0, this.copies)
  }
}

/** Removes the holders that have no copy. If no other holder remains, the slot restarts empty. */
function removeHolders(old: Assignment, names: readonly string[], number: number): Assignment {
  const holders = old.holders.filter((name) => !names.includes(name))
  if (holders.length === 0) return { ...old, changedIn: number, emptiedIn: number }
  return { holders, learners: [], changedIn: number, emptiedIn: old.emptiedIn }
}

/**
 * Replaces the stalled and the crowded targets with other hosts, preferring those that have a copy. A
 * stalled holder keeps its copy until the replacement has confirmed one, which proves that the primary's
 * own link works. A primary that can reach no host therefore loses no backup.
 */
function replaceAvoided(
  targets: readonly string[],
  avoided: readonly string[],
  complete: readonly string[],
  hosts: readonly string[],
): readonly string[] {
  if (avoided.length === 0) return targets
  const working = targets.filter((name) => !avoided.includes(name))
  const ranked = new Set([...working, ...complete.filter((name) => hosts.includes(name)), ...hosts])
  return [...ranked].slice(0, targets.length)
}

/** The voters are the hosts, and the other live replicas for as long as they store a slot. */
function nextVoters(view: View, slots: readonly Assignment[], membership: Membership): Voter[] {
  const { live, hosts } = membership
  const names = live.filter((name) => {
    return hosts.includes(name) || slots.some((assignment) => isAssigned(assignment, name))
  })
  const kept = view.voters.filter(({ name }) => names.includes(name))
  const added = names.filter((name) => !kept.some((voter) => voter.name === name))
  return [...kept, ...added.toSorted().map((name) => ({ name, addedIn: view.number + 1 }))]
}

/**
 * Spreads the coordinators of a cluster's tables over its members, whose replicas have another name in
 * each table. A coordinator must know all hosts, so only the longer-serving half of the voters is
 * eligible, and a view that adds a voter keeps the order.
 */
function orderVoters(voters: readonly Voter[], number: number): readonly Voter[] {
  if (voters.length <= MAX_SMALL_TABLE || voters.some(({ addedIn }) => addedIn === number))
    return voters
  const byAge = voters.toSorted((a, b) => a.addedIn - b.addedIn)
  const latest = byAge[voters.length >> 1].addedIn
  const eligible = byAge.filter(({ addedIn }) => addedIn <= latest)
  const rank = ({ name }: Voter): number => hash32String(name, 0)
  return [...eligible.toSorted((a, b) => rank(a) - rank(b)), ...byAge.slice(eligible.length)]
}

function isSameList<T>(one: readonly T[], other: readonly T[]): boolean {
  return one.length === other.length && one.every((item, index) => item === other[index])
}
