import {
  Follower,
  FollowerLink,
  Lineage,
  Primary,
  QuorumRule,
  Replica,
  ViewAgreement,
  ViewPlanner,
} from '../../lib/entities/stores/replication/testing.js'
import { boundsOf, type ReplicationBounds } from '../plans/replication-bounds.js'
import { type Internals, type Plant, replace } from './plant.js'

export interface BrokenRule extends Pick<Plant, 'name' | 'says'> {
  /** The search that finds the bug. */
  readonly bounds: ReplicationBounds
  /** The method that implements the rule, and the function that replaces it. */
  readonly breaks: readonly [target: { readonly prototype: object }, method: string]
  readonly with: (this: Internals, ...args: Internals[]) => unknown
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
    breaks: [ViewAgreement, 'mayVoteFor'],
    with: () => true,
  },
  {
    name: 'ignores-accepted-views',
    says: 'a proposer ignores a view that may already have been decided',
    bounds: boundsOf('partition ab', ''),
    breaks: [ViewAgreement, 'inheritedView'],
    with: () => undefined,
  },
  {
    name: 'either-half-decides',
    says: 'either half of the voters is a quorum',
    bounds: boundsOf('partition a', '', { members: 'ab' }),
    breaks: [QuorumRule, 'hasMajority'],
    with: ({ voters }, present) => {
      return (
        2 * voters.filter(({ name }: Internals) => present.includes(name)).length >= voters.length
      )
    },
  },
  {
    name: 'discounts-running-voters',
    says: 'unreachable voters are treated as if they had ended',
    bounds: boundsOf('partition a', '', { members: 'ab' }),
    breaks: [QuorumRule, 'haveOthersEnded'],
    with: () => true,
  },
  {
    name: 'ignores-strangers',
    says: 'ended voters are discounted before their successors have been greeted',
    bounds: boundsOf(`${SUCCESSION}, heal`, '', { ...PAIR, hasStrangers: true }),
    breaks: [QuorumRule, 'hasAskedEveryone'],
    with: (present, { live }) => live.every((name: string) => present.includes(name)),
  },
  {
    name: 'ignores-hidden-successors',
    says: 'ended voters are discounted while their successors are out of reach',
    bounds: boundsOf(SUCCESSION, '', PAIR),
    breaks: [QuorumRule, 'mayHaveHiddenSuccessors'],
    with: () => false,
  },
  {
    name: 'trusts-unheard-voters',
    says: 'a member that was out of contact continues without reporting a possible loss',
    bounds: boundsOf('partition b, crash a', 'write', PAIR),
    breaks: [QuorumRule, 'mayHaveContinued'],
    with: () => false,
  },
  {
    name: 'counts-old-votes',
    says: 'a vote counts for any ballot and phase',
    bounds: boundsOf('partition ab', '', { timers: 1 }),
    breaks: [ViewAgreement, 'isResponseTo'],
    with: () => true,
  },
  {
    name: 'founds-alone',
    says: 'a single process starts a new history',
    bounds: boundsOf('partition a, crash a, start a', '', ORDERED),
    breaks: [ViewPlanner, 'mayFound'],
    with: () => true,
  },
  {
    name: 'promotes-learners',
    says: 'a learner becomes a holder before its copy is complete',
    bounds: boundsOf('crash b', 'write', DELAYED),
    breaks: [ViewPlanner, 'completeCopies'],
    with: ({ holders, learners }) => [...holders, ...learners],
  },
  {
    name: 'empties-unreachable-slots',
    says: 'a slot restarts empty when its holders are merely unreachable',
    bounds: boundsOf('crash a, start a, partition b', '', ORDERED),
    breaks: [ViewPlanner, 'isLost'],
    with: () => true,
  },
  {
    name: 'drops-last-holders',
    says: 'the holders of a slot are removed although no other holder has responded',
    bounds: boundsOf('crash a, start a, partition b', '', ORDERED),
    breaks: [ViewPlanner, 'hasSurvivor'],
    with: () => true,
  },
  {
    name: 'commits-alone',
    says: 'a primary acknowledges a write without its backups',
    bounds: boundsOf('', 'write'),
    breaks: [Primary, 'confirmersOf'],
    with: (entry, followers) => followers.filter(() => entry.kind !== 'put'),
  },
  {
    name: 'reads-alone',
    says: 'a primary answers a read without its backups',
    bounds: boundsOf('', 'write, read'),
    breaks: [Primary, 'confirmersOf'],
    with: (entry, followers) => (entry.kind === 'put' ? followers : []),
  },
  {
    name: 'forgets-earlier-attempts',
    says: 'a repeated write is treated as a new write',
    bounds: boundsOf('crash a', 'write, read'),
    breaks: [Primary, 'earlierOutcome'],
    with: () => undefined,
  },
  {
    name: 'skips-learners',
    says: 'writes during a copy are not sent to the learner',
    bounds: boundsOf('crash b', 'write'),
    breaks: [Primary, 'follow'],
    with: () => undefined,
  },
  {
    name: 'ignores-mismatches',
    says: 'a read returns a row that a backup does not have',
    bounds: boundsOf('prefer c', 'write, read', DELAYED),
    breaks: [Primary, 'repair'],
    with: function (_link, operation) {
      this.finished.push(operation)
    },
  },
  {
    name: 'reports-copies-early',
    says: 'a copy is reported as complete before the learner confirms it',
    bounds: boundsOf('crash b', 'write', DELAYED),
    breaks: [Primary, 'hasCopied'],
    with: () => true,
  },
  {
    name: 'finishes-interrupted-operations',
    says: 'an operation succeeds if the view changes before it is confirmed',
    bounds: boundsOf('prefer b', 'write', DELAYED),
    breaks: [Primary, 'interruptAll'],
    with: function (discarded) {
      for (const { operation } of discarded) if (operation) this.finished.push(operation)
    },
  },
  {
    name: 'accepts-old-confirmations',
    says: 'the confirmation of an earlier batch confirms the current one',
    bounds: boundsOf('', 'write, write', { timers: 1 }),
    breaks: [FollowerLink, 'isInFlight'],
    with: () => true,
  },
  {
    name: 'applies-old-batches',
    says: 'a delayed batch overwrites a later one',
    bounds: boundsOf('', 'write, write', { delays: 1, timers: 1 }),
    breaks: [Follower, 'isSuperseded'],
    with: () => false,
  },
  {
    name: 'has-no-fence',
    says: 'a replica handles requests that were sent in an older view',
    bounds: boundsOf('prefer c', 'write, write', { ...DELAYED, timers: 1 }),
    breaks: [Replica, 'isInSameView'],
    with: function ({ viewNumber }) {
      return viewNumber <= (this.view?.number ?? 0)
    },
  },
  {
    name: 'adopts-any-view',
    says: 'a replica adopts an older view',
    bounds: boundsOf('prefer c', '', { ...DELAYED, timers: 1 }),
    breaks: [Lineage, 'supersedes'],
    with: (other, view) => other.id !== view.id,
  },
  {
    name: 'overlooks-branches',
    says: 'a branch of the history is mistaken for a later view',
    bounds: boundsOf(`conceal, ${SUCCESSION}, heal`, 'write', PAIR),
    breaks: [Lineage, 'forkOf'],
    with: () => Infinity,
  },
  {
    name: 'lets-minorities-win',
    says: 'the branch of a minority can replace the branch of the majority',
    bounds: boundsOf('partition a, expire, heal', '', ORDERED),
    breaks: [Lineage, 'majorityLostIn'],
    with: () => Infinity,
  },
  {
    name: 'remembers-old-copies',
    says: 'a report of a complete copy stays valid in later views',
    bounds: boundsOf('prefer c, crash c', 'write', DELAYED),
    breaks: [Replica, 'forgetCopies'],
    with: () => undefined,
  },
  {
    name: 'keeps-obsolete-rows',
    says: 'rows survive when their slot restarts empty',
    bounds: boundsOf('crash a, crash b', 'write, read'),
    breaks: [Replica, 'isObsolete'],
    with: () => false,
  },
  {
    name: 'hides-losses',
    says: 'a loss is not reported',
    bounds: boundsOf('crash a, crash b', ''),
    breaks: [Replica, 'reportLoss'],
    with: () => undefined,
  },
]

/** A bug for each safety rule of lib/entities/stores/replication. `gyre sim explore replication` finds them. */
export const REPLICATION_PLANTS: readonly (Plant & BrokenRule)[] = BROKEN_RULES.map((rule) => {
  const plant = (): (() => void) => replace(...rule.breaks, () => rule.with)
  return Object.assign({ finds: ['replication'], plant }, rule)
})
