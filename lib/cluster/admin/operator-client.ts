import { GyreError } from '../../base/error.js'
import { KeyChangeInitiator, type StreamMessage } from '../../conversations/index.js'
import {
  type Endpoint,
  PACKET,
  PacketReader,
  PacketWriter,
  endpointOf,
  labelOf,
  splitEndpoint,
} from '../../core/index.js'
import { Keyring, EncryptedTransport, parseKey, readRefusal } from '../../encryption/index.js'
import { CheckedTransport, type Stream, type Transport, bindUdp } from '../../transport/index.js'
import { systemRuntime } from '../../runtime/index.js'
import { decodeStream, encodeStream } from '../../wire/index.js'
import { open } from '../driver/stream-driver.js'
import type { Reached } from '../connectivity/peer-dialer.js'
import { type Explanation, explanationOf } from '../diagnostics/explain-member.js'
import { type ClusterStatus, readStatus } from '../diagnostics/status.js'

const CONNECT_MS = 5_000
/** Long, since a rotation asks every member three times. */
const ROTATION_MS = 120_000
const ANSWER_MS = 5_000

/** An operator's knowledge of the cluster. */
export interface OutsideOptions {
  readonly cluster: string
  /** Empty: the cluster does not encrypt. */
  readonly keys: readonly string[]
}

/** Changes of a key that all members can be asked for: see `ClusterKeys`. */
export type KeyDeed = 'rotate' | 'install' | 'use' | 'remove'

/**
 * Changes the keys of a running cluster from outside: asks one member, which asks the others.
 * @throws GyreError `SEED_UNREACHED`; `KEYS_INCOMPLETE` with the member's reason, also if our key is
 *   not the cluster's; `BAD_OPTION` if `given` is not a key
 */
export function askKeyChange(
  member: Endpoint,
  ours: OutsideOptions,
  deed: KeyDeed,
  given: string,
  force: boolean,
): Promise<void> {
  const { bytes: key, id } = parseKey(given)
  const op = deed === 'rotate' ? deed : `${deed}-all`
  const change = { op, key, id, force, target: new Uint8Array(0) }
  return overStream(member, ours, async (stream) => {
    const opener = new KeyChangeInitiator(change, ROTATION_MS)
    const refused = await open(stream, opener, (run) => run(0))
    const why = refused?.message ?? opener.refusal
    if (why !== '') throw new GyreError('KEYS_INCOMPLETE', `${member}: ${why}`)
  })
}

/**
 * Asks a member to explain the state of another one, or of itself if `about` is empty.
 * @throws GyreError `SEED_UNREACHED`; `JOIN_REFUSED` if our key is not the cluster's
 */
export function askExplanation(
  member: Endpoint,
  ours: OutsideOptions,
  about: string,
): Promise<Explanation> {
  return overStream(member, ours, async (stream) => {
    const message = await asked(member, stream, { about: Buffer.from(about), status: false })
    const explanation = message && 'told' in message && explanationOf(message.told)
    if (explanation) return explanation
    throw new GyreError('SEED_UNREACHED', `${member} gives no explanation`, { endpoint: member })
  })
}

/**
 * Asks a member for its status, or for that of the member `of`, over whichever way leads there.
 * @throws GyreError `SEED_UNREACHED`, `CALL_LOST`; `JOIN_REFUSED` if our key is not the cluster's
 */
export function askStatus(
  member: Endpoint,
  ours: OutsideOptions,
  of: string = '',
): Promise<ClusterStatus> {
  return overStream(member, ours, async (stream) => {
    const message = await asked(member, stream, { about: Buffer.from(of), status: true })
    const status = message && 'status' in message && readStatus(message.status.json, member)
    // Members of the first release tell their own status in any case.
    if (status && (of === '' || of === status.id)) return status
    throw new GyreError('SEED_UNREACHED', `${member} gives no status`, { endpoint: member })
  })
}

/** Sends a question, and waits for the answer. Undefined: there is none, or none that we understand. */
async function asked(
  member: Endpoint,
  stream: Stream,
  ask: { readonly about: Uint8Array; readonly status: boolean },
): Promise<StreamMessage | undefined> {
  stream.send(encodeStream({ ask }))
  const reply = await stream.receive(ANSWER_MS)
  const refused = reply && readRefusal(reply)
  if (refused)
    throw new GyreError('JOIN_REFUSED', `${member}: ${refused.message}`, { endpoint: member })
  return reply && decodeStream(reply)
}

/** A transport of our own, from which a member can be reached. */
export async function outside(
  member: Endpoint,
  { cluster, keys }: OutsideOptions,
  bind: Endpoint = endpointOf(splitEndpoint(member).ip.includes(':') ? '::' : '0.0.0.0', 0),
): Promise<Transport> {
  const bound = await bindUdp(bind)
  if (keys.length === 0) return bound
  const keyring = new Keyring(keys.map((key) => parseKey(key)))
  return new EncryptedTransport({ inner: bound, keyring, world: systemRuntime }, { cluster })
}

/** A transport of our own that takes datagrams, too: those of members have a checksum, or are sealed. */
async function checkedOutside(
  member: Endpoint,
  ours: OutsideOptions,
  bind?: Endpoint,
): Promise<Transport> {
  const bound = await outside(member, ours, bind)
  return ours.keys.length === 0 ? new CheckedTransport({ inner: bound }) : bound
}

/** Time that a member has to dial back, and to say that it has tried. */
const DIAL_MS = 5_000

/**
 * Has a member dial back to this host at the port of `bind`, which must be free. Undefined: it does not
 * answer, or is too old for that.
 */
export async function askDialBack(
  member: Endpoint,
  ours: OutsideOptions,
  bind: Endpoint,
): Promise<Reached | undefined> {
  const transport = await checkedOutside(member, ours, bind)
  const reached = { datagrams: false, streams: false }
  transport.start({
    datagram: () => void (reached.datagrams = true),
    stream: (stream) => {
      reached.streams = true
      stream.close()
    },
  })
  try {
    const stream = await transport.connect(member, CONNECT_MS)
    const { port } = splitEndpoint(transport.endpoint)
    const dialBack = { label: labelOf(ours.cluster) >>> 0, from: NOTHING, number: 0, port }
    stream.send(encodeStream({ dialBack }))
    const bytes = await stream.receive(DIAL_MS)
    const answer = bytes && decodeStream(bytes)
    return answer && 'dialedBack' in answer ? reached : undefined
  } finally {
    await transport.close()
  }
}

/** Opens a stream to a member, sealed if there are keys, and closes it when `run` has ended. */
async function overStream<T>(
  member: Endpoint,
  ours: OutsideOptions,
  run: (stream: Stream) => Promise<T>,
): Promise<T> {
  const transport = await outside(member, ours)
  try {
    const stream = await transport.connect(member, CONNECT_MS).catch((cause: unknown) => {
      throw new GyreError('SEED_UNREACHED', `${member} does not answer`, {
        cause,
        endpoint: member,
      })
    })
    return await run(stream)
  } finally {
    await transport.close()
  }
}

/** The field of the padding: no version of the wire has one of this number, and readers pass over it. */
const PADDING_TAG = (15 << 3) | 2
const TRIES = 3
const PONG_MS = 500
const NOTHING = new Uint8Array(0)
/** Upper bound for padding, checksum and seal. */
const ROOM_BYTES = 64

/**
 * Pings a member from outside, in a datagram of about `bytes` bytes. Resolves with the round trip in
 * milliseconds; undefined: none of three pings was answered.
 */
export async function askPing(
  member: Endpoint,
  ours: OutsideOptions,
  id: string,
  bytes: number,
): Promise<number | undefined> {
  const transport = await checkedOutside(member, ours)
  const reader = new PacketReader()
  const answered = new Promise<void>((resolve) => {
    // Only datagrams are exchanged here.
    const heard = (_from: unknown, said: Uint8Array = NOTHING): void => {
      if (reader.read(said, said.length) && reader.kind === PACKET.ack) resolve()
    }
    transport.start({ datagram: heard, stream: heard })
  })
  try {
    const ping = pingOf(ours.cluster, id, bytes - ROOM_BYTES)
    for (let tries = 0; tries < TRIES; tries++) {
      const since = systemRuntime.now()
      transport.send(member, ping, ping.length)
      const late = new Promise<'late'>((resolve) => {
        systemRuntime.after(PONG_MS, () => resolve('late'))
      })
      if ((await Promise.race([answered, late])) !== 'late') return systemRuntime.now() - since
    }
    return undefined
  } finally {
    await transport.close()
  }
}

function pingOf(cluster: string, target: string, bytes: number): Uint8Array {
  const writer = new PacketWriter()
  writer.begin({ label: labelOf(cluster), from: 'gyre doctor', mtuBytes: bytes }, 0, 0)
  writer.ping(1, target)
  const head = writer.bytes.slice(0, writer.length)
  const length = Math.max(0, bytes - head.length)
  // A length in two bytes, as protobuf writes numbers up to 16,383.
  const padding = [PADDING_TAG, (length & 127) | 128, length >> 7]
  return Buffer.concat([head, Buffer.of(...padding), Buffer.alloc(length)])
}
