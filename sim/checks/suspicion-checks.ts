import * as core from '../../lib/membership/core/index.js'
import type { Check, CheckedWorld } from './check.js'
import { NodePairTable } from './node-pair-table.js'
import { textAt, type DatagramDecoder } from './datagram-decoder.js'

// Safety checks of how suspicions start, expire and are refuted.

export const refutationCheck: Check = {
  name: 'S5',
  says: 'a member increments its incarnation number as soon as it learns that it is suspected or declared faulty, and never does so without cause',
  frequency: 'packet',
  start({ world, report, decoder }) {
    let accusedIn = -1
    let before = -1
    const own = (index: number): number => {
      const { table, self } = world.engine(index)
      return table.word(self) >>> 0
    }
    return {
      changed(observer, subject, _from, to) {
        if (observer === subject && (to === core.SUSPECT || to === core.FAULTY)) {
          report('S5', observer, subject, `the member considers itself ${core.STATE_NAMES[to]}`)
        }
      },
      arriving(datagram) {
        const { target, bytes } = datagram
        before = own(target)
        accusedIn = -1
        const named = decoder.read(datagram) && decoder.packet.updateCount > 0
        const heard = named && isAccepted(world, target, decoder, bytes)
        const update = heard ? decoder.updateOf(world.id(target), bytes) : undefined
        if (update === undefined) return
        const state = core.stateOf(update.word)
        const ahead = core.incarnationOf(update.word) - core.incarnationOf(before)
        const believed = ahead < 86_400 && core.stateOf(before) !== core.LEFT
        if (state !== core.ALIVE && ahead >= 0 && believed && world.engine(target).started) {
          accusedIn = core.incarnationOf(update.word)
        }
      },
      arrived(datagram) {
        const { target } = datagram
        decoder.read(datagram)
        const after = own(target)
        const incarnation = core.incarnationOf(after)
        if (accusedIn >= 0 && incarnation <= accusedIn && core.stateOf(after) !== core.LEFT) {
          report(
            'S5',
            target,
            target,
            `the member was suspected or declared faulty in incarnation ${accusedIn}, but stayed in incarnation ${incarnation} instead of refuting the accusation`,
          )
        }
        const raised = incarnation > core.incarnationOf(before)
        if (raised && (!decoder.ok || decoder.packet.updateCount === 0)) {
          report(
            'S5',
            target,
            target,
            `the member increased its incarnation number to ${incarnation} in response to a datagram that contained no updates`,
          )
        }
      },
    }
  },
}

/**
 * A suspicion timeout may be shortened only after this many members have sent the suspect a TCP
 * ping and received no response.
 */
const MIN_UNANSWERED_MEMBERS = 3

/**
 * Returns true if the target's engine would accept the decoded packet. The packet must come from
 * the same cluster, and a ping must be addressed to the target's id.
 */
function isAccepted(
  world: CheckedWorld,
  target: number,
  decoder: DatagramDecoder,
  bytes: Uint8Array,
): boolean {
  const { kind, label, targetOffset, targetLength } = decoder.packet
  if (label !== core.labelOf(world.clusterOf(target))) return false
  const id = world.id(target)
  return kind !== core.PACKET.ping || textAt(bytes, targetOffset, targetLength) === id
}

export const suspicionTimeoutCheck: Check = {
  name: 'S6',
  says: 'a running member is declared faulty only after the minimum suspicion timeout',
  frequency: 'change',
  start({ world, report }) {
    const verdicts = new Int32Array(world.nodes)
    // Evidence such as a refused connection may end a suspicion early, but only if the suspected
    // process has exited. A suspicion can begin just after a restart and still concern the previous
    // process, so incarnations are compared too.
    const isRunning = (observer: number, subject: core.MemberIndex): boolean => {
      const incarnation = core.incarnationOf(world.engine(observer).table.word(subject))
      const isSameProcess = world.truth.boot[subject] === boots.get(observer, subject)
      return isSameProcess && world.truth.runsIn(subject, incarnation)
    }
    const since = new NodePairTable(world.nodes, -1)
    const minTimeoutMs = new NodePairTable(world.nodes, 0)
    /**
     * For each suspicion, the suspect's boot count when the suspicion began. This count identifies
     * the process instance under suspicion.
     */
    const boots = new NodePairTable(world.nodes, 0)
    const unheard = new UnansweredPingTracker(world)
    /**
     * For each suspicion, the number of live members when the suspicion began. The cluster size
     * determines how many unanswered pings are needed as evidence.
     */
    const live = new NodePairTable(world.nodes, 0)
    /**
     * The members that any node has declared faulty, each identified by index and incarnation (see
     * `keyOf`).
     */
    const declaredFaulty = new Set<string>()
    /**
     * The time until which each node's firewall refuses connections. A paused process behind such a
     * firewall appears to have exited, which shortens the suspicion even if the firewall disappears
     * before the verdict (see docs/internals/protocol.md). The evidence stands until that pause ends.
     */
    const refusedUntilMs = new Float64Array(world.nodes).fill(-Infinity)
    /**
     * A firewall that rejects packets on a link also makes a live process look dead. These
     * variables hold the number of such firewalls and the last time at which one was added or
     * removed.
     */
    let [rejects, rejectedMs] = [0, -Infinity]
    return {
      unheard: (source, target) => {
        // Ignore a failed connection attempt if the connecting process has already exited, because
        // the failure says nothing about the target.
        if (world.up(source)) unheard.record(source, target)
      },
      fault(name, nodes, begins) {
        if (name === 'reject') {
          rejects += begins ? 1 : -1
          rejectedMs = world.now
        }
        if (name !== 'refuse') return
        for (const node of nodes) {
          const resumesAtMs = world.truth.stalledUntil[node] / 1_000
          refusedUntilMs[node] = begins ? Infinity : Math.max(world.now, resumesAtMs)
        }
      },
      booted(index) {
        verdicts[index] = 0
        since.clear(index)
      },
      changed(observer, subject, from, to) {
        const node = world.engine(observer)
        const own = node.counters.verdicts > verdicts[observer]
        verdicts[observer] = node.counters.verdicts
        if (to === core.SUSPECT && from !== core.SUSPECT) {
          since.set(observer, subject, world.clockOf(observer))
          const span = core.suspicionSpan(world.protocolOf(observer), node.liveCount)
          minTimeoutMs.set(observer, subject, Math.floor(span.minMs))
          boots.set(observer, subject, world.truth.boot[subject])
          live.set(observer, subject, node.liveCount)
        }
        if (to !== core.FAULTY) return
        const key = keyOf(world, observer, subject)
        const isKnown = declaredFaulty.has(key)
        declaredFaulty.add(key)
        if (!own) return
        const heldMs = world.clockOf(observer) - since.get(observer, subject)
        const options = world.protocolOf(observer)
        const { unheardMult, periodMs, probeTimeoutMs, relayBudgetMs, gossipIntervalMs } = options
        const askingMs = probeTimeoutMs + relayBudgetMs + 3 * gossipIntervalMs
        const least = Math.min(
          minTimeoutMs.get(observer, subject),
          // If another node has already declared the subject faulty, the observer may do so too
          // after waiting just long enough to verify the report.
          isKnown ? askingMs : Infinity,
          unheard.hasEnoughEvidence(observer, subject, live.get(observer, subject))
            ? unheardMult * periodMs
            : Infinity,
        )
        // The probe that met the firewall began before the suspicion.
        const probedMs = world.now - heldMs - askingMs
        const isRejected = rejects > 0 || probedMs <= Math.max(rejectedMs, refusedUntilMs[subject])
        if (from !== core.SUSPECT)
          report(
            'S6',
            observer,
            subject,
            'the member was declared faulty without being suspected first',
          )
        else if (isRejected) return
        else if (heldMs < least && isRunning(observer, subject)) {
          report(
            'S6',
            observer,
            subject,
            `the member was declared faulty after ${heldMs} ms of suspicion, but the minimum is ${least} ms`,
          )
        }
      },
    }
  },
}

/**
 * Records, for each member and incarnation, which nodes sent a TCP ping to that member and got no
 * response from its host.
 */
class UnansweredPingTracker {
  private readonly world: CheckedWorld
  private readonly sources = new Map<string, Set<number>>()

  constructor(world: CheckedWorld) {
    this.world = world
  }

  record(source: number, subject: number): void {
    const key = keyOf(this.world, source, subject)
    this.sources.getOrInsertComputed(key, () => new Set()).add(source)
  }

  /**
   * Returns true if there is enough evidence to end a suspicion early. The evidence is the number
   * of members that got no response from the subject's host.
   */
  hasEnoughEvidence(observer: number, subject: number, live: number): boolean {
    const needed = Math.min(MIN_UNANSWERED_MEMBERS, Math.max(1, live - 1))
    return (this.sources.get(keyOf(this.world, observer, subject))?.size ?? 0) >= needed
  }
}

/**
 * Returns a key made of the subject's index and the incarnation that `node` knows for the subject.
 */
function keyOf(world: CheckedWorld, node: number, subject: number): string {
  const word = world.engine(node).table.word(subject as core.MemberIndex)
  return `${subject}/${core.incarnationOf(word)}`
}

/**
 * How long a suspicion may remain open after its deadline. The margin is needed because an
 * overloaded node runs its timers late.
 */
const MAX_LATENESS_MS = 2_000

export const suspicionDeadlineCheck: Check = {
  name: 'S7',
  says: 'a suspicion expires at its deadline, the deadline is never postponed, and each accuser is counted only once',
  frequency: 'second',
  start({ world, report }) {
    /**
     * For each observer and suspect, the start time of the suspicion and its deadline at the
     * previous check.
     */
    const started = new NodePairTable(world.nodes, -1)
    const ends = new NodePairTable(world.nodes, -1)
    /** For each observer, how far the engine's clock lags behind the process's clock. */
    const behindMs = new Float64Array(world.nodes)
    /**
     * For each observer, the last time at which it was still joining. An engine runs no timers
     * until it has joined.
     */
    const joiningAt = new Float64Array(world.nodes)
    const checkSuspicion = (observer: number, subject: core.MemberIndex): void => {
      const suspicion = world.engine(observer).inside.suspicions.of(subject)
      if (suspicion === undefined)
        return report(
          'S7',
          observer,
          subject,
          'the member is suspected, but no suspicion timer is running',
        )
      const { startedAt, deadline } = suspicion
      const end = ends.get(observer, subject)
      if (started.get(observer, subject) === startedAt && deadline > end) {
        report(
          'S7',
          observer,
          subject,
          `the suspicion deadline was postponed from ${end} to ${deadline} ms`,
        )
      }
      const dueAt = Math.max(deadline + behindMs[observer], joiningAt[observer])
      // A member that has left declares no other member faulty.
      const isLate =
        world.truth.leaving[observer] === 0 && world.clockOf(observer) - dueAt > MAX_LATENESS_MS
      if (isLate && world.truth.stalledUntil[observer] < world.time - 1_000 * MAX_LATENESS_MS) {
        report(
          'S7',
          observer,
          subject,
          `the suspicion should have expired at ${deadline} ms, but it is still open`,
        )
      }
      started.set(observer, subject, startedAt)
      ends.set(observer, subject, deadline)
      const { known, accusers } = suspicion
      const { confirmations } = world.protocolOf(observer)
      // The list of accusers also includes up to `MIN_UNANSWERED_MEMBERS` members that report an
      // unanswered TCP ping.
      const most = Math.max(confirmations + 1, MIN_UNANSWERED_MEMBERS)
      if (!areDistinct(accusers, known) || known > most) {
        const named = accusers.subarray(0, known).join(', ')
        report(
          'S7',
          observer,
          subject,
          `the list of accusers is too long or contains duplicates: ${named}`,
        )
      }
    }
    /** The nodes that may have an open suspicion. */
    const suspectingNodes = new Set<number>()
    return {
      ended(index) {
        started.clear(index)
        suspectingNodes.delete(index)
      },
      changed(observer, subject, _from, to) {
        if (subject >= world.nodes || subject === observer) return
        const { suspicions } = world.engine(observer).inside
        if (to === core.SUSPECT) {
          suspectingNodes.add(observer)
          // Every change to the suspect state starts a new suspicion, even if the previous one
          // started in the same millisecond.
          started.set(observer, subject, -1)
          const startedAt = suspicions.of(subject)?.startedAt ?? 0
          behindMs[observer] = world.clockOf(observer) - startedAt
          checkSuspicion(observer, subject)
        } else {
          started.set(observer, subject, -1)
          if (to !== core.ABSENT && suspicions.of(subject) !== undefined) {
            report(
              'S7',
              observer,
              subject,
              'the suspicion timer is still running although the member is no longer suspected',
            )
          }
        }
      },
      second() {
        for (const observer of suspectingNodes) {
          const { inside, started: hasJoined } = world.engine(observer)
          const { suspicions } = inside
          if (!hasJoined) joiningAt[observer] = world.clockOf(observer)
          if (suspicions.size === 0) suspectingNodes.delete(observer)
          for (let i = 0; i < suspicions.size; i++) {
            if (suspicions.memberAt(i) < world.nodes)
              checkSuspicion(observer, suspicions.memberAt(i))
          }
        }
      },
    }
  },
}

function areDistinct(accusers: Int32Array, known: number): boolean {
  for (let i = 1; i < known; i++) if (accusers.indexOf(accusers[i]) < i) return false
  return true
}
