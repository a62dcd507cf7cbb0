import { fmix32 } from '../../lib/base/hash.js'
import { latencyUs, SITE_LATENCY, type Latency } from './latency.js'
import { DROP, Packet, PASS, REJECT, type Rule, type Verdict } from './packet.js'

export interface NetworkOptions {
  /**
   * How long a packet takes, one way.
   *
   * @default uniform, 0.5…1 ms
   */
  readonly latency?: Latency | undefined
  /**
   * The part of all packets that is lost, 0…1, each independently of the others. Streams retransmit.
   *
   * @default 0
   */
  readonly loss?: number | undefined
  /** Until when packets are lost, in virtual milliseconds. By default until all faults end. */
  readonly lossUntilMs?: number | undefined
  /**
   * The number of sites over which the nodes are spread: node i is in site i mod `sites`.
   *
   * @default 1
   */
  readonly sites?: number | undefined
  /** How long a packet takes between two sites, one way. By default the same as within one. */
  readonly siteLatency?: Latency | undefined
  /**
   * Packets to a node with a greater index take this many times as long as those in the other direction.
   *
   * @default 1
   */
  readonly asymmetry?: number | undefined
}

/** Purposes for `draw`: the draws for one of them do not change those for another. */
const LOSS = 0x6c6f7373
const FIRST = 0x6a697474
const SECOND = 0x6a697475

/**
 * The network between the nodes of a world. First its rules decide what happens to a packet, in the
 * order in which they were added, then the link itself: its loss and its latency.
 */
export class Network {
  loss: number
  readonly packet: Packet
  /** Packets dropped so far. */
  dropped = 0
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

  /** Adds a rule after the others; returns a function that removes it. */
  add(rule: Rule): () => void {
    this.rules.push(rule)
    return () => {
      const at = this.rules.indexOf(rule)
      if (at >= 0) this.rules.splice(at, 1)
    }
  }

  /** Ends the loss of the links; rules stay. */
  calm(): void {
    this.loss = 0
  }

  /** Ends all faults: removes all rules, and the loss of the links. */
  heal(): void {
    this.rules.length = 0
    this.loss = 0
  }

  /** Whether a fault keeps all packets of `source` from `target`. */
  parts(source: number, target: number): boolean {
    return this.rules.some((rule) => rule.cuts?.(source, target) === true)
  }

  /** Whether a stream that `source` opens to `target` would open, as far as is known of all faults. */
  opens(source: number, target: number): boolean {
    return this.rules.every((rule) => {
      if (rule.bars !== undefined) return !rule.bars(source, target)
      return rule.cuts?.(source, target) !== true && rule.cuts?.(target, source) !== true
    })
  }

  /**
   * Whether two nodes reach each other: all packets pass, or a stream opens that one of them wants to open.
   * Undefined: a fault may do anything to their packets.
   */
  reaches(one: number, other: number): boolean | undefined {
    const isKnown = ({ cuts, bars }: Rule): boolean => {
      return bars !== undefined || cuts?.(one, other) !== undefined
    }
    if (this.loss > 0 || !this.rules.every(isKnown)) return undefined
    return this.opens(one, other) || this.opens(other, one)
  }

  /** Whether all packets from `source` reach `target`, in time and unchanged, as far as faults go. */
  connects(source: number, target: number): boolean {
    return this.loss === 0 && this.rules.every((rule) => rule.cuts?.(source, target) === false)
  }

  /**
   * Decides what happens to `packet`; its source, target, bytes, length and time must be set. True: it
   * arrives after `packet.delayUs`, and each copy later than that by its entry in `packet.copies`.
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
