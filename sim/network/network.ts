import { fmix32 } from '../../lib/base/hash.js'
import { latencyUs, SITE_LATENCY, type Latency } from './latency.js'
import { DROP, Packet, PASS, REJECT, type Rule, type Verdict } from './packet.js'

export interface NetworkOptions {
  /**
   * The one-way latency of a packet.
   *
   * @default uniform between 0.5 and 1 ms
   */
  readonly latency?: Latency | undefined
  /**
   * The probability, from 0 to 1, that a packet is lost. Packets are lost independently, and TCP
   * connections retransmit them.
   *
   * @default 0
   */
  readonly loss?: number | undefined
  /**
   * The virtual time, in milliseconds, at which `loss` stops. By default, it stops when the
   * faults of a scenario end, and never stops in a simulation.
   */
  readonly lossUntilMs?: number | undefined
  /**
   * The number of sites (data centres) across which the nodes are spread. Node i is in site `i %
   * sites`.
   *
   * @default 1
   */
  readonly sites?: number | undefined
  /** The one-way latency between two sites. Defaults to `latency`. */
  readonly siteLatency?: Latency | undefined
  /**
   * Makes latency asymmetric. The latency of packets from a lower to a higher node index is
   * multiplied by this factor.
   *
   * @default 1
   */
  readonly asymmetry?: number | undefined
}

/** Salts for `draw`, which give packet loss and latency independent random numbers. */
const LOSS = 0x6c6f7373
const FIRST = 0x6a697474
const SECOND = 0x6a697475

/**
 * The simulated network between the nodes. Each packet first passes through the fault rules, in the
 * order in which they were added. The link's own loss and latency are applied afterwards.
 */
export class Network {
  loss: number
  readonly packet: Packet
  /** The number of packets dropped so far. */
  dropped = 0
  /** @internal Increases whenever a rule is added or removed. */
  changes = 0
  private readonly rules: Rule[] = []
  private latency: Latency
  private readonly siteLatency: Latency
  private readonly sites: number
  private readonly asymmetry: number
  private readonly sent: Int32Array

  constructor(nodes: number, seed: number, options: NetworkOptions = {}) {
    this.packet = new Packet(fmix32(seed ^ 0x6e657477))
    this.loss = options.loss ?? 0
    this.latency = options.latency ?? SITE_LATENCY
    this.siteLatency = options.siteLatency ?? this.latency
    this.sites = options.sites ?? 1
    this.asymmetry = options.asymmetry ?? 1
    this.sent = new Int32Array(nodes)
  }

  /**
   * Appends a fault rule, and returns a function that removes it.
   *
   * @example
   * const remove = world.network.add({ judge: ({ target }) => (target === 2 ? DROP : PASS) })
   */
  add(rule: Rule): () => void {
    this.rules.push(rule)
    this.changes++
    return () => {
      const at = this.rules.indexOf(rule)
      if (at >= 0) this.rules.splice(at, 1)
      this.changes++
    }
  }

  /** Stops the baseline packet loss. The fault rules stay in place. */
  calm(): void {
    this.loss = 0
  }

  /** Ends all network faults by removing every rule and stopping the baseline packet loss. */
  heal(): void {
    this.rules.length = 0
    this.changes++
    this.loss = 0
  }

  /** Returns true if a rule drops all packets from `source` to `target`. */
  parts(source: number, target: number): boolean {
    return this.rules.some((rule) => rule.cuts?.(source, target) === true)
  }

  /**
   * Returns true unless a rule is known to prevent `source` from opening a TCP connection to
   * `target`.
   */
  opens(source: number, target: number): boolean {
    return this.rules.every((rule) => {
      if (rule.bars !== undefined) return !rule.bars(source, target)
      return rule.cuts?.(source, target) !== true && rule.cuts?.(target, source) !== true
    })
  }

  /**
   * Returns true if at least one of the two nodes can open a TCP connection to the other. Returns
   * undefined if packet loss or a rule makes the outcome unpredictable.
   */
  reaches(one: number, other: number): boolean | undefined {
    const isKnown = ({ cuts, bars }: Rule): boolean => {
      return bars !== undefined || cuts?.(one, other) !== undefined
    }
    if (this.loss > 0 || !this.rules.every(isKnown)) return undefined
    return this.opens(one, other) || this.opens(other, one)
  }

  /** Returns true if no fault drops, delays or modifies packets from `source` to `target`. */
  connects(source: number, target: number): boolean {
    return this.loss === 0 && this.rules.every((rule) => rule.cuts?.(source, target) === false)
  }

  /**
   * Decides whether a packet is delivered. The caller must first set the packet's source, target,
   * bytes, length and time. If this method returns true, the packet arrives after `packet.delayUs`,
   * and each entry of `packet.copies` is the additional delay of one duplicate.
   */
  judge(packet: Packet): boolean {
    packet.count = ++this.sent[packet.source]
    packet.delayUs = 0
    if (packet.copies.length > 0) packet.copies.length = 0
    packet.altered = packet.held = packet.rejected = false
    const verdict = this.rules.length === 0 ? PASS : this.applyRules(packet)
    if (verdict >= DROP || (verdict === PASS && this.isLost(packet))) {
      packet.rejected = verdict === REJECT && packet.stream
      this.dropped++
      return false
    }
    packet.delayUs += this.delayUs(packet)
    return true
  }

  private applyRules(packet: Packet): Verdict {
    for (const rule of this.rules) {
      const verdict = rule.judge(packet)
      if (verdict !== PASS) return verdict
    }
    return PASS
  }

  private isLost(packet: Packet): boolean {
    return this.loss > 0 && packet.draw(LOSS) < this.loss
  }

  private delayUs(packet: Packet): number {
    const { source, target } = packet
    const near = this.sites === 1 || source % this.sites === target % this.sites
    const latency = near ? this.latency : this.siteLatency
    const second = latency.kind === 'lognormal' ? packet.draw(SECOND) : 0
    const delay = latencyUs(latency, packet.draw(FIRST), second)
    return this.asymmetry !== 1 && target > source ? Math.round(delay * this.asymmetry) : delay
  }
}
