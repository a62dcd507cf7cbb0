import { utf8Bytes } from '../../base/utf8.js'
import {
  ALIVE,
  EVIDENCE,
  FAULTY,
  incarnationOf,
  NO_MEMBER,
  stateOf,
  type SwimNode,
} from '../core/index.js'
import { MESSAGE_TIMEOUT_MS, type Dialer } from './conversation.js'

/** The number of protocol periods for which a clean close is followed up. */
const MAX_PERIODS = 60
/** A member that is still alive this many periods after a clean close has not exited. */
const SURVIVED_PERIODS = 2

/** Receives the evidence that the process of a member has exited. */
export interface ExitObserver {
  /** Called when the member's host closes the crash detection connection cleanly (FIN). */
  closed(id: string): void
  /** Called when the member is silent after a clean close. See `Outbox.disconnected`. */
  disconnected(id: string, incarnation: number): void
  /** Called when the member's host refuses a connection after a clean close. See `Outbox.exited`. */
  exited(id: string, incarnation: number): void
  /** Returns whether the member's current process is already known to have ended. */
  hasEnded(id: string): boolean
}

/**
 * Confirms the exit of a member that has been declared faulty, which the failure detector no longer
 * probes. A process that runs out of memory, for example, hangs for a while before it exits.
 */
export class ExitVerifier {
  private readonly node: SwimNode
  private readonly dialer: Dialer
  private readonly periodMs: number
  private readonly observer: ExitObserver
  /** When the connection to each member was closed cleanly, by member id. */
  private readonly closedAt = new Map<string, number>()

  constructor(node: SwimNode, dialer: Dialer, periodMs: number, observer: ExitObserver) {
    this.node = node
    this.dialer = dialer
    this.periodMs = periodMs
    this.observer = observer
  }

  /** Handles the clean close of the crash detection connection to a member. */
  closed(now: number, id: string): void {
    this.observer.closed(id)
    this.closedAt.set(id, now)
    this.verify(id, 0)
  }

  /** Discards the evidence about a member, because the member has a new process. */
  forget(id: string): void {
    this.closedAt.delete(id)
  }

  /** Repeats the checks that have had no result. Call this method once per protocol period. */
  retry(now: number): void {
    for (const [id, closedAt] of this.closedAt) this.verify(id, (now - closedAt) / this.periodMs)
  }

  private verify(id: string, periods: number): void {
    const { node, observer } = this
    const member = node.table.findId(id)
    if (member === NO_MEMBER || observer.hasEnded(id)) return this.forget(id)
    const word = node.table.word(member)
    if (periods > (stateOf(word) === ALIVE ? SURVIVED_PERIODS : MAX_PERIODS)) return this.forget(id)
    if (stateOf(word) !== FAULTY) return
    const incarnation = incarnationOf(word)
    observer.disconnected(id, incarnation)
    this.dialer.dial(node.table.endpoint(member), {
      connectTimeoutMs: MESSAGE_TIMEOUT_MS,
      receiveTimeoutMs: MESSAGE_TIMEOUT_MS,
      begin: (_now, connection) => connection.send({ watch: { target: utf8Bytes(id) } }),
      receive: (_now, message, connection) => {
        // Only the member itself responds, so a response proves that its process is running.
        if (message !== undefined) this.forget(id)
        connection.close()
      },
      failed: (_now, evidence) => {
        if (evidence === EVIDENCE.refused) observer.exited(id, incarnation)
      },
    })
  }
}
