import { gyre } from '#proto/gyre'
import { hash32 } from '../../../lib/base/hash.js'
import * as core from '../../../lib/membership/core/index.js'
import { labelOf } from '../../../lib/membership/core/packets/wire-constants.js'

export const CLUSTER = 'test'
export const LABEL = labelOf(CLUSTER) >>> 0

/** Returns the encoded form of the endpoint `10.0.0.n:7946`. */
export function endpointBytes(n: number): Uint8Array {
  return Uint8Array.of(10, 0, 0, n, 7946 >> 8, 7946 & 255)
}

export function endpoint(n: number): core.Endpoint {
  return core.parseEndpoint(`10.0.0.${n}:7946`)
}

/**
 * Returns the endpoint for a single-letter peer name. For example, `a` maps to 10.0.0.1. The node
 * under test is usually `a`.
 */
export function endpointOfName(name: string): core.Endpoint {
  return endpoint(name.charCodeAt(0) - 96)
}

export function bytesOfName(name: string): Uint8Array {
  return endpointBytes(name.charCodeAt(0) - 96)
}

export function alive(name: string, incarnation: number, meta = ''): gyre.Update.$Properties {
  return {
    word: (incarnation << 2) >>> 0,
    id: Buffer.from(name),
    endpoint: bytesOfName(name),
    ...(meta && { meta: Buffer.from(meta) }),
  }
}

export function claim(
  name: string,
  incarnation: number,
  state: core.State,
  accuser = 0,
): gyre.Update.$Properties {
  const word = ((incarnation << 2) | state) >>> 0
  return { word, id: Buffer.from(name), ...(accuser && { accuser: accuser >>> 0 }) }
}

/**
 * Returns the value of the `accuser` field when the given member accuses another member without
 * evidence.
 */
export function accuser(name: string): number {
  return hash32(Buffer.from(name), 0, name.length, 0x67797265) & ~3
}

/**
 * Returns the updates that make a member faulty immediately: a suspicion followed by a faulty
 * report.
 */
export function dead(name: string, incarnation: number): gyre.Update.$Properties[] {
  return [claim(name, incarnation, core.SUSPECT, 8), claim(name, incarnation, core.FAULTY)]
}

/** Encodes a packet as if the given peer had sent it. */
export function packet(from: string, body: gyre.Packet.$Properties): Uint8Array {
  return gyre.Packet.encode({ label: LABEL, from: Buffer.from(from), ...body }).finish()
}

export interface Sent {
  readonly to: core.Endpoint
  readonly packet: gyre.Packet
  readonly bytes: Uint8Array
}

export interface Changed {
  readonly id: string
  readonly from: core.Standing
  readonly to: core.Standing
}

/** A test harness that runs one engine and records all of its output. */
export class Rig implements core.Outbox {
  readonly node: core.SwimNode
  sent: Sent[] = []
  changes: Changed[] = []
  streamPings: { index: core.MemberIndex; sequence: number }[] = []
  syncs: core.MemberIndex[] = []
  supersededBy: core.Endpoint | undefined
  deadline = Infinity
  now = 0
  /**
   * Controls how peers respond. With true they ack every ping immediately, with 'streams' they ack
   * only TCP pings, and with false they never respond.
   */
  answering: boolean | 'streams' = false
  private readonly answers: (() => void)[] = []

  constructor(options: Partial<core.SwimNodeOptions> & { profile?: core.ProfileName } = {}) {
    const { profile = 'lan', ...rest } = options
    this.node = new core.SwimNode({
      // Accept faulty reports from other members immediately. test/membership/core/membership/accusations.test.ts covers the
      // default behaviour.
      protocol: core.protocolOptions(profile, { challenge: false }),
      cluster: CLUSTER,
      id: 'a',
      endpoint: endpointOfName('a'),
      incarnation: 100,
      epochSeconds: 100,
      seed: [1, 2],
      outbox: this,
      ...rest,
    })
  }

  /** Starts the node with the given peers, each of which is alive with incarnation 10. */
  start(...peers: string[]): this {
    const records = peers.map((name) => this.recordOf(name))
    this.node.learn(this.now, records)
    this.deadline = this.node.start(this.now)
    this.changes = []
    return this
  }

  recordOf(name: string, word = 10 << 2): core.MemberRecord {
    const [id, meta] = [Buffer.from(name), new Uint8Array(0)]
    return {
      word,
      id,
      endpoint: bytesOfName(name),
      meta,
      accuser: 0,
      degraded: false,
      proof: new Uint8Array(0),
    }
  }

  receive(from: string, body: gyre.Packet.$Properties, at = endpointOfName(from)): this {
    const { table, self } = this.node
    const receiver = { receiver: table.hash(self) >>> 0, receiverIncarnation: 2 ** 30 }
    const bytes = packet(from, body.message ? { ...receiver, ...body } : body)
    this.deadline = this.node.receive(this.now, at, bytes, bytes.length)
    return this
  }

  /** Advances the clock to `now`, and calls `tick` at every deadline on the way. */
  runTo(now: number): this {
    while (this.deadline <= now) {
      this.now = Math.max(this.now, this.deadline)
      this.deadline = this.node.tick(this.now)
      for (const answer of this.answers.splice(0)) answer()
    }
    this.now = now
    return this
  }

  /** Makes peers respond to pings, and runs until the gossip caused by startup has finished. */
  quiet(): this {
    this.answering = true
    this.runTo(this.now + 3_000).take()
    this.changes = []
    return this
  }

  /** Returns the packets that were sent since the last call. */
  take(): Sent[] {
    const taken = this.sent
    this.sent = []
    return taken
  }

  /** Returns the sent packets of the given type. */
  of(kind: 'ping' | 'ack' | 'pingReq' | 'nack'): Sent[] {
    return this.sent.filter((sent) => sent.packet.body === kind)
  }

  standing(name: string): core.Standing {
    const index = this.node.table.findId(name)
    return index === core.NO_MEMBER ? core.ABSENT : core.stateOf(this.node.table.word(index))
  }

  incarnation(name: string): number {
    return core.incarnationOf(this.node.table.word(this.node.table.findId(name)))
  }

  send(to: core.Endpoint, bytes: Uint8Array, length: number): void {
    const copy = bytes.slice(0, length)
    const sent = { to, packet: gyre.Packet.decode(copy), bytes: copy }
    this.sent.push(sent)
    const sequence = sent.packet.ping?.sequence
    if (this.answering !== true || sequence === undefined) return
    // Acks from simulated peers carry our own membership hash, so that they do not trigger a sync.
    this.answers.push(() => {
      const view = { viewLow: this.node.viewLow >>> 0, viewHigh: this.node.viewHigh >>> 0 }
      this.receive(nameOf(to), { ...view, ack: { sequence } })
    })
  }

  streamPing(index: core.MemberIndex, sequence: number): void {
    this.streamPings.push({ index, sequence })
    if (this.answering !== 'streams') return
    this.answers.push(() => void (this.deadline = this.node.streamAck(this.now, sequence)))
  }

  sync(index: core.MemberIndex): void {
    this.syncs.push(index)
  }

  changed(index: core.MemberIndex, from: core.Standing, to: core.Standing): void {
    this.changes.push({ id: this.node.table.id(index), from, to })
  }

  superseded(by: core.Endpoint): void {
    this.supersededBy = by
  }
}

export function nameOf(to: core.Endpoint): string {
  return String.fromCharCode(96 + Number(to.split(':')[0].split('.')[3]))
}
