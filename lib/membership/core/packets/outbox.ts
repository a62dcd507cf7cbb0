import type { Endpoint } from '../../../base/endpoint.js'
import type { MemberIndex } from '../view/member-directory.js'
import type { Standing } from '../view/status-word.js'

/**
 * The engine's output interface, which the host program implements. The engine calls these methods
 * synchronously from `receive`, `tick` and its other methods. An implementation must not call back
 * into the engine.
 */
export interface Outbox {
  /**
   * Sends a datagram. The bytes are valid only during the call, so copy them if you send
   * asynchronously.
   */
  send(to: Endpoint, bytes: Uint8Array, length: number): void
  /**
   * Pings a member over TCP. Report the result by passing `sequence` to `SwimNode.streamAck`, or to
   * `SwimNode.streamFailed` if the connection could not be established.
   */
  streamPing(member: MemberIndex, sequence: number): void
  /**
   * Starts an anti-entropy sync with a member. The request is not urgent, and may be ignored while
   * another sync is running.
   */
  sync(member: MemberIndex): void
  /**
   * Called when a member's state changes. If `from` equals `to`, only its incarnation, endpoint or
   * metadata has changed. If `to` is `ABSENT`, the member is being removed and its index is valid
   * only during this call.
   */
  changed(member: MemberIndex, from: Standing, to: Standing): void
  /**
   * Called before a member is accused if its host closed the crash detection connection cleanly
   * (FIN) and then refused a new connection, and the member did not respond to a ping.
   */
  exited?(member: MemberIndex, incarnation: number): void
  /**
   * Called before a member is accused if its host closed the crash detection connection cleanly
   * (FIN) and the member did not respond to a ping, whether or not a new connection was refused.
   */
  disconnected?(member: MemberIndex, incarnation: number): void
  /** Called when an application message arrives. The bytes are valid only during the call. */
  message?(from: MemberIndex, bytes: Uint8Array): void
  /**
   * Called when another process, at endpoint `by`, has taken over this member's id. The engine
   * stops permanently.
   */
  superseded(by: Endpoint): void
}
