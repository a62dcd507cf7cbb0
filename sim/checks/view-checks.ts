import * as core from '../../lib/membership/core/index.js'
import { EPOCH_SECONDS } from '../world/world-options.js'
import type { Check, CheckedWorld } from './check.js'
import { NodePairTable } from './node-pair-table.js'
import type { Packet } from '../network/packet.js'
import { PARTITIONING_FAULTS } from '../plans/plan.js'
import type { Datagram, Observer } from '../world/observer.js'

// Safety checks that run on every change in a node's membership view. A status word is a member's
// incarnation and state packed into one number.

/**
 * Marks a member whose status is not known yet. Real status words are never negative, so this value
 * is lower than any of them.
 */
const UNKNOWN = -1

/** Tracks the times at which a partition or a late datagram could have delayed a member record. */
class NetworkDelayTracker implements Observer {
  private readonly world: CheckedWorld
  private openPartitions = 0
  /**
   * The end of the last partition or the arrival time of the last delayed datagram, in virtual
   * milliseconds.
   */
  private untilMs = -Infinity

  constructor(world: CheckedWorld) {
    this.world = world
  }

  fault(name: string, _nodes: readonly number[], begins: boolean): void {
    if (!PARTITIONING_FAULTS.has(name)) return
    this.openPartitions += begins ? 1 : -1
    this.untilMs = Math.max(this.untilMs, this.world.now)
  }

  touched(_datagram: Datagram, { delayUs, copies }: Packet): void {
    const arrivalMs = this.world.now + (delayUs + Math.max(0, ...copies)) / 1_000
    this.untilMs = Math.max(this.untilMs, arrivalMs)
  }

  /**
   * Returns true if a member record could have been delayed at any time since the virtual time
   * `ms`.
   */
  occurredSince(ms: number): boolean {
    return this.openPartitions > 0 || this.untilMs >= ms
  }
}

function wordIn(world: CheckedWorld, observer: number, subject: number): number {
  return world.engine(observer).table.word(subject as core.MemberIndex) >>> 0
}

/**
 * Creates a table for the last status word (packed incarnation and state) that each observer held
 * for each member. The table is independent of the engine's own tables, which are under test.
 */
function createStatusHistory(world: CheckedWorld): NodePairTable {
  const first = core.wordOf(EPOCH_SECONDS, core.ALIVE) >>> 0
  return new NodePairTable(world.nodes, world.startedTogether ? first : UNKNOWN)
}

export const incarnationBoundCheck: Check = {
  name: 'S1',
  says: 'a membership view never contains an incarnation number that the member has not yet reached',
  frequency: 'change',
  start: ({ world, report }) => ({
    changed(observer, subject, _from, to) {
      if (to === core.ABSENT || subject >= world.nodes) return
      const incarnation = core.incarnationOf(wordIn(world, observer, subject))
      const greatest = world.truth.incarnation[subject]
      if (incarnation > greatest) {
        report(
          'S1',
          observer,
          subject,
          `the view contains incarnation ${incarnation}, but the member never exceeded incarnation ${greatest}`,
        )
      }
    },
  }),
}

export const monotonicStatusCheck: Check = {
  name: 'S2',
  says: 'a stored member record never reverts to an older version, unless the node forgets the member and rediscovers it',
  frequency: 'change',
  start({ world, report }) {
    const words = createStatusHistory(world)
    return {
      booted: (index) => words.clear(index, UNKNOWN),
      changed(observer, subject, _from, to) {
        const held = words.get(observer, subject)
        const word = to === core.ABSENT ? UNKNOWN : wordIn(world, observer, subject)
        words.set(observer, subject, word)
        if (word !== UNKNOWN && word < held)
          report(
            'S2',
            observer,
            subject,
            `the packed value that holds the member's incarnation and state decreased from ${held} to ${word}`,
          )
      },
    }
  },
}

export const stateOrderCheck: Check = {
  name: 'S3',
  says: 'within one incarnation, the state of a member changes only in the order alive, suspect, faulty, left',
  frequency: 'change',
  start({ world, report }) {
    const words = createStatusHistory(world)
    return {
      booted: (index) => words.clear(index, UNKNOWN),
      changed(observer, subject, from, to) {
        const held = words.get(observer, subject)
        const word = to === core.ABSENT ? UNKNOWN : wordIn(world, observer, subject)
        words.set(observer, subject, word)
        if (from === core.ABSENT || to === core.ABSENT || subject === observer) return
        const same = core.incarnationOf(held) === core.incarnationOf(word)
        // Skip changes with `from === to`, because they only update the member's address.
        if (same && from !== to && core.stateOf(word) <= core.stateOf(held)) {
          const [before, after] = [core.stateOf(held), core.stateOf(word)]
          const names = `from ${core.STATE_NAMES[before]} to ${core.STATE_NAMES[after]}`
          report(
            'S3',
            observer,
            subject,
            `the member's state changed ${names} within one incarnation`,
          )
        }
      },
    }
  },
}

export const announcedIncarnationCheck: Check = {
  name: 'S4',
  says: 'a member is considered alive only in an incarnation that the member itself has announced',
  frequency: 'change',
  start: ({ world, report }) => ({
    changed(observer, subject, _from, to) {
      if (to !== core.ALIVE || subject >= world.nodes) return
      const incarnation = core.incarnationOf(wordIn(world, observer, subject))
      if (!world.truth.hasSpoken(subject, incarnation)) {
        report(
          'S4',
          observer,
          subject,
          `the member is considered alive in incarnation ${incarnation}, which it never announced`,
        )
      }
    },
  }),
}

export const resurrectionCheck: Check = {
  name: 'S13',
  says: 'a member that was removed from a view reappears only if it is running, or if a newer or long-delayed update about it arrives',
  frequency: 'change',
  start({ world, report }) {
    const words = createStatusHistory(world)
    const forgotten = new NodePairTable(world.nodes, UNKNOWN)
    /**
     * The time at which each tombstone was created, both in virtual time and on the observer's
     * clock.
     */
    const tombstoneAt = new NodePairTable(world.nodes, 0)
    const tombstoneAtLocal = new NodePairTable(world.nodes, 0)
    const delays = new NetworkDelayTracker(world)
    /**
     * The incarnations of removed members that were brought back by a delayed record. Gossip
     * spreads such a record like any other update.
     */
    const delayed = new Set<string>()
    // A tombstone blocks stale records only for `tombstoneMs`. If a record is delayed for longer
    // than that, it may legitimately bring the removed member back.
    const wasDelayed = (observer: number, subject: number, word: number): boolean => {
      const ageMs = world.clockOf(observer) - tombstoneAtLocal.get(observer, subject)
      if (ageMs < world.protocolOf(observer).tombstoneMs) return false
      const key = `${subject}/${core.incarnationOf(word)}`
      if (delays.occurredSince(tombstoneAt.get(observer, subject))) delayed.add(key)
      return delayed.has(key)
    }
    world.observe(delays)
    return {
      booted(index) {
        words.clear(index, UNKNOWN)
        forgotten.clear(index, UNKNOWN)
      },
      changed(observer, subject, from, to) {
        if (from <= core.SUSPECT && to > core.SUSPECT) {
          tombstoneAt.set(observer, subject, world.now)
          tombstoneAtLocal.set(observer, subject, world.clockOf(observer))
        }
        if (to === core.ABSENT) {
          forgotten.set(observer, subject, words.get(observer, subject))
          return
        }
        const word = wordIn(world, observer, subject)
        words.set(observer, subject, word)
        const buried = forgotten.get(observer, subject)
        const runs = subject < world.nodes && world.truth.up[subject] === 1
        if (word <= buried && !runs && !wasDelayed(observer, subject, word))
          report(
            'S13',
            observer,
            subject,
            `a forgotten member reappeared from a stale record (packed incarnation and state: ${word} in the record, ${buried} in the tombstone)`,
          )
        forgotten.set(observer, subject, UNKNOWN)
      },
    }
  },
}

export const leaveIsFinalCheck: Check = {
  name: 'S14',
  says: 'a member that has left stays in the "left" state until its incarnation number changes',
  frequency: 'change',
  start({ world, report }) {
    /** For each observer and member, the incarnation in which the observer saw the member leave. */
    const leftIn = new NodePairTable(world.nodes, 0)
    return {
      changed(observer, subject, from, to) {
        if (to === core.ABSENT || subject >= world.nodes || subject === observer) return
        const incarnation = core.incarnationOf(wordIn(world, observer, subject))
        if (to === core.LEFT) leftIn.set(observer, subject, incarnation)
        // A member that rejoins with a higher incarnation may have any state.
        else if (from === core.LEFT && incarnation <= leftIn.get(observer, subject)) {
          report(
            'S14',
            observer,
            subject,
            `the member had left, but is now ${core.STATE_NAMES[to]} in the same incarnation`,
          )
        }
      },
    }
  },
}

/** For each member state, the states to which the member may change next. */
const NEXT_STATES: readonly (readonly core.Standing[])[] = [
  /* alive */ [core.ALIVE, core.SUSPECT, core.FAULTY, core.LEFT],
  /* suspect */ [core.ALIVE, core.SUSPECT, core.FAULTY, core.LEFT],
  /* faulty */ [core.ALIVE, core.SUSPECT, core.FAULTY, core.LEFT, core.ABSENT],
  /* left */ [core.ALIVE, core.SUSPECT, core.FAULTY, core.LEFT, core.ABSENT],
  /* absent */ [core.ALIVE],
]

export const eventSequenceCheck: Check = {
  name: 'S15',
  says: 'the old state in each member event matches the new state in the previous event for that member',
  frequency: 'change',
  start({ world, report }) {
    const standings = new NodePairTable(
      world.nodes,
      world.startedTogether ? core.ALIVE : core.ABSENT,
    )
    return {
      booted(index) {
        standings.clear(index)
        if (!world.startedTogether || world.time > 0) {
          for (let j = 0; j < world.nodes; j++) standings.set(index, j, core.ABSENT)
        }
        standings.set(index, index, core.ALIVE)
      },
      changed(observer, subject, from, to) {
        if (subject >= world.nodes) return
        const was = standings.get(observer, subject) as core.Standing
        standings.set(observer, subject, to)
        const superseded = subject === observer && to === core.ABSENT
        if (superseded || (was === from && NEXT_STATES[from].includes(to))) return
        const [a, b, c] = [was, from, to].map((state) => core.STATE_NAMES[state])
        report(
          'S15',
          observer,
          subject,
          `the member was ${a}, but the next event reported a change from ${b} to ${c}`,
        )
      },
      end() {
        for (const observer of world.running()) {
          if (world.nodes > 256) return
          for (let subject = 0; subject < world.nodes; subject++) {
            if (standings.get(observer, subject) === world.standing(observer, subject)) continue
            report(
              'S15',
              observer,
              subject,
              'the last event about the member does not match the member table',
            )
          }
        }
      },
    }
  },
}

export const clusterNameCheck: Check = {
  name: 'S22',
  says: 'clusters with different names never exchange members',
  frequency: 'change',
  start: ({ world, report }) => ({
    changed(observer, subject, _from, to) {
      if (to === core.ABSENT || subject >= world.nodes) return
      if (world.clusterOf(observer) !== world.clusterOf(subject)) {
        report(
          'S22',
          observer,
          subject,
          `the node has discovered a member that belongs to another cluster (cluster name: "${world.clusterOf(subject)}")`,
        )
      }
    },
  }),
}
