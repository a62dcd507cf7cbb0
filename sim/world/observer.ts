import type { Packet } from '../network/packet.js'
import type { Standing, MemberIndex } from '../../lib/membership/core/index.js'
import type { Fault } from '../plans/plan.js'

/**
 * A datagram in flight. The object is reused, so an observer must copy any data that it wants to
 * keep.
 */
export interface Datagram {
  readonly source: number
  readonly target: number
  readonly length: number
  readonly bytes: Uint8Array
  /**
   * An id that is unique among the datagrams in flight. It is -1 for datagrams that an engine sends
   * or receives in `simulate()`.
   */
  readonly place: number
}

/**
 * Hooks that the simulation calls as events occur, for use in checks, measurements and exports. A
 * hook must not modify the simulation.
 */
export interface Observer {
  /**
   * Called after node `observer` has changed the state of member `subject` in its table. If `from`
   * equals `to`, the member's incarnation, endpoint or metadata has changed instead.
   */
  changed?(observer: number, subject: MemberIndex, from: Standing, to: Standing): void
  /** Called when a process has started. It may not have joined a cluster yet. */
  booted?(index: number): void
  /** Called when a process has exited. Its engine is no longer accessible. */
  ended?(index: number): void
  /**
   * Called when a datagram is sent. The datagram may then be lost, or arrive once or several times.
   */
  sent?(datagram: Datagram): void
  lost?(datagram: Datagram): void
  /** Called when the network has duplicated, modified or reordered a datagram. */
  touched?(datagram: Datagram, packet: Packet): void
  /** Called when a TCP ping gets no response from the target's host. */
  unheard?(source: number, target: number): void
  /**
   * Called just before the target's engine processes a datagram. `arrived` is called just after.
   */
  arriving?(datagram: Datagram): void
  arrived?(datagram: Datagram): void
  /** Called just before an engine's tick. `ticked` is called just after. */
  ticking?(index: number): void
  ticked?(index: number): void
  /**
   * Called when a process sends a message over a TCP connection. The bytes are encrypted if the
   * cluster has keys.
   */
  streamed?(source: number, target: number, bytes: Uint8Array): void
  /**
   * Called when a fault begins or ends. If a trigger has started the fault, `triggered` is the fault
   * with its actual time and nodes.
   */
  fault?(name: string, nodes: readonly number[], begins: boolean, triggered?: Fault): void
  /** @internal Called when the `deploy` fault that began at `fromMs` stops its first process. */
  deploying?(fromMs: number): void
}
