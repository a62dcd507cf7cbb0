import * as core from '../../../lib/membership/core/index.js'
import { LocalMemberRecord } from '../../../lib/membership/core/membership/local-member-record.js'
import { Membership } from '../../../lib/membership/core/membership/membership.js'
import { PacketHandler } from '../../../lib/membership/core/packet-handler.js'
import { SuspicionTracker } from '../../../lib/membership/core/suspicion/suspicion-tracker.js'
import { SwimNode } from '../../../lib/membership/core/swim-node.js'
import { DeadlineHeap } from '../../../lib/membership/core/time/deadline-heap.js'
import type { Plan } from '../../../sim/plans/plan.js'
import { replace, type Plant } from './plant.js'

// Injected bugs in the code that merges membership updates, refutes accusations and times
// suspicions.

/** Overwrites a member's incarnation and state without comparing them with the current ones. */
function overwriteStatus(membership: Membership, member: core.MemberIndex, word: number): void {
  const old = membership['table'].word(member)
  membership.view.subtract(
    membership['table'].hash(member),
    membership['table'].hashHigh(member),
    old,
  )
  membership.view.add(membership['table'].hash(member), membership['table'].hashHigh(member), word)
  membership['table'].setWord(member, word)
  membership['updateLiveness'](0, member, old, word)
  membership['outbox'].changed(member, core.stateOf(old), core.stateOf(word))
}

/**
 * Intercepts incoming updates about other known members. If `intercept` returns true, the normal
 * merge is skipped.
 */
function interceptMerge(
  intercept: (
    membership: Membership,
    member: core.MemberIndex,
    word: number,
    held: number,
  ) => boolean,
): () => void {
  return replace(Membership, 'merge', (merge) => {
    return function (now, update, bytes, source) {
      const member = this['table'].find(bytes, update.idOffset, update.idLength)
      const known = member !== core.NO_MEMBER && member !== this.self
      if (known && intercept(this, member, update.word, this['table'].word(member))) return
      merge.call(this, now, update, bytes, source)
    }
  })
}

const OTHERS = Array.from({ length: 13 }, (_, i) => i + 1)
/** A plan in which many members are suspected at the same time, with different deadlines. */
const MANY_SUSPECTS: Partial<Plan> = {
  nodes: 16,
  faults: [
    { kind: 'suspend', atMs: 30_200, forMs: 11_800, nodes: [9, 14] },
    { kind: 'partition', atMs: 34_400, forMs: 14_600, groups: [[0, 14, 15], OTHERS] },
  ],
}

export const MEMBERSHIP_PLANTS: readonly Plant[] = [
  {
    name: 'no-refute',
    says: 'a member does not refute accusations against itself',
    finds: ['S5'],
    plant: () => replace(LocalMemberRecord, 'merge', () => () => {}),
  },
  {
    name: 'stale-alive',
    says: 'an "alive" update with an outdated incarnation number is accepted',
    finds: ['S2', 'S3', 'S7', 'S17'],
    plant: () => {
      return interceptMerge((membership, member, word, held) => {
        const stale = core.stateOf(word) === core.ALIVE && word >>> 0 < held >>> 0
        if (stale) overwriteStatus(membership, member, word)
        return stale
      })
    },
  },
  {
    name: 'compare-inverted',
    says: 'an older update about a member overrides a newer update',
    finds: ['S2', 'S3', 'S7'],
    plant: () => {
      return interceptMerge((membership, member, word, held) => {
        if (word >>> 0 < held >>> 0) overwriteStatus(membership, member, word)
        return true
      })
    },
  },
  {
    name: 'last-writer-wins',
    says: 'within one incarnation, the update received last wins, so the result depends on message order',
    finds: ['S2', 'S3', 'S7', 'S16'],
    plant: () => {
      return interceptMerge((membership, member, word, held) => {
        const same = core.incarnationOf(word) === core.incarnationOf(held) && word !== held
        if (same) overwriteStatus(membership, member, word)
        return same
      })
    },
  },
  {
    name: 'verdict-without-suspicion',
    says: 'after a failed probe, the target is declared faulty without being suspected first',
    finds: ['S6', 'S3'],
    plant: () => {
      return replace(Membership, 'accuse', () => {
        return function (now, member) {
          this.declareFaulty(now, member)
        }
      })
    },
  },
  {
    name: 'impatient',
    says: 'suspicion timeouts are halved',
    finds: ['S6'],
    plant: () => {
      return replace(Membership, 'suspicionSpan', (span) => {
        return function () {
          const right = span.call(this)
          return { ...right, minMs: right.minMs / 2, maxMs: right.maxMs / 2 }
        }
      })
    },
  },
  {
    name: 'accuser-confirms-itself',
    says: 'a member can confirm its own suspicion',
    finds: ['S7'],
    plant: () => {
      return replace(SuspicionTracker, 'isKnown', (isKnown) => {
        return function (at, known, accuser) {
          // The injected bug skips the duplicate check while there is only one accuser. That
          // accuser can therefore confirm its own suspicion.
          return known > 1 && isKnown.call(this, at, known, accuser)
        }
      })
    },
  },
  {
    name: 'suspicion-starts-over',
    says: 'each confirmation of a suspicion postpones its deadline',
    finds: ['S7'],
    plant: () => {
      return replace(SuspicionTracker, 'shorten', (shorten) => {
        return function (entry, confirmed, confirmations) {
          shorten.call(this, entry, confirmed, confirmations)
          const deadlines = this['deadlines']
          const [deadline, , , minMs] = deadlines.entries.subarray(entry)
          deadlines.entries[entry] = deadline + 4 * minMs
          deadlines['siftDown'](entry)
          this['updateTimers']()
        }
      })
    },
  },
  {
    name: 'suspicion-unsorted',
    says: 'suspicions are not ordered by their deadlines',
    finds: ['S7'],
    where: MANY_SUSPECTS,
    plant: () => {
      return replace(DeadlineHeap, 'siftUp', () => {
        return function (position) {
          this['placed'](this.entryAt(position), position)
          return position
        }
      })
    },
  },
  {
    name: 'suspicion-outlives',
    says: 'a suspicion timer keeps running after the suspicion has been refuted',
    finds: ['S7', 'S6', 'S17'],
    plant: () => replace(SuspicionTracker, 'stop', () => () => {}),
  },
  {
    name: 'forgets-early',
    says: 'tombstones expire after one second',
    finds: ['S13', 'S4'],
    plant: () => {
      return replace(SwimNode, 'tick', (tick) => {
        return function (now) {
          if (this.table.size > this.liveCount) {
            const membership = this['membership']
            for (const member of membership.tombstones.departedBy(now - 1_000))
              membership['drop'](member)
          }
          return tick.call(this, now)
        }
      })
    },
  },
  {
    name: 'leave-looks-like-death',
    says: 'a member that leaves is announced as faulty',
    finds: ['S14', 'S5', 'L6'],
    plant: () => {
      return replace(LocalMemberRecord, 'leave', () => {
        return function (now) {
          this['set'](now, this.word | core.FAULTY)
        }
      })
    },
  },
  {
    name: 'left-revived',
    says: 'a member that has left is revived by an update with the same incarnation number',
    finds: ['S14', 'S2', 'S3'],
    // In this plan, two members leave while they are suspected, so the leave and the suspicion have
    // the same incarnation.
    where: {
      faults: [
        { kind: 'loss', atMs: 1_000, forMs: 20_000, with: { rate: 0.5 } },
        { kind: 'stall', atMs: 6_600, nodes: [2, 3], forMs: 1_300 },
        { kind: 'leave', atMs: 8_000, nodes: [2, 3] },
      ],
    },
    plant: () => {
      return interceptMerge((membership, member, word, held) => {
        const stays = core.stateOf(held) === core.LEFT && core.stateOf(word) !== core.LEFT
        const same = core.incarnationOf(word) === core.incarnationOf(held)
        if (stays && same) overwriteStatus(membership, member, word)
        return stays && same
      })
    },
  },
  {
    name: 'raises-others',
    says: 'a node increments the incarnation number of a suspected member, although only that member may do so',
    finds: ['S1', 'S4'],
    plant: () => {
      return replace(Membership, 'accuse', () => {
        return function (now, member) {
          const incarnation = core.incarnationOf(this['table'].word(member)) + 1
          this['transition'](now, member, core.wordOf(incarnation, core.SUSPECT), 1, 0)
        }
      })
    },
  },
  {
    name: 'speaks-for-others',
    says: 'on receiving a packet from a suspected member, a node assigns the member a new incarnation number and declares it alive',
    finds: ['S4', 'S1'],
    plant: () => {
      return replace(PacketHandler, 'handleBody', (answer) => {
        return function (now, from, bytes, sender) {
          if (this['membership'].suspicions.of(sender) !== undefined) {
            this['membership']['transition'](now, sender, this['table'].word(sender) + 3, 0, 0)
          }
          answer.call(this, now, from, bytes, sender)
        }
      })
    },
  },
  {
    name: 'believes-its-accusers',
    says: 'a suspected member marks itself as suspect when it learns of the suspicion',
    finds: ['S5'],
    plant: () => {
      return replace(LocalMemberRecord, 'merge', (merge) => {
        return function (now, update, bytes) {
          const own = this.word >>> 0
          if (core.stateOf(update.word) === core.SUSPECT && update.word >>> 0 > own) {
            this['set'](now, update.word)
          } else merge.call(this, now, update, bytes)
        }
      })
    },
  },
  {
    name: 'believes-verdicts',
    says: 'a node accepts a report that a member is faulty without first probing that member',
    finds: ['S25'],
    where: {
      nodes: 8,
      faults: [
        { kind: 'partition', atMs: 2_000, forMs: 20_000, groups: [[0], [1, 2, 3, 4, 5, 6, 7]] },
      ],
    },
    plant: () => {
      return replace(Membership, 'challenge', () => {
        return function (now, member, update, source) {
          this['transition'](now, member, update.word, update.accuser, source)
        }
      })
    },
  },
  {
    name: 'raises-itself',
    says: 'a node increments its incarnation number whenever it receives an ack',
    finds: ['S5'],
    plant: () => {
      return replace(PacketHandler, 'handleBody', (answer) => {
        return function (now, from, bytes, sender) {
          if (this['reader'].kind === core.PACKET.ack)
            this['membership'].own.bumpIncarnation(now, 0)
          answer.call(this, now, from, bytes, sender)
        }
      })
    },
  },
]
