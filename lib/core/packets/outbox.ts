import type { Endpoint } from '../../base/endpoint.js'
import type { MemberIndex } from '../view/directory.js'
import type { Standing } from '../view/status-word.js'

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
