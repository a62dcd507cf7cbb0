import { gyre } from '#proto/gyre'
import type { Reverse } from '../conversations/index.js'
import { STATE_NAMES, type StateName, incarnationOf, stateOf } from '../core/index.js'
import type { Fact, Facts } from '../state/index.js'
import { type Claim, NO_TERM, type RingMessage, type Term, fits } from '../ownership/index.js'

/** `Broadcast` of proto/gyre.proto. */
export interface Broadcast {
  readonly origin: string
  readonly run: number
  readonly sequence: number
  /** 0 if left out. */
  readonly after?: number
  readonly topic: string
  readonly body: Uint8Array
}

/** `UserPacket` of proto/gyre.proto. */
export interface UserPacket {
  readonly datagram?: { readonly topic: string; readonly body: Uint8Array }
  readonly broadcasts?: readonly Broadcast[]
  readonly facts?: readonly Facts[]
  readonly stateLow?: number
  readonly stateHigh?: number
  readonly ring?: RingPacket
  /** Asks the receiver to open a stream to the sender: `Reverse` of proto/gyre.proto. */
  readonly reverse?: Reverse
}

/** A decoded packet: fields that were left out have their default values, except `ring` and `reverse`. */
export type ReceivedPacket = Required<Omit<UserPacket, 'ring' | 'reverse'>> &
  Pick<UserPacket, 'ring' | 'reverse'>

/** `FactsPage` of proto/gyre.proto. */
export interface FactsPage {
  readonly facts: readonly Facts[]
  readonly all: boolean
}

const MAX_TOPIC_BYTES = 128

/** Whether a text can be the name of a topic: 1…128 bytes. */
export function isValidTopic(topic: unknown): topic is string {
  if (typeof topic !== 'string' || topic.length === 0) return false
  return Buffer.byteLength(topic) <= MAX_TOPIC_BYTES
}

export function encodeUserPacket(packet: UserPacket): Uint8Array {
  const { datagram, broadcasts = [], facts = [], stateLow = 0, stateHigh = 0 } = packet
  const { ring, reverse } = packet
  return gyre.UserPacket.encode({
    datagram,
    broadcasts: broadcasts.map(toWireBroadcast),
    facts: facts.map(toWireFacts),
    stateLow: stateLow >>> 0,
    stateHigh: stateHigh >>> 0,
    ring: ring && toWireRing(ring),
    reverse,
  }).finish()
}

/** Undefined for an invalid user packet. */
export function decodeUserPacket(bytes: Uint8Array): ReceivedPacket | undefined {
  const packet = safeDecode(bytes, gyre.UserPacket.decode)
  if (!packet?.facts.every((one) => hasValidVersions(one as WireFacts))) return undefined
  const { datagram, broadcasts, facts, stateLow, stateHigh, ring, reverse } = packet
  return {
    datagram: (datagram ?? NO_DATAGRAM) as typeof NO_DATAGRAM,
    broadcasts: broadcasts.map((one) => fromWireBroadcast(one as WireBroadcast)),
    facts: facts.map((one) => fromWireFacts(one as WireFacts)),
    stateLow: stateLow | 0,
    stateHigh: stateHigh | 0,
    ring: ring ? fromWireRing(ring) : undefined,
    reverse: (reverse ?? undefined) as ReceivedPacket['reverse'],
  }
}

/** A packet on its way over a stream: `Posted` of proto/gyre.proto. */
export interface Posted {
  readonly packet: Uint8Array
  readonly receiverIncarnation: number
}

export function encodePosted(posted: Posted): Uint8Array {
  return gyre.Posted.encode(posted).finish()
}

/** Undefined for an invalid one. */
export function decodePosted(bytes: Uint8Array): Posted | undefined {
  return safeDecode(bytes, gyre.Posted.decode, false) as Posted | undefined
}

export function encodeBroadcasts(broadcasts: readonly Broadcast[]): Uint8Array {
  return gyre.Broadcasts.encode({ broadcasts: broadcasts.map(toWireBroadcast) }).finish()
}

export function decodeBroadcasts(bytes: Uint8Array): Broadcast[] {
  const { broadcasts } = safeDecode(bytes, gyre.Broadcasts.decode) ?? NOTHING
  return broadcasts.map((one) => fromWireBroadcast(one as WireBroadcast))
}

/** Broadcasts on their way down a tree, with the members that are to get them from the receiver. */
export interface Branch {
  readonly broadcasts: readonly Broadcast[]
  /** The lowest and the highest hash of an id; of no member if the first is greater. */
  readonly part: readonly [low: number, high: number]
  readonly budgetMs: number
}

/** `encoded`: what `encodeBroadcasts` has made of the broadcasts; `part`: undefined for no member. */
export function encodeBranch(
  encoded: Uint8Array,
  part: Branch['part'] | undefined,
  budgetMs: number,
): Uint8Array {
  if (part === undefined) return encoded
  const [low, high] = part
  // Two messages of one kind, one after the other, are read as one.
  const branch = gyre.Broadcasts.encode({ low, high, budgetMs: Math.ceil(budgetMs) }).finish()
  return Buffer.concat([encoded, branch])
}

export function decodeBranch(bytes: Uint8Array): Branch {
  const { broadcasts, low, high, budgetMs } = safeDecode(bytes, gyre.Broadcasts.decode) ?? NO_BRANCH
  const part = budgetMs === 0 ? NO_PART : ([low, high] as const)
  return {
    broadcasts: broadcasts.map((one) => fromWireBroadcast(one as WireBroadcast)),
    part,
    budgetMs,
  }
}

export function encodeFactsPage({ facts, all }: FactsPage): Uint8Array {
  return gyre.FactsPage.encode({ facts: facts.map(toWireFacts), all }).finish()
}

export function decodeFactsPage(bytes: Uint8Array): FactsPage {
  const { facts, all } = safeDecode(bytes, gyre.FactsPage.decode) ?? NOTHING
  const own = (facts as WireFacts[]).filter(hasValidVersions).map(fromWireFacts)
  return { facts: own, all }
}

/** The most bytes that a broadcast takes in a packet. */
export function broadcastBytes({ origin, topic, body, after }: Broadcast): number {
  const frame = after ? FRAME_BYTES + AFTER_BYTES : FRAME_BYTES
  return Buffer.byteLength(origin) + Buffer.byteLength(topic) + body.length + frame
}

/** Tags, lengths and numbers of a broadcast, at their longest. */
const FRAME_BYTES = 28
const AFTER_BYTES = 6
const NO_DATAGRAM = { topic: '', body: new Uint8Array(0) }
const NO_PART = [1, 0] as const
const NO_BRANCH = { broadcasts: [], low: 0, high: 0, budgetMs: 0 }
const NOTHING = { broadcasts: [], facts: [], all: false }

/** A decoded message: fields that were left out have their default values. */
type WireBroadcast = Omit<Broadcast, 'origin'> & { readonly origin: Uint8Array }
type WireFacts = Omit<Facts, 'owner'> & { readonly owner: Uint8Array; readonly facts: Fact[] }

function toWireBroadcast({ origin, ...rest }: Broadcast): gyre.Broadcast.$Properties {
  return { origin: Buffer.from(origin), ...rest }
}

function fromWireBroadcast({
  origin,
  run,
  sequence,
  after,
  topic,
  body,
}: WireBroadcast): Broadcast {
  return { origin: Buffer.from(origin).toString(), run, sequence, after, topic, body }
}

function toWireFacts({ owner, ...rest }: Facts): gyre.Facts.$Properties {
  return { owner: Buffer.from(owner), ...rest, facts: [...rest.facts] }
}

/** Versions of one member's entries rise from 1 to `upto`. */
function hasValidVersions({ since, upto, facts }: WireFacts): boolean {
  return since <= upto && facts.every(({ version }) => version >= 1 && version <= upto)
}

function fromWireFacts({ owner, run, since, upto, facts }: WireFacts): Facts {
  return { owner: Buffer.from(owner).toString(), run, since, upto, facts }
}

/**
 * Runs a decoder on bytes from a peer; undefined if they are malformed, or made to be slow to decode.
 * `nested`: whether the message's fields are messages, not bytes of users.
 */
export function safeDecode<T>(
  bytes: Uint8Array,
  decode: (bytes: Uint8Array) => T,
  nested: boolean = true,
): T | undefined {
  if (hasTooManyFields(bytes, nested)) return undefined
  try {
    return decode(bytes)
  } catch {
    return undefined
  }
}

/** Parts that a message may always have; beyond that, one for each `BYTES_EACH` bytes. */
const BASE_FIELD_ALLOWANCE = 1_000
const BYTES_PER_FIELD = 6
/** Parts that a number counts as. */
const NUMERIC_FIELD_WEIGHT = 0.25

/**
 * Whether a protobuf message has far more parts than one that a member would send. Empty parts take two bytes
 * each, and become objects when they are decoded: 16 MiB of them would stop the process for seconds. Counts
 * the fields of the message; if it is `nested`, also those of the messages in it.
 */
function hasTooManyFields(bytes: Uint8Array, nested: boolean): boolean {
  const most = BASE_FIELD_ALLOWANCE + bytes.length / BYTES_PER_FIELD
  let fields = 0
  // Each level is read where it stands: [from, to) of the fields inside the outer ones.
  const walk = (from: number, to: number, isOuter: boolean): void => {
    let at = from
    const varint = (): number => {
      let value = 0
      for (let shift = 0; at < to; shift += 7) {
        const byte = bytes[at++]
        if (shift < 28) value += (byte & 127) * 2 ** shift
        if (byte < 128) break
      }
      return value
    }
    while (at < to && fields <= most) {
      const type = varint() & 7
      // Numbers become no objects: the message for which that counts has many of them.
      fields += type === 2 ? 1 : NUMERIC_FIELD_WEIGHT
      if (type === 0) varint()
      else if (type === 1) at += 8
      else if (type === 5) at += 4
      else if (type === 2) {
        const length = varint()
        if (isOuter) walk(at, Math.min(to, at + length), false)
        at += length
      } else return
    }
  }
  walk(0, bytes.length, nested)
  return fields > most
}

/** A message of one ring, as `RingPacket` of proto/gyre.proto has it. */
interface RingPacket {
  readonly name: string
  readonly message: RingMessage
}

/** Stands for `Infinity` on the wire: the giver's right does not end. */
const FOREVER = 0xffffffff
const MAX_SLOTS = 65_536

interface WireTerm {
  readonly termHigh: number
  readonly termLow: number
}

/** A decoded packet: fields that were left out have their default values. */
interface WireRingPacket {
  readonly name: string
  readonly claims?: { readonly claims: (WireTerm & { holder: Uint8Array; slots: number[] })[] }
  readonly digest?: {
    readonly informed: boolean
    readonly asks: boolean
    readonly parts: number[]
    readonly voters: number
    readonly silent: string[]
    readonly termSeconds: number
  }
  readonly prepare?: WireTerm & { readonly move: number; readonly slots: number[] }
  readonly ready?: number
  readonly refused?: number
  readonly flip?: WireTerm & {
    readonly move: number
    readonly prepared: number
    readonly slots: number[]
    readonly remainingMs: number
    readonly giver: string
  }
  readonly taken?: number
  readonly ask?: {
    readonly round: number
    readonly wants: (WireTerm & { slots: number[] })[]
    readonly asker: string
    readonly giver: string
    readonly voters: number
  }
  readonly grant?: {
    readonly round: number
    readonly slots: number[]
    readonly seenHigh: number
    readonly seenLow: number
  }
  readonly voters?: {
    readonly epoch: number
    readonly ids: string[]
    readonly next: string[]
    readonly asks: boolean
    readonly kept: boolean
    readonly seenHigh: number
    readonly seenLow: number
  }
  readonly propose?: WireBallot & { readonly next: string[] }
  readonly vote?: WireBallot & {
    readonly acceptedHigh: number
    readonly acceptedLow: number
    readonly next: string[]
    readonly kept: boolean
  }
}

interface WireBallot {
  readonly epoch: number
  readonly ballotHigh: number
  readonly ballotLow: number
}

/**
 * Returns a packet as the generated code takes it; declared without its types, which old compilers do
 * not find.
 */
function toWireRing({ name, message }: RingPacket): object {
  switch (message.kind) {
    case 'claims':
      return { name, claims: { claims: message.claims.map(toWireClaim) } }
    case 'digest': {
      const { informed, asks, parts, voters, silent = [], termSeconds = 0 } = message
      const hashes = { parts: parts.map((part) => part >>> 0), voters: voters >>> 0 }
      return { name, digest: { informed, asks, ...hashes, silent: [...silent], termSeconds } }
    }
    case 'prepare': {
      const { move, slots, term = NO_TERM } = message
      return { name, prepare: { move, slots: [...slots], ...toWireTerm(term) } }
    }
    case 'refused':
      return { name, refused: message.move }
    case 'ready':
      return { name, ready: message.move }
    case 'flip': {
      const { slots, term, remainingMs, ...rest } = message
      const left = Math.min(FOREVER, Math.max(0, Math.floor(remainingMs)))
      return { name, flip: { ...rest, slots: [...slots], ...toWireTerm(term), remainingMs: left } }
    }
    case 'taken':
      return { name, taken: message.move }
    case 'ask': {
      const { round, asker, giver, voters } = message
      const wants = message.wants.map((one) => ({ ...toWireTerm(one.term), slots: [...one.slots] }))
      return { name, ask: { round, wants, asker, giver, voters: voters >>> 0 } }
    }
    case 'grant': {
      const { round, slots, seen } = message
      const { termHigh: seenHigh, termLow: seenLow } = toWireTerm(seen)
      return { name, grant: { round, slots: [...slots], seenHigh, seenLow } }
    }
    case 'voters': {
      const { epoch, ids, next, asks, isKept: kept } = message
      const { termHigh: seenHigh, termLow: seenLow } = toWireTerm(message.seen)
      const lists = { ids: [...ids], next: [...next] }
      return { name, voters: { epoch, ...lists, asks, kept, seenHigh, seenLow } }
    }
    case 'propose': {
      const { epoch, next } = message
      return { name, propose: { epoch, next: [...next], ...toWireBallot(message.ballot) } }
    }
    case 'vote': {
      const { epoch, isKept: kept, accepted } = message
      const { termHigh: acceptedHigh, termLow: acceptedLow } = toWireTerm(accepted.ballot)
      const last = { acceptedHigh, acceptedLow, next: [...accepted.next] }
      return { name, vote: { epoch, kept, ...toWireBallot(message.ballot), ...last } }
    }
  }
}

/** Undefined if it holds no known message, or a slot beyond the 65,536 that a ring may have. */
function fromWireRing(wire: object): RingPacket | undefined {
  const packet = wire as WireRingPacket
  const message = messageOf(packet)
  if (message === undefined) return undefined
  return fits(message, MAX_SLOTS) ? { name: packet.name, message } : undefined
}

function messageOf(packet: WireRingPacket): RingMessage | undefined {
  const { claims, digest, prepare, ready, flip, taken, ask, grant } = packet
  const { voters, propose, vote, refused } = packet
  if (claims) return { kind: 'claims', claims: claims.claims.map(fromWireClaim) }
  if (digest) {
    const { informed, asks, parts, silent, termSeconds } = digest
    const hashes = { parts: parts.map((part) => part | 0), voters: digest.voters | 0 }
    const said = silent.length > 0 ? { silent } : {}
    const time = termSeconds > 0 ? { termSeconds } : {}
    return { kind: 'digest', informed, asks, ...hashes, ...time, ...said }
  }
  if (prepare) {
    const { move, slots } = prepare
    const term = fromWireTerm(prepare)
    return { kind: 'prepare', move, slots, ...(term !== NO_TERM && { term }) }
  }
  if (flip) {
    const { move, prepared, slots, remainingMs, giver } = flip
    const left = remainingMs === FOREVER ? Infinity : remainingMs
    const gift = { slots, term: fromWireTerm(flip), remainingMs: left, giver }
    return { kind: 'flip', move, prepared, ...gift }
  }
  if (ask) {
    const { round, asker, giver } = ask
    const hash = ask.voters | 0
    const wants = ask.wants.map((one) => ({ term: fromWireTerm(one), slots: one.slots }))
    return { kind: 'ask', round, wants, asker, giver, voters: hash }
  }
  if (grant) {
    const { round, slots, seenHigh: termHigh, seenLow: termLow } = grant
    return { kind: 'grant', round, slots, seen: fromWireTerm({ termHigh, termLow }) }
  }
  if (voters) {
    const { epoch, ids, next, asks, kept: isKept, seenHigh: termHigh, seenLow: termLow } = voters
    const seen = fromWireTerm({ termHigh, termLow })
    return { kind: 'voters', epoch, ids, next, asks, seen, isKept }
  }
  if (propose) {
    const { epoch, next } = propose
    return { kind: 'propose', epoch, ballot: fromWireBallot(propose), next }
  }
  if (vote) {
    const { epoch, next, kept: isKept, acceptedHigh: termHigh, acceptedLow: termLow } = vote
    const accepted = { ballot: fromWireTerm({ termHigh, termLow }), next }
    return { kind: 'vote', epoch, ballot: fromWireBallot(vote), accepted, isKept }
  }
  if (ready) return { kind: 'ready', move: ready }
  if (refused) return { kind: 'refused', move: refused }
  return taken ? { kind: 'taken', move: taken } : undefined
}

function toWireTerm(term: Term): WireTerm {
  return { termHigh: Number(term >> 32n), termLow: Number(BigInt.asUintN(32, term)) }
}

function fromWireTerm({ termHigh, termLow }: WireTerm): Term {
  return (BigInt(termHigh & 0x7fffffff) << 32n) | BigInt(termLow)
}

function toWireBallot(ballot: Term): Omit<WireBallot, 'epoch'> {
  const { termHigh: ballotHigh, termLow: ballotLow } = toWireTerm(ballot)
  return { ballotHigh, ballotLow }
}

function fromWireBallot({ ballotHigh: termHigh, ballotLow: termLow }: WireBallot): Term {
  return fromWireTerm({ termHigh, termLow })
}

function toWireClaim({ holder, term, slots }: Claim): gyre.RingClaim.$Properties {
  return { holder: Buffer.from(holder ?? ''), ...toWireTerm(term), slots: [...slots] }
}

function fromWireClaim(claim: WireTerm & { holder: Uint8Array; slots: number[] }): Claim {
  const holder = Buffer.from(claim.holder).toString()
  return {
    holder: holder === '' ? undefined : holder,
    term: fromWireTerm(claim),
    slots: claim.slots,
  }
}

/** Contents of a datagram, for people. */
export interface PacketDigest {
  /** `gossip` has nothing but news; `broken`: it cannot be read. */
  readonly kind: 'ping' | 'ack' | 'ping-req' | 'nack' | 'message' | 'gossip' | 'broken'
  /** The id of the member that a ping or ping-req is about. */
  readonly target?: string
  /** Sequence number of a ping, and of all that answers it. */
  readonly sequence?: number
  /** The subject of a message: a topic, `broadcasts`, `state`, or a ring with the kind of its message. */
  readonly about?: string
  /** News of members that it carries. */
  readonly news: readonly {
    readonly member: string
    readonly state: StateName
    readonly incarnation: number
  }[]
}

/** Reads a datagram of the membership protocol, as it was before it was encrypted. */
export function digestOf(bytes: Uint8Array): PacketDigest {
  const packet = safeDecode(bytes, gyre.Packet.decode)
  if (packet === undefined) return { kind: 'broken', news: [] }
  const news = packet.updates.map(({ id, word }) => {
    return {
      member: textOf(id),
      state: STATE_NAMES[stateOf(word!)],
      incarnation: incarnationOf(word!),
    }
  })
  const { ping, ack, pingReq, nack, message } = packet
  if (ping) return { kind: 'ping', target: textOf(ping.target), sequence: ping.sequence!, news }
  if (pingReq) {
    const { target, sequence } = pingReq
    return { kind: 'ping-req', target: textOf(target), sequence: sequence!, news }
  }
  if (ack) return { kind: 'ack', sequence: ack.sequence!, news }
  if (nack) return { kind: 'nack', sequence: nack.sequence!, news }
  if (message) return { kind: 'message', about: aboutOf(message), news }
  return { kind: 'gossip', news }
}

function aboutOf(message: Uint8Array): string {
  const packet = decodeUserPacket(message)
  if (packet === undefined) return 'nothing that can be read'
  const { datagram, broadcasts, facts, ring } = packet
  if (datagram.topic !== '') return `topic ${datagram.topic}`
  // On the wire the name of a ring ends with a hash of its options.
  if (ring !== undefined)
    return `ring ${ring.name.replace(/#[0-9a-f]{8}$/, '')}: ${ring.message.kind}`
  return broadcasts.length > 0 ? 'broadcasts' : facts.length > 0 ? 'state' : 'hashes of state'
}

function textOf(id: Uint8Array | null | undefined): string {
  return Buffer.from(id as Uint8Array).toString()
}
