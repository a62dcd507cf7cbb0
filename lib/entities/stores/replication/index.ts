/**
 * The replication protocol of the memory store, as a pure state machine without timers or I/O.
 *
 * The replicas agree on a sequence of views with Paxos. A view assigns a primary and backups to
 * every slot, and an operation finishes when all of them have confirmed it. See
 * docs/guides/memory-store.md.
 */
export { needsLastCopy, type Space } from './copy-budget.js'
export { memoize } from './memoize.js'
export type { Ballot, Body, Entry, Message, Row } from './messages.js'
export { newOperation, type Operation, type Outcome } from './operation.js'
export { isMajority } from './quorum-rule.js'
export { type Loss, Replica } from './replica.js'
export {
  type Assignment,
  type Eviction,
  isAssigned,
  MAX_EVICTIONS,
  MAX_STALLS,
  type Membership,
  namesIn,
  type View,
} from './view.js'
