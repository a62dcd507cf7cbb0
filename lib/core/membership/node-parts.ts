import type { Timers } from '../time/timers.js'
import type { Outbox } from '../packets/outbox.js'
import type { Counters } from '../telemetry/counters.js'
import type { GossipScheduler } from '../gossip/gossip-scheduler.js'
import type { Journal } from '../telemetry/journal.js'
import type { ProtocolOptions } from '../options/protocol-options.js'
import type { Rng } from '../../base/hash.js'
import type { Directory, MemberIndex } from '../view/directory.js'
import type { MemberTable } from '../view/member-table.js'
import type { SignedRecords } from './signed-records.js'

/** Collaborators that all parts of a node share. */
export interface NodeParts {
  readonly options: ProtocolOptions
  /** Index of this node in `table`. */
  readonly self: MemberIndex
  readonly directory: Directory
  readonly table: MemberTable
  /** Undefined: records are not signed. */
  readonly proofs: SignedRecords | undefined
  readonly gossip: GossipScheduler
  readonly outbox: Outbox
  readonly counters: Counters
  readonly agenda: Timers
  readonly rng: Rng
  /** Undefined: no events are recorded, so `explain` has none to show. */
  readonly journal: Journal | undefined
}
