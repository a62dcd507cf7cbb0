import type { Endpoint, Evidence, SwimNode } from '../core/index.js'
import type { StreamMessage } from './messages.js'

/** Default time to wait for the peer's next message. */
export const MESSAGE_TIMEOUT_MS = 5_000
/**
 * The time to wait for a process that has opened a connection, and may not be a member yet. No
 * heartbeat thread responds for such a process, so it gets the default of the `hangMs` option.
 */
export const INITIATOR_TIMEOUT_MS = 60_000

/** The local end of a TCP connection, as seen by a `Conversation`. */
export interface Connection {
  send(message: StreamMessage): void
  /** Closes the connection after all queued messages have been sent. */
  close(): void
  /** True if the peer closed the connection cleanly (FIN) instead of resetting it. */
  readonly isFinished?: boolean
  /** Call before the first message, so that the messages after its response have forward secrecy. */
  offerTls?(): void
  /** Call before the first response, unless that response ends the conversation. */
  acceptTls?(): void
}

/**
 * One side of a message exchange between two members over a TCP connection. A conversation does no
 * I/O itself. The caller supplies the time and the messages, so the same code runs on real sockets
 * and in the simulator.
 *
 *    initiator                                  responder
 *    begin: sends a request     ──────────►     receive: responds
 *    receive: sends another     ◄──────────
 *    request, or closes
 */
export interface Conversation {
  /** How long to wait for the next message. */
  readonly receiveTimeoutMs: number
  /**
   * Handles the next message. `message` is undefined if the wait timed out, the message was
   * malformed, or the connection was closed. In those cases the conversation is over.
   */
  receive(now: number, message: StreamMessage | undefined, connection: Connection): void
}

/** The side of a conversation that opens the connection. */
export interface Initiator extends Conversation {
  /**
   * True if this conversation is a ping. The failure detector uses the outcome of a ping as
   * evidence about the target.
   */
  readonly isPing?: boolean
  /** How long to wait for the connection to be established. */
  readonly connectTimeoutMs: number
  /** Called once the connection is established. */
  begin(now: number, connection: Connection): void
  /**
   * Called if the connection could not be established. `evidence` indicates whether the peer's host
   * refused the connection or did not respond. `evidence` is undefined if the failure reveals
   * nothing about the peer.
   */
  failed(now: number, evidence: Evidence | undefined): void
}

/** Opens outgoing connections and runs conversations on them. */
export interface Dialer {
  /**
   * Connects to `to` and runs the conversation. `member` is the id of the member expected at that
   * address, if known.
   */
  dial(to: Endpoint, initiator: Initiator, member?: string): void
}

/**
 * Returns true if `target` is this member's id. Requests name their target because a different
 * process may have taken over the target's address.
 */
export function isAddressedToUs({ table, self }: SwimNode, target: Uint8Array): boolean {
  return table.find(target, 0, target.length) === self
}

export const NO_BYTES: Uint8Array = new Uint8Array(0)
