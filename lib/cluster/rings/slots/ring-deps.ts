import type { ProtocolOptions, SwimNode } from '../../../core/index.js'
import type { EventNotifier, Runtime } from '../../../runtime/index.js'
import type { Driver } from '../../driver/network-driver.js'
import type { Roster } from '../../members/member-roster.js'
import type { OwnershipDriverFactory } from '../driver/ownership-driver.js'
import type { Messenger } from '../../messages/messenger.js'
import type { OperatorLog } from '../../members/cluster-event-logger.js'
import type { ActiveRuns } from './active-runs.js'
import type { VoterMemories } from '../../joining/snapshot-file.js'

/** The parts of a cluster that its rings are built on. */
export interface RingDeps {
  /** Id of this member. */
  readonly id: string
  /** Incarnation with which this process started: tells this run from earlier ones. */
  readonly incarnation: number
  /** The cluster's name. */
  readonly cluster: string
  readonly protocol: ProtocolOptions
  /**
   * Time of the latest term that an earlier run of this member has seen, in milliseconds since 1970; 0: none.
   */
  readonly latestTermMs: number
  /** Upper bound on the time in which this member leaves a ring. */
  readonly leaveMs: number
  /** Time until which rings take no slots while we are alone; −Infinity: no others are expected. */
  aloneUntil(): number
  readonly node: SwimNode
  readonly runtime: Runtime
  readonly roster: Roster
  readonly messenger: Messenger
  readonly driver: Pick<Driver, 'post'>
  readonly notifier: EventNotifier
  readonly operatorLog: OperatorLog
  readonly ownershipDriverOf?: OwnershipDriverFactory
  readonly voterMemories: VoterMemories
  /** Runs of all our rings. */
  readonly book: ActiveRuns
}
