import type { Endpoint } from '../../base/endpoint.js'
import type { Membership } from '../membership/membership.js'
import type { ProtocolOptions } from '../options/protocol-options.js'
import type { Outbox } from '../packets/outbox.js'
import { EVIDENCE, type Evidence } from '../suspicion/evidence.js'
import type { Counters } from '../telemetry/counters.js'
import { TIMER, type Timers } from '../time/timers.js'
import { NO_MEMBER, type MemberIndex } from '../view/directory.js'
import type { MemberTable } from '../view/member-table.js'
import { incarnationOf } from '../view/status-word.js'
import type { FailureDetector } from './failure-detector.js'
import type { PacketSender } from './packet-sender.js'
import { RelayedProbePool, type RelayedProbe } from './relayed-probe-pool.js'

/** A relay sends its nack after this part of the budget given by the requester. */
const NACK_FRACTION = 0.8

/** A ping-req: another member asks us to ping `target` for it. */
export interface RelayRequest {
  /** The address that the request came from, and the member that sent it. */
  readonly from: Endpoint
  readonly requester: MemberIndex
  readonly requesterSequence: number
  readonly target: MemberIndex
  readonly budgetMs: number
}

interface ProbeRelayDeps {
  readonly options: ProtocolOptions
  readonly self: MemberIndex
  readonly table: MemberTable
  readonly membership: Membership
  readonly detector: Pick<FailureDetector, 'evidenceOf'>
  readonly sender: PacketSender
  readonly outbox: Outbox
  readonly counters: Counters
  readonly timers: Timers
}

/**
 * Pings members for others that got no answer themselves:
 *
 *     requester ── ping-req ──► us ── ping ──► target
 *           ◄──── ack ─────    ◄── ack ───             or, at 80 % of the budget, a nack
 *           ◄─ confirmation ──                         if it is then accused, and still silent
 */
export class ProbeRelay {
  /** Created with the first ping-req. */
  private probes: RelayedProbePool | undefined
  private readonly deps: ProbeRelayDeps

  constructor(deps: ProbeRelayDeps) {
    this.deps = deps
  }

  /** Pings the target with this sequence number, and remembers whom to answer. Only for members. */
  relay(now: number, request: RelayRequest, sequence: number): void {
    const { from, requester, requesterSequence, target } = request
    const { options, self, counters, table, sender } = this.deps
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
    // Late enough for the requester's accusation to arrive, and for our stream ping to end.
    relayed.endsAt = Math.max(
      now + budgetMs + options.gossipIntervalMs,
      relayed.nackAt + options.relayBudgetMs,
    )
    relayed.incarnation = incarnationOf(table.word(target))
    this.updateTimer()
    sender.ping(target, sequence)
  }

  /** An ack that is not for our own probe may be the answer to one that we relayed. */
  forwardAck(sequence: number, from: MemberIndex): void {
    this.ackRequester(this.probes?.close(sequence, from))
  }

  /**
   * Sends the nacks that are due. When a relayed probe ends without an answer and its target is
   * suspected by then, confirms that suspicion, since our own ping went unanswered too. To be called
   * only when something is due.
   */
  tick(now: number): void {
    const probes = this.probes as RelayedProbePool
    const { options, sender, table, outbox, detector, membership } = this.deps
    for (let due = probes.due(now); due !== undefined; due = probes.due(now)) {
      sender.nack(due.requester, due.requesterSequence)
      // It may have been forgotten meanwhile.
      const seeks = this.seeksEvidence && table.has(due.target)
      if (seeks) outbox.streamPing(due.target, due.sequence)
    }
    for (let end = probes.ended(now); end !== undefined; end = probes.ended(now)) {
      const { target, incarnation, observed: seen } = end
      const evidence = detector.evidenceOf(seen, target, incarnation)
      if (options.relaysConfirm) membership.confirmUnanswered(now, target, incarnation, evidence)
    }
    this.updateTimer()
  }

  /** The target has answered our stream ping: sends the requester an ack. */
  streamAck(sequence: number): void {
    this.ackRequester(this.probes?.answered(sequence))
  }

  streamFailed(sequence: number, seen: Evidence): void {
    this.probes?.streamFailed(sequence, seen)
  }

  /** Whether to ping a silent target over a stream too, to learn whether its host is alive. */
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
