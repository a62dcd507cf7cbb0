/** The limits of one search of the replication protocol. Within them, the search tries every order of events. */
export interface ReplicationBounds {
  /**
   * The changes, which happen in this order at any time: `crash`, `start`, `drain`, `prefer`,
   * `partition` and `heal`. A change such as `crash a` applies to one member. Without a member,
   * every possibility is tried. A partition either isolates a member or cuts one link (`ab`).
   * After `conceal`, gossip no longer reports the processes that are out of reach, and after
   * `expire`, a minority of the first view no longer waits for a quorum.
   */
  readonly changes: readonly string[]
  /** The operations, which start in this order at any time, on any replica that acts as primary. */
  readonly operations: readonly ('read' | 'write')[]
  /** The number of messages that are overtaken on their link, or lost. */
  readonly delays?: number
  /** The number of timers that expire: ballot timeouts, periodic reports and repeated requests. */
  readonly timers?: number
  /**
   * If true, only the first link that has a message can deliver or delay it. The search then tries
   * fewer orders of messages, and can afford more changes.
   */
  readonly isOrdered?: boolean
  /** If true, a replica can learn of a new process from gossip before it has greeted the process. */
  readonly hasStrangers?: boolean
  /** The members that run at first. By default, all three do. */
  readonly members?: string
}

/**
 * Builds bounds from comma-separated lists.
 *
 * @example
 * boundsOf('crash a, start', 'write, read', { delays: 1 })
 */
export function boundsOf(
  changes: string,
  operations: string,
  others: Omit<ReplicationBounds, 'changes' | 'operations'> = {},
): ReplicationBounds {
  const split = (list: string): string[] => list.split(', ').filter(Boolean)
  const kinds = split(operations) as ReplicationBounds['operations']
  return { changes: split(changes), operations: kinds, ...others }
}
