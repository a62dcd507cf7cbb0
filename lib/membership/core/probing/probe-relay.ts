import type { Endpoint } from '../../../base/endpoint.js'
import type { Membership } from '../membership/membership.js'
import type { EngineOptions } from '../options/protocol-options.js'
import type { Outbox } from '../packets/outbox.js'
import { EVIDENCE, type Evidence } from '../suspicion/evidence.js'
import type { Counters } from '../telemetry/counters.js'
import { TIMER, type Timers } from '../time/timers.js'
import { NO_MEMBER, type MemberIndex } from '../view/member-directory.js'
import type { MemberTable } from '../view/member-table.js'
import { incarnationOf } from '../view/status-word.js'
import type { FailureDetector } from './failure-detector.js'
import type { PacketSender } from './packet-sender.js'
import { RelayedProbePool, type RelayedProbe } from './relayed-probe-pool.js'

/**
 * A relay sends a nack once this fraction of the requester's time budget has passed without an ack.
 */
const NACK_FRACTION = 0.8

/** A ping-req, in which another member asks us to ping `target` on its behalf. */
export interface RelayRequest {
  /** The source address of the request. */
  readonly from: Endpoint
  readonly requester: MemberIndex
  readonly requesterSequence: number
  readonly target: MemberIndex
  readonly budgetMs: number
}

interface ProbeRelayDeps {
  readonly options: EngineOptions
  readonly self: MemberIndex
  readonly table: MemberTable
  readonly membership: Membership
  readonly detector: Pick<FailureDetector, 'evidenceOf' | 'streamBudgetMs'>
  readonly sender: PacketSender
  readonly outbox: Outbox
  readonly counters: Counters
  readonly timers: Timers
}

/**
 * Performs SWIM's indirect pings on behalf of members whose direct ping has timed out:
 *
 *    requester ── ping-req ──► relay ── ping ──► target
 *              ◄──── ack ─────       ◄── ack ───
 *
 * If no ack arrives within 80% of the time budget, the relay sends a nack. If the target later
 * becomes a suspect and still has not responded, the relay confirms the suspicion.
 */
export class ProbeRelay {
  /** Created lazily, when the first ping-req arrives. */
  private probes: RelayedProbePool | undefined
  private readonly deps: ProbeRelayDeps

  constructor(deps: ProbeRelayDeps) {
    this.deps = deps
  }

  /**
   * Pings the target of a ping-req, and remembers where to forward the ack. Requests from unknown
   * senders are dropped.
   */
  relay(now: number, request: RelayRequest, sequence: number): void {
    const { from, requester, requesterSequence, target } = request
    const { options, self, counters, table, sender, detector } = this.deps
    if (target === NO_MEMBER || target === self) {
      counters.droppedTarget++
      return
    }
    const relayed =
      requester === NO_MEMBER ? undefined : (this.probes ??= new RelayedProbePool()).open(now)
    if (relayed === undefined) {
      counters.droppedRelay++
      return
    }
    const budgetMs = Math.min(request.budgetMs, 10 * options.periodMs)
    relayed.sequence = sequence
    relayed.target = target
    relayed.requester = from
    relayed.requesterSequence = requesterSequence
    relayed.observed = EVIDENCE.silent
    relayed.nackAt = now + Math.ceil(budgetMs * NACK_FRACTION)
    // Keep the relayed probe open until our TCP ping has finished. Also allow time for the
    // requester's accusation against the target to arrive, so that we can confirm it.
    relayed.endsAt = Math.max(
      now + budgetMs + options.gossipIntervalMs,
      relayed.nackAt + detector.streamBudgetMs(target),
    )
    relayed.incarnation = incarnationOf(table.word(target))
    this.updateTimer()
    sender.ping(target, sequence)
  }

  /** Forwards an ack to the requester if it matches one of our relayed pings. */
  forwardAck(sequence: number, from: MemberIndex): void {
    this.ackRequester(this.probes?.close(sequence, from))
  }

  /**
   * Sends any nacks that are due, and expires relayed probes. If the target of an expired probe is
   * already suspected, we confirm the suspicion, because the target did not respond to our ping
   * either. Call this only when `TIMER.relayed` has expired.
   */
  tick(now: number): void {
    const probes = this.probes as RelayedProbePool
    const { options, sender, table, outbox, detector, membership } = this.deps
    for (let due = probes.due(now); due !== undefined; due = probes.due(now)) {
      sender.nack(due.requester, due.requesterSequence)
      // The target may have been removed from the table since the probe started.
      const seeks = this.seeksEvidence && table.has(due.target)
      if (seeks) outbox.streamPing(due.target, due.sequence)
    }
    for (let end = probes.ended(now); end !== undefined; end = probes.ended(now)) {
      const { target, incarnation, observed } = end
      const evidence = detector.evidenceOf(observed, target, incarnation)
      if (options.relaysConfirm) membership.confirmUnanswered(now, target, incarnation, evidence)
    }
    this.updateTimer()
  }

  /** Handles the target's ack to our TCP ping by sending an ack to the requester. */
  streamAck(sequence: number): void {
    this.ackRequester(this.probes?.answered(sequence))
  }

  streamFailed(sequence: number, observed: Evidence): void {
    this.probes?.streamFailed(sequence, observed)
  }

  /**
   * True if an unresponsive target should also be pinged over TCP, to find out whether its host is
   * up.
   */
  private get seeksEvidence(): boolean {
    const { streamPing, evidenceMult, unheardMult } = this.deps.options
    return streamPing && (evidenceMult > 0 || unheardMult > 0)
  }

  private ackRequester(relayed: RelayedProbe | undefined): void {
    this.updateTimer()
    if (relayed === undefined) this.deps.counters.staleAnswers++
    else this.deps.sender.ack(relayed.requester, NO_MEMBER, relayed.requesterSequence)
  }

  private updateTimer(): void {
    this.deps.timers[TIMER.relayed] = this.probes?.nextDeadline ?? Infinity
  }
}
