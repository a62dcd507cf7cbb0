import type { Endpoint, Evidence, SwimNode } from '../core/index.js'
import type { StreamMessage } from './messages.js'

/** Usual time-out for the other side's next message. */
export const MESSAGE_TIMEOUT_MS = 5_000

/** Stream as a conversation uses it, at our end. */
export interface Connection {
  send(message: StreamMessage): void
  /** Ends the stream once everything sent so far has gone out. */
  close(): void
  /** Whether the other side's system has ended the stream in order: see `Stream.isFinished`. */
  readonly isFinished?: boolean
}

/**
 * Side of an exchange of messages between two members over a stream. Pure: the driver of the stream
 * (a socket in production, a virtual one in the simulator) passes in time and messages.
 *
 *     opener                                     answerer
 *     begin: says something      ──────────►     receive: answers
 *     receive: says more, or     ◄──────────
 *     closes the line
 */
export interface Conversation {
  /** Time-out for the next message. */
  readonly receiveTimeoutMs: number
  /**
   * A message has arrived. Undefined: none came within `waitMs`, it was unreadable, or the stream has
   * ended; the conversation is then over.
   */
  receive(now: number, message: StreamMessage | undefined, connection: Connection): void
}

/** The side that opens the stream. */
export interface Initiator extends Conversation {
  /** Whether this is a ping: the engine uses its outcome as evidence about the target. */
  readonly isPing?: boolean
  /** Time-out for the stream to open. */
  readonly connectTimeoutMs: number
  /** The stream is open. */
  begin(now: number, connection: Connection): void
  /**
   * The stream could not be opened; `evidence` is what the failure tells about the other host, if
   * anything.
   */
  failed(now: number, evidence: Evidence | undefined): void
}

/** Opens streams, and drives the conversations over them. */
export interface Dialer {
  /** `member`: who is expected there, if that is known. */
  dial(to: Endpoint, initiator: Initiator, member?: string): void
}

/**
 * Whether a stream is meant for this member. It names its target, because another process may have
 * taken over the address.
 */
export function isAddressedToUs({ table, self }: SwimNode, target: Uint8Array): boolean {
  return table.find(target, 0, target.length) === self
}

export const NO_BYTES = new Uint8Array(0)
