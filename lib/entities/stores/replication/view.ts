/** The number of evictions that a view remembers. */
export const MAX_EVICTIONS = 32
/** The number of stalls that a view records. */
export const MAX_STALLS = 256
/** The views of at most this many replicas are so cheap that nothing is done to reduce their cost. */
export const MAX_SMALL_TABLE = 8

/**
 * The replicas that store one slot. A replica is identified by its name, which a restarted process
 * never reuses.
 */
export interface Assignment {
  /** The replicas that have every confirmed write. The first holder is the primary. */
  readonly holders: readonly string[]
  /** The replicas that are receiving a copy, and will become holders when the copy is complete. */
  readonly learners: readonly string[]
  /** The number of the view in which this assignment last changed. */
  readonly changedIn: number
  /** The number of the view in which the slot last restarted empty, or 0 if it never has. */
  readonly emptiedIn: number
}

/** A replica that may vote on the next view. */
export interface Voter {
  readonly name: string
  /** The number of the view that added this voter. */
  readonly addedIn: number
}

/** Records that a voter was removed while it was unreachable. */
export interface Eviction {
  readonly name: string
  /** The number of the view that removed the voter. */
  readonly removedIn: number
  /** Set if the voters that remained were not a majority. */
  readonly byMinority?: true
}

/** Records that a follower is alive, but does not confirm the batches of a primary. */
export interface Stall {
  readonly primary: string
  readonly follower: string
}

/** Identifies a sequence of views that started with an empty table. */
export interface History {
  /** The wall-clock time at which the history started, in milliseconds since the Unix epoch. */
  readonly startedAt: number
  /** The name of the replica that proposed the first view. */
  readonly founder: string
}

/** The configuration of a whole table. The voters of each view agree on the next view. */
export interface View {
  /** Distinguishes this view from every other view and proposal. */
  readonly id: string
  readonly history: History
  /** The position of the view in its history, starting at 1. */
  readonly number: number
  /** The voters, in the order in which they take on the role of the coordinator. */
  readonly voters: readonly Voter[]
  /** The most recent evictions, which reveal whether two views are on different branches. */
  readonly evictions: readonly Eviction[]
  /** The followers that their primaries avoid. Omitted if there are none. */
  readonly stalls?: readonly Stall[]
  /** The hosts that have no room for a copy that some slot lacks. Omitted if there are none. */
  readonly crowded?: readonly string[]
  /** The assignment of each slot. Slots with equal assignments usually share one object. */
  readonly slots: readonly Assignment[]
}

/** What one replica has observed about the others. `QuorumRule` draws the conclusions. */
export interface Membership {
  /** The replicas that appear to be running, including the local replica. */
  readonly live: readonly string[]
  /** The live replicas that are eligible to store slots. */
  readonly hosts: readonly string[]
  /** The live replicas that want to give up their copies. */
  readonly leaving: readonly string[]
  /** The replicas that are running, but are not `live`, because they have yielded as outliers. */
  readonly yielded?: readonly string[]
  /** The replicas that are known to have exited, left or restarted. */
  readonly ended: readonly string[]
  /** The ended replicas that had been out of contact for long enough to evict the local replica. */
  readonly unheard: readonly string[]
  /** The ids of the live members that have not revealed yet whether they have a replica. */
  readonly strangers: readonly string[]
  /** Whether the replica has no view, and the seeds may still lead to members that have one. */
  readonly awaitsSeeds?: boolean
  /**
   * The ids of the members that have appeared since the live replicas lost their majority, and that
   * are now unreachable.
   */
  readonly missing: readonly string[]
  /** Whether an unheard replica has ended so recently that its successors may still be unknown. */
  readonly isDiscovering: boolean
  /**
   * The number of the view in which the live replicas have lacked a majority for longer than the
   * user wants to wait, or 0 if there is none.
   */
  readonly overdueIn: number
  /** The live followers of the local replica that do not confirm its batches, in sorted order. */
  readonly stalled: readonly string[]
  /** The replicas whose copies are given up because they have been unreachable for too long. */
  readonly abandoned: readonly string[]
  /**
   * For each slot, the hosts that should store it, with the preferred primary first. Planning is
   * faster if equal lists are the same array.
   */
  readonly targets: readonly (readonly string[])[]
  /** The `startedAt` for a new history. */
  readonly startedAt: number
}

/** The membership of a replica that has observed nothing. */
export const NO_MEMBERSHIP: Membership = {
  live: [],
  hosts: [],
  leaving: [],
  ended: [],
  unheard: [],
  strangers: [],
  missing: [],
  isDiscovering: false,
  overdueIn: 0,
  stalled: [],
  abandoned: [],
  targets: [],
  startedAt: 0,
}

/** Returns whether two views belong to the same history. */
export function isSameHistory({ history: one }: View, { history: other }: View): boolean {
  return one.startedAt === other.startedAt && one.founder === other.founder
}

/** Returns whether a replica is a holder or a learner of a slot. */
export function isAssigned({ holders, learners }: Assignment, name: string): boolean {
  return holders.includes(name) || learners.includes(name)
}

/** Returns the names of all voters, holders and learners of a view. */
export function namesIn(view: View): Set<string> {
  const names = new Set(view.voters.map(({ name }) => name))
  for (const { holders, learners } of new Set(view.slots)) {
    for (const name of holders) names.add(name)
    for (const name of learners) names.add(name)
  }
  return names
}
