import { gyre } from '#proto/gyre'
import { readFileSync } from 'node:fs'
import protobuf from 'protobufjs'
import type { Endpoint } from '../../../lib/membership/core/index.js'
import type { Receiver, Stream, Transport } from '../../../lib/network/transport/index.js'

// Simulates a malicious member that has the cluster's encryption key. Its transport corrupts the
// messages that an honest member would send.

const PROTO = new URL('../../../proto/gyre.proto', import.meta.url)
const { root } = protobuf.parse(readFileSync(PROTO, 'utf8'))

type Value = unknown
type Fields = Record<string, Value>

/** For each bytes field that contains an encoded message, the message types that it may contain. */
const INSIDE: Record<string, readonly string[]> = {
  'Packet.message': ['UserPacket'],
  'Call.body': ['Forwarded', 'FactsPage', 'SlotState', 'StateNotice'],
  'Reply.body': ['ForwardReply', 'Broadcasts', 'FactsPage'],
}
/**
 * The fields that identify a message's receiver. If one of them is corrupted, the receiver ignores
 * the whole message.
 */
const ADDRESSING = new Set([
  'label',
  'receiver',
  'receiverIncarnation',
  'name',
  'viewLow',
  'viewHigh',
])
const NUMBERS = [0, 1, 2, 3, 127, 2 ** 30 - 1, 2 ** 31 - 1, 2 ** 31, 2 ** 32 - 2, 2 ** 32 - 1]
const TEXTS = ['', '\n', '\u0000', '/', '../x', 'x'.repeat(300), '__proto__', 'node-0', 'jobs']

/** Corrupts protobuf messages by changing one to three fields at any depth. */
export class Twister {
  /**
   * The values observed so far in each field. A value that is valid for one member makes a
   * plausible forgery when it is attributed to another member.
   */
  private readonly seen = new Map<string, Value[]>()
  readonly random: () => number

  /** @param random returns numbers in the range [0, 1) */
  constructor(random: () => number) {
    this.random = random
  }

  below(n: number): number {
    return Math.floor(this.random() * n)
  }

  pick<T>(from: readonly T[]): T {
    return from[this.below(from.length)]
  }

  /** Returns a corrupted copy of an encoded message. */
  twist(type: string, bytes: Uint8Array): Uint8Array {
    const message = root.lookupType(`gyre.${type}`)
    const value = message.decode(bytes) as unknown as Fields
    for (let changes = 1 + this.below(3); changes > 0; changes--) this.change(message, value)
    return message.encode(value as never).finish()
  }

  private change(type: protobuf.Type, value: Fields): void {
    const { fieldsArray } = type
    if (fieldsArray.length === 0) return
    const present = fieldsArray.filter(({ name }) => Object.hasOwn(value, name))
    const telling = present.filter(({ name }) => !ADDRESSING.has(name))
    const from = telling.length > 0 && this.below(8) > 0 ? telling : fieldsArray
    const field = this.pick(from)
    const { name, repeated } = field.resolve()
    const before = value[name]
    if (!repeated) value[name] = this.other(type, field, before)
    else {
      const items = [...((before as Value[]) ?? [])]
      const at = this.below(items.length + 1)
      const how = this.below(5)
      if (how === 0) items.splice(at, 1)
      else if (how === 1 && items.length > 0) {
        for (let count = this.below(300); count > 0; count--) items.push(this.pick(items))
      } else items[at] = this.other(type, field, items[at])
      value[name] = items
    }
    // Clear the other fields of the `oneof`, because a decoder only keeps the last one.
    for (const one of field.partOf?.fieldsArray ?? []) if (one !== field) delete value[one.name]
  }

  private other(type: protobuf.Type, field: protobuf.Field, before: Value): Value {
    const { resolvedType } = field
    if (resolvedType instanceof protobuf.Type) {
      const value = { ...(before as Fields | undefined) }
      this.change(resolvedType, value)
      return value
    }
    const name = `${type.name}.${field.name}`
    const known = this.seen.get(name) ?? []
    this.seen.set(name, known)
    if (before !== undefined && known.length < 500) known.push(before)
    else if (before !== undefined) known[this.below(500)] = before
    const inside = INSIDE[name]
    if (inside !== undefined && before !== undefined && this.below(10) > 0) {
      try {
        return this.twist(this.pick(inside), before as Uint8Array)
      } catch {
        // The bytes did not decode as this message type, so try the next type.
      }
    }
    if (known.length > 0 && this.below(2) === 0) return this.pick(known)
    return this.made(field.type, before)
  }

  private made(type: string, before: Value): Value {
    if (type === 'bool') return before !== true
    if (type === 'string') return this.pick(TEXTS)
    if (type === 'double') return this.pick([0, -1, Number.NaN, Infinity, 1e300, 2 ** 53])
    if (type !== 'bytes') {
      const near = (Number(before ?? 0) + this.pick([-4, -1, 1, 4, 400])) >>> 0
      return this.below(2) === 0 ? near : this.pick(NUMBERS)
    }
    const bytes = Uint8Array.from((before as Uint8Array | undefined) ?? [])
    const how = this.below(5)
    if (how === 0) return Buffer.from(this.pick(TEXTS))
    if (how === 1) return bytes.subarray(0, this.below(bytes.length + 1))
    if (how === 2) return new Uint8Array(this.pick([1, 6, 18, 32, 128, 129, 1_024, 1_100, 20_000]))
    for (let flips = 1 + this.below(3); flips > 0; flips--) {
      if (bytes.length > 0) bytes[this.below(bytes.length)] ^= 1 << this.below(8)
    }
    return bytes
  }
}

interface Recorded {
  readonly bytes: Uint8Array
  /** The destination, if we sent this datagram ourselves. */
  readonly to: Endpoint | undefined
}

/** Returns a datagram's message type as a path, such as `ping` or `message/ring/claims`. */
function kindOf(bytes: Uint8Array): string {
  const { body, message } = gyre.Packet.decode(bytes)
  if (body !== 'message') return body ?? ''
  const { ring, ...others } = gyre.UserPacket.decode(message)
  return ring ? `${body}/ring/${ring.body}` : `${body}/${Object.keys(others).join()}`
}

/** Controls how often the transport sends corrupted messages. */
export interface Lies {
  /** Number of corrupted or replayed datagrams that are sent along with each honest one. */
  readonly datagrams: number
  /** The fraction of TCP messages that are corrupted, from 0 to 1. */
  readonly streams: number
}

/**
 * A transport that sends every datagram as requested, and also sends corrupted and replayed
 * datagrams to any member.
 */
export class LyingTransport implements Transport {
  readonly endpoint: Endpoint
  readonly failures: Transport['failures']
  /** Number of corrupted or replayed messages sent so far. */
  told = 0
  private readonly inner: Transport
  private readonly twister: Twister
  private readonly lies: Lies
  private readonly victims: readonly Endpoint[]
  /**
   * The datagrams sent and received, grouped by type so that rare types are corrupted as often as
   * pings.
   */
  private readonly recorded = new Map<string, Recorded[]>()

  constructor(inner: Transport, twister: Twister, lies: Lies, victims: readonly Endpoint[]) {
    this.inner = inner
    this.endpoint = inner.endpoint
    this.failures = inner.failures
    this.twister = twister
    this.lies = lies
    this.victims = victims
  }

  start(receiver: Receiver): void {
    this.inner.start({
      datagram: (from, bytes) => {
        this.record(bytes.slice())
        receiver.datagram(from, bytes)
      },
      stream: (stream) => receiver.stream(this.lying(stream)),
    })
  }

  send(to: Endpoint, bytes: Uint8Array, length: number): void {
    const { twister, inner, recorded, victims } = this
    inner.send(to, bytes, length)
    this.record(bytes.slice(0, length), to)
    for (let i = 0; i < this.lies.datagrams; i++) {
      const old = twister.pick(recorded.get(twister.pick([...recorded.keys()]))!)
      const lie = twister.below(10) === 0 ? old.bytes : twister.twist('Packet', old.bytes)
      const victim = old.to === undefined || twister.below(3) === 0 ? twister.pick(victims) : old.to
      this.told++
      if (lie.length < 65_507) inner.send(victim, lie, lie.length)
    }
  }

  async connect(to: Endpoint, timeoutMs: number): Promise<Stream> {
    return this.lying(await this.inner.connect(to, timeoutMs))
  }

  close(): Promise<void> {
    return this.inner.close()
  }

  /** Records a datagram so that it can be replayed later, with or without corruption. */
  record(bytes: Uint8Array, to?: Endpoint): void {
    const kind = kindOf(bytes)
    const known = this.recorded.get(kind) ?? []
    this.recorded.set(kind, known)
    if (known.length < 200) known.push({ bytes, to })
    else known[this.twister.below(200)] = { bytes, to }
  }

  private lying(stream: Stream): Stream {
    const { twister, lies } = this
    const taken = stream.taken?.bind(stream)
    return {
      send: (message) => {
        if (twister.random() >= lies.streams) return stream.send(message)
        this.told++
        stream.send(twister.twist('StreamMessage', message))
      },
      receive: (timeoutMs) => stream.receive(timeoutMs),
      close: () => stream.close(),
      ...(taken && { taken }),
    }
  }
}
