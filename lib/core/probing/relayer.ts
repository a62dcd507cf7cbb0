import { TIMER } from '../seam/agenda.js'
import type { Endpoint } from '../../base/endpoint.js'
import type { FailureDetector } from './detector.js'
import { EVIDENCE, type Evidence } from '../suspicion/evidence.js'
import type { SendingParts } from './packet-sender.js'
import type { MemberTable } from '../view/member-table.js'
import { incarnationOf, isLive } from '../view/incarnation-word.js'
import { type MemberIndex, NO_MEMBER } from '../view/member-ids.js'

/** A relay sends its nack after this part of the budget given by the asker. */
const NACK_FRACTION = 0.8

/** A ping-req: another member asks us to ping `target` for it. */
export interface RelayRequest {
  /** The address that the request came from, and the member that sent it. */
  readonly from: Endpoint
  readonly asker: MemberIndex
  readonly askerSequence: number
  readonly target: MemberIndex
  readonly budgetMs: number
}

interface RelayerParts extends SendingParts {
  readonly detector: Pick<FailureDetector, 'evidenceOf'>
}

/**
 * Pings members for others that got no answer themselves:
 *
 *     asker ── ping-req ──► us ── ping ──► target
 *           ◄──── ack ─────    ◄── ack ───             or, at 80 % of the budget, a nack
 *           ◄─ confirmation ──                         if it is then accused, and still silent
 */
export class ProbeRelay {
  /** Created with the first ping-req. */
  private probes: RelayedProbePool | undefined
  private readonly parts: RelayerParts

  constructor(parts: RelayerParts) {
    this.parts = parts
  }

  /** Pings the target with this sequence number, and remembers whom to answer. Only for members. */
  relay(now: number, request: RelayRequest, sequence: number): void {
    const { from, asker, askerSequence, target } = request
    const { options, self, counters, table, sender } = this.parts
    if (target === NO_MEMBER || target === self) {
      counters.droppedTarget++
      return
    }
    const relayed =
      asker === NO_MEMBER ? undefined : (this.probes ??= new RelayedProbePool()).open(now)
    if (relayed === undefined) {
      counters.droppedRelay++
      return
    }
    const budgetMs = Math.min(request.budgetMs, 10 * options.periodMs)
    relayed.sequence = sequence
    relayed.target = target
    relayed.asker = from
    relayed.askerSequence = askerSequence
    relayed.observed = EVIDENCE.silent
    relayed.nackAt = now + Math.ceil(budgetMs * NACK_FRACTION)
    // Late enough for the asker's accusation to arrive, and for our stream ping to end.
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
    const { options, sender, table, outbox, detector, membership } = this.parts
    for (let due = probes.due(now); due !== undefined; due = probes.due(now)) {
      sender.nack(due.asker, due.askerSequence)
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

  /** The target has answered our stream ping: sends the asker an ack. */
  streamAck(sequence: number): void {
    this.ackRequester(this.probes?.answered(sequence))
  }

  streamFailed(sequence: number, seen: Evidence): void {
    this.probes?.streamFailed(sequence, seen)
  }

  /** Whether to ping a silent target over a stream too, to learn whether its host is alive. */
  private get seeksEvidence(): boolean {
    const { streamPing, evidenceMult, unheardMult } = this.parts.options
    return streamPing && (evidenceMult > 0 || unheardMult > 0)
  }

  private ackRequester(relayed: RelayedProbe | undefined): void {
    this.updateTimer()
    if (relayed === undefined) this.parts.counters.staleAnswers++
    else this.parts.sender.ack(relayed.asker, NO_MEMBER, relayed.askerSequence)
  }

  private updateTimer(): void {
    this.parts.agenda[TIMER.relayed] = this.probes?.nextDeadline ?? Infinity
  }
}

/**
 * The members that `self` keeps a stream open to, which ends at once when their process is killed: the
 * next `count` live members on the circle of id hashes. So, where all have the same view, each member
 * is watched by the same number of others.
 */
export function watchedBy(table: MemberTable, self: MemberIndex, count: number): MemberIndex[] {
  const nearest: MemberIndex[] = []
  const own = table.hash(self)
  const distance = (member: MemberIndex): number => (table.hash(member) - own) >>> 0
  for (let member = 0; member < table.bound; member++) {
    if (member === self || !table.has(member) || !isLive(table.word(member))) continue
    let place = nearest.length
    while (place > 0 && distance(nearest[place - 1]) > distance(member)) place--
    nearest.splice(place, 0, member)
    if (nearest.length > count) nearest.pop()
  }
  return nearest
}

/** Maximum number of probes relayed at one time; further ping-reqs are dropped, and counted. */
const MAX_RELAYED_PROBES = 128

/** A probe that we do for another member. */
interface RelayedProbe {
  /** The sequence number of our ping; 0: this entry is free. */
  sequence: number
  target: MemberIndex
  /** The target's incarnation when we were asked. */
  incarnation: number
  asker: Endpoint
  askerSequence: number
  /** Time at which a nack is due; Infinity once it has gone. */
  nackAt: number
  /** Evidence from our stream ping to the target. */
  observed: Evidence
  /**
   * Time at which the probe ends without an answer: late enough for the asker's accusation to have
   * arrived.
   */
  endsAt: number
}

/** The probes that this node relays: a small pool, searched in order, as it is nearly always empty. */
export class RelayedProbePool {
  private readonly pool: RelayedProbe[] = []
  private active = 0

  /** An entry for a new probe; undefined if there are too many already. */
  open(now: number): RelayedProbe | undefined {
    let entry = this.pool.find((relayed) => relayed.sequence === 0)
    if (entry === undefined) {
      if (this.pool.length === MAX_RELAYED_PROBES) return undefined
      entry = {
        sequence: 0,
        target: NO_MEMBER,
        incarnation: 0,
        asker: '' as Endpoint,
        askerSequence: 0,
        observed: EVIDENCE.silent,
        nackAt: now,
        endsAt: now,
      }
      this.pool.push(entry)
    }
    this.active++
    return entry
  }

  /** The probe that this ack answers, if any; it is closed. */
  close(sequence: number, target: MemberIndex): RelayedProbe | undefined {
    if (this.active === 0) return undefined
    return this.release((entry) => entry.sequence === sequence && entry.target === target)
  }

  /** The probe whose target has answered this ping over a stream; it is closed. */
  answered(sequence: number): RelayedProbe | undefined {
    return this.release((entry) => entry.sequence === sequence)
  }

  /** The stream for this ping could not be opened. */
  streamFailed(sequence: number, seen: Evidence): void {
    const entry = this.pool.find((relayed) => relayed.sequence === sequence)
    if (entry !== undefined) entry.observed = seen
  }

  /** The next probe whose nack is due; its nack is then taken as sent. */
  due(now: number): RelayedProbe | undefined {
    const entry = this.pool.find(({ sequence, nackAt }) => sequence !== 0 && nackAt <= now)
    if (entry !== undefined) entry.nackAt = Infinity
    return entry
  }

  /** The next probe that has ended without an ack; it is closed. */
  ended(now: number): RelayedProbe | undefined {
    return this.release(({ sequence, endsAt }) => sequence !== 0 && endsAt <= now)
  }

  get nextDeadline(): number {
    let next = Infinity
    if (this.active === 0) return next
    for (const entry of this.pool) {
      if (entry.sequence !== 0) next = Math.min(next, entry.nackAt, entry.endsAt)
    }
    return next
  }

  /** Closes the first probe that is meant, if any. */
  private release(matches: (entry: RelayedProbe) => boolean): RelayedProbe | undefined {
    const entry = this.pool.find(matches)
    if (entry === undefined) return undefined
    entry.sequence = 0
    this.active--
    return entry
  }
}
