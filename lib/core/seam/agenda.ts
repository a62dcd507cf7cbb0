import type { Endpoint } from '../../base/endpoint.js'
import type { MemberIndex } from '../view/member-ids.js'
import type { Standing } from '../view/incarnation-word.js'

/** The deadlines of a node, by their index in the agenda. */
export const TIMER = {
  /** The pending stage of the probe ends; Infinity while there is none. */
  probeStage: 0,
  /** The next probe starts. */
  nextProbe: 1,
  /** A nack is due, or a relayed probe ends. */
  relayed: 2,
  /** A suspicion ends. */
  suspicion: 3,
  /** A round of gossip. */
  gossip: 4,
  /** A faulty member is tried again. */
  reconnect: 5,
  /** Tombstones are looked through. */
  forget: 6,
  /** The deadline that the last input returned: how late a tick comes is measured against it. */
  expectedTick: 7,
  /** Time before which no member is declared faulty; −Infinity: there is no such limit. */
  verdicts: 8,
  /** Time at which another process took our id, and this node stopped; Infinity: none has. */
  superseded: 9,
  /** A suspect is told once more that it is accused, shortly before its suspicion ends. */
  lastCall: 10,
  /** A process that is said to have our id is asked, or has not answered; Infinity: there is none. */
  rival: 11,
} as const

/**
 * The deadlines of a node, absolute, in milliseconds, indexed by `DUE`; Infinity: none. They are in one
 * small array, because all are read after each input, and because V8 boxes a field that holds a double:
 * each write would allocate.
 */
export type Timers = Float64Array

export function createTimers(): Timers {
  const agenda = new Float64Array(Object.keys(TIMER).length).fill(Infinity)
  agenda[TIMER.verdicts] = -Infinity
  return agenda
}

/** Returns when a running node has something to do next. */
export function nextDeadline(agenda: Timers, now: number): number {
  // A probe outlasts its period if our health got worse meanwhile: then the next one waits for it.
  const probeAt =
    agenda[TIMER.probeStage] === Infinity ? agenda[TIMER.nextProbe] : agenda[TIMER.probeStage]
  const verdictAt = Math.max(agenda[TIMER.suspicion], agenda[TIMER.verdicts])
  // It may have been due before: a confirmation can end a suspicion at any time.
  const callAt = Math.max(agenda[TIMER.lastCall], now)
  const probing = Math.min(probeAt, agenda[TIMER.relayed], verdictAt, callAt)
  const spreading = Math.min(agenda[TIMER.gossip], agenda[TIMER.reconnect], agenda[TIMER.forget])
  return Math.min(probing, spreading, agenda[TIMER.rival])
}

/**
 * Requests of the engine to the program that runs it. The engine calls these methods synchronously,
 * during a call of `receive`, `tick` or a command. An implementation must not call back into the
 * engine.
 */
export interface Outbox {
  /** Send a datagram. The bytes are valid only during the call: copy what is needed later. */
  send(to: Endpoint, bytes: Uint8Array, length: number): void
  /**
   * Ping a member over a stream too. Report its answer to `SwimNode.streamAck`, or a stream that could
   * not be opened to `SwimNode.streamFailed`, with this sequence.
   */
  streamPing(member: MemberIndex, sequence: number): void
  /** Open a sync with a member, when convenient. Never urgent: it may be ignored while another runs. */
  sync(member: MemberIndex): void
  /**
   * A member's state changed, or (equal states) its incarnation, endpoint or metadata. When `to` is
   * ABSENT the member is about to be forgotten: its index is valid only during this call.
   */
  changed(member: MemberIndex, from: Standing, to: Standing): void
  /** A message for the users of the cluster has arrived. The bytes are valid only during the call. */
  message?(from: MemberIndex, bytes: Uint8Array): void
  /**
   * Report that another process, at endpoint `by`, has taken this node's id. The engine has stopped for
   * good.
   */
  superseded(by: Endpoint): void
}
