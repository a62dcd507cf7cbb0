import { FollowerLink } from '../../../lib/entities/stores/replication/follower-link.js'
import { Follower } from '../../../lib/entities/stores/replication/follower.js'
import { Lineage } from '../../../lib/entities/stores/replication/lineage.js'
import { Primary } from '../../../lib/entities/stores/replication/primary.js'
import { QuorumRule } from '../../../lib/entities/stores/replication/quorum-rule.js'
import { Replica } from '../../../lib/entities/stores/replication/replica.js'
import { ViewAgreement } from '../../../lib/entities/stores/replication/view-agreement.js'
import { ViewPlanner } from '../../../lib/entities/stores/replication/view-planner.js'
import { boundsOf, type ReplicationBounds } from './replication-bounds.js'
import { type Instance, type Method, type Plant, replace } from './plant.js'

export interface BrokenRule extends Pick<Plant, 'name' | 'says' | 'plant'> {
  /** The search that finds the bug. */
  readonly bounds: ReplicationBounds
  /** The name of the method that implements the rule. */
  readonly method: string
}

function breaking<T extends Instance, Name extends string>(
  target: { readonly prototype: T },
  method: Name,
  replacement: NoInfer<Method<T, Name>>,
): Pick<BrokenRule, 'method' | 'plant'> {
  return { method, plant: () => replace(target, method, () => replacement) }
}

const ORDERED = { isOrdered: true }
const DELAYED = { isOrdered: true, delays: 1 }

/** The successor `c1` receives the data of `a1` while `b1` is cut off, and `a1` then ends. */
const SUCCESSION = 'partition b, start c, crash a'
const PAIR = { ...ORDERED, members: 'ab' }

const BROKEN_RULES: readonly BrokenRule[] = [
  {
    name: 'breaks-promises',
    says: 'a voter accepts a ballot below the one that it has promised',
    bounds: boundsOf('partition ab', ''),
    ...breaking(ViewAgreement, 'mayVoteFor', () => true),
  },
  {
    name: 'ignores-accepted-views',
    says: 'a proposer ignores a view that may already have been decided',
    bounds: boundsOf('partition ab', ''),
    ...breaking(ViewAgreement, 'inheritedView', () => undefined),
  },
  {
    name: 'either-half-decides',
    says: 'either half of the voters is a quorum',
    bounds: boundsOf('partition a', '', { members: 'ab' }),
    ...breaking(QuorumRule, 'hasMajority', ({ voters }, present) => {
      return 2 * voters.filter(({ name }) => present.includes(name)).length >= voters.length
    }),
  },
  {
    name: 'discounts-running-voters',
    says: 'unreachable voters are treated as if they had ended',
    bounds: boundsOf('partition a', '', { members: 'ab' }),
    ...breaking(QuorumRule, 'haveOthersEnded', () => true),
  },
  {
    name: 'ignores-strangers',
    says: 'ended voters are discounted before their successors have been greeted',
    bounds: boundsOf(`${SUCCESSION}, heal`, '', { ...PAIR, hasStrangers: true }),
    ...breaking(QuorumRule, 'hasAskedEveryone', (present, { live }) =>
      live.every((name: string) => present.includes(name)),
    ),
  },
  {
    name: 'ignores-hidden-successors',
    says: 'ended voters are discounted while their successors are out of reach',
    bounds: boundsOf(SUCCESSION, '', PAIR),
    ...breaking(QuorumRule, 'mayHaveHiddenSuccessors', () => false),
  },
  {
    name: 'trusts-unheard-voters',
    says: 'a member that was out of contact continues without reporting a possible loss',
    bounds: boundsOf('partition b, crash a', 'write', PAIR),
    ...breaking(QuorumRule, 'mayHaveContinued', () => false),
  },
  {
    name: 'counts-old-votes',
    says: 'a vote counts for any ballot and phase',
    bounds: boundsOf('partition ab', '', { timers: 1 }),
    ...breaking(ViewAgreement, 'isResponseTo', () => true),
  },
  {
    name: 'founds-alone',
    says: 'a single process starts a new history',
    bounds: boundsOf('partition a, crash a, start a', '', ORDERED),
    ...breaking(ViewPlanner, 'mayFound', () => true),
  },
  {
    name: 'promotes-learners',
    says: 'a learner becomes a holder before its copy is complete',
    bounds: boundsOf('crash b', 'write', DELAYED),
    ...breaking(ViewPlanner, 'completeCopies', ({ holders, learners }) => [
      ...holders,
      ...learners,
    ]),
  },
  {
    name: 'empties-unreachable-slots',
    says: 'a slot restarts empty when its holders are merely unreachable',
    bounds: boundsOf('crash a, start a, partition b', '', ORDERED),
    ...breaking(ViewPlanner, 'isLost', () => true),
  },
  {
    name: 'drops-last-holders',
    says: 'the holders of a slot are removed although no other holder has responded',
    bounds: boundsOf('crash a, start a, partition b', '', ORDERED),
    ...breaking(ViewPlanner, 'hasSurvivor', () => true),
  },
  {
    name: 'commits-alone',
    says: 'a primary acknowledges a write without its backups',
    bounds: boundsOf('', 'write'),
    ...breaking(Primary, 'confirmersOf', (entry, followers) =>
      followers.filter(() => entry.kind !== 'put'),
    ),
  },
  {
    name: 'reads-alone',
    says: 'a primary answers a read without its backups',
    bounds: boundsOf('', 'write, read'),
    ...breaking(Primary, 'confirmersOf', (entry, followers) =>
      entry.kind === 'put' ? followers : [],
    ),
  },
  {
    name: 'forgets-earlier-attempts',
    says: 'a repeated write is treated as a new write',
    bounds: boundsOf('crash a', 'write, read'),
    ...breaking(Primary, 'earlierOutcome', () => undefined),
  },
  {
    name: 'skips-learners',
    says: 'writes during a copy are not sent to the learner',
    bounds: boundsOf('crash b', 'write'),
    ...breaking(Primary, 'follow', () => undefined),
  },
  {
    name: 'ignores-mismatches',
    says: 'a read returns a row that a backup does not have',
    bounds: boundsOf('prefer c', 'write, read', DELAYED),
    ...breaking(Primary, 'repair', function (_link, operation) {
      this['finished'].push(operation)
    }),
  },
  {
    name: 'reports-copies-early',
    says: 'a copy is reported as complete before the learner confirms it',
    bounds: boundsOf('crash b', 'write', DELAYED),
    ...breaking(Primary, 'hasCopied', () => true),
  },
  {
    name: 'finishes-interrupted-operations',
    says: 'an operation succeeds if the view changes before it is confirmed',
    bounds: boundsOf('prefer b', 'write', DELAYED),
    ...breaking(Primary, 'interruptAll', function (discarded) {
      for (const { operation } of discarded) if (operation) this['finished'].push(operation)
    }),
  },
  {
    name: 'accepts-old-confirmations',
    says: 'the confirmation of an earlier batch confirms the current one',
    bounds: boundsOf('', 'write, write', { timers: 1 }),
    ...breaking(FollowerLink, 'isInFlight', () => true),
  },
  {
    name: 'applies-old-batches',
    says: 'a delayed batch overwrites a later one',
    bounds: boundsOf('', 'write, write', { delays: 1, timers: 1 }),
    ...breaking(Follower, 'isSuperseded', () => false),
  },
  {
    name: 'has-no-fence',
    says: 'a replica handles requests that were sent in an older view',
    bounds: boundsOf('prefer c', 'write, write', { ...DELAYED, timers: 1 }),
    ...breaking(Replica, 'isInSameView', function ({ viewNumber }) {
      return viewNumber <= (this.view?.number ?? 0)
    }),
  },
  {
    name: 'adopts-any-view',
    says: 'a replica adopts an older view',
    bounds: boundsOf('prefer c', '', { ...DELAYED, timers: 1 }),
    ...breaking(Lineage, 'supersedes', (other, view) => other.id !== view.id),
  },
  {
    name: 'overlooks-branches',
    says: 'a branch of the history is mistaken for a later view',
    bounds: boundsOf(`conceal, ${SUCCESSION}, heal`, 'write', PAIR),
    ...breaking(Lineage, 'forkOf', () => Infinity),
  },
  {
    name: 'lets-minorities-win',
    says: 'the branch of a minority can replace the branch of the majority',
    bounds: boundsOf('partition a, expire, heal', '', ORDERED),
    ...breaking(Lineage, 'majorityLostIn', () => Infinity),
  },
  {
    name: 'remembers-old-copies',
    says: 'a report of a complete copy stays valid in later views',
    bounds: boundsOf('prefer c, crash c', 'write', DELAYED),
    ...breaking(Replica, 'forgetCopies', () => undefined),
  },
  {
    name: 'keeps-obsolete-rows',
    says: 'rows survive when their slot restarts empty',
    bounds: boundsOf('crash a, crash b', 'write, read'),
    ...breaking(Replica, 'isObsolete', () => false),
  },
  {
    name: 'hides-losses',
    says: 'a loss is not reported',
    bounds: boundsOf('crash a, crash b', ''),
    ...breaking(Replica, 'reportLoss', () => undefined),
  },
]

/** A bug for each safety rule of lib/entities/stores/replication. `npm run sim -- explore replication` finds them. */
export const REPLICATION_PLANTS: readonly (Plant & BrokenRule)[] = BROKEN_RULES.map((rule) => {
  return Object.assign({ finds: ['replication'] }, rule)
})
