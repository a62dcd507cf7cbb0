import { draw } from './draw.js'

/** A verdict that passes the packet on to the next rule. */
export const PASS = 0
/** A verdict that delivers the packet and skips the remaining rules. */
export const DELIVER = 1
/** A verdict that drops the packet and skips the remaining rules. */
export const DROP = 2
/**
 * A verdict that drops the packet like `DROP`, but answers a TCP segment with a reset, as a
 * rejecting firewall does.
 */
export const REJECT = 3
export type Verdict = typeof PASS | typeof DELIVER | typeof DROP | typeof REJECT

/**
 * A network fault. A rule inspects each packet and passes, delivers or drops it. It may also
 * increase `delayUs`, modify `bytes` and `length`, or add duplicates to `copies`. Rules are applied
 * in the order in which they were added.
 */
export interface Rule {
  judge(packet: Packet): Verdict
  /**
   * Returns true if the rule drops every packet from `source` to `target`, false if it leaves those
   * packets alone, and undefined if it may affect some of them. If a rule omits this method, the
   * simulator assumes that it may affect any packet.
   */
  cuts?(source: number, target: number): boolean | undefined
  /**
   * Returns true if the rule prevents `source` from opening a TCP connection to `target`. By
   * default, a connection is prevented if `cuts` returns true for either direction.
   */
  bars?(source: number, target: number): boolean
}

/**
 * A packet as the network rules see it. The same object is reused for every packet, so copy any
 * data that you want to keep.
 */
export class Packet {
  /** The index of the sending node. */
  source = 0
  /** The index of the receiving node. */
  target = 0
  /**
   * The payload of a datagram, which a rule may modify. For a TCP segment, only `length` is set.
   */
  bytes: Uint8Array = new Uint8Array(0)
  /** The size of the payload in bytes. */
  length = 0
  /**
   * True for a TCP segment. A dropped segment is retransmitted, and its payload is never modified.
   */
  stream = false
  /** True for the TCP segment that opens a connection (SYN). */
  opens = false
  /** The virtual time at which the packet is sent, in microseconds. */
  time = 0
  /** The packet's sequence number among all packets from its source, starting at 1. */
  count = 0
  /** The time until the packet arrives, in microseconds. */
  delayUs = 0
  /** True if a rule has modified the payload. */
  altered = false
  /** True if the sender of this TCP segment receives a reset. */
  rejected = false
  /** True if a rule has delayed this datagram so that later datagrams overtake it. */
  held = false
  /** One entry per duplicate of the packet, giving its additional delay in microseconds. */
  readonly copies: number[] = []
  readonly seed: number

  constructor(seed: number) {
    this.seed = seed
  }

  /**
   * Returns a uniform random number in [0, 1), which is always the same for this packet and
   * `purpose`.
   */
  draw(purpose: number): number {
    return draw(this.seed, purpose, this.source, this.target, this.count)
  }
}
