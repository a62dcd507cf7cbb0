import { gyre } from '#proto/gyre'
import type { Cluster, ClusterOptions } from '../../lib/cluster/index.js'
import type { StreamMessage } from '../../lib/membership/conversations/index.js'
import {
  incarnationOf,
  NOTES,
  STATE_NAMES,
  stateOf,
  type ProtocolEventLog,
} from '../../lib/membership/core/index.js'
import type { RingMessage } from '../../lib/rings/ownership/index.js'
import { decodeStream, decodeUserPacket } from '../../lib/wire/index.js'
import { componentsOf } from '../support/components.js'
import { simulate, type SimulatedWorld } from '../../sim/index.js'

// Records the events in a small simulated cluster as a transcript, with one line per event:
//
//     +150 ms  a → b  ping [c suspect]     a datagram, with its piggybacked updates
//     +151 ms  b ⇒ c  ping                 a message on a connection
//     +152 ms  a: c is refused             an observation or a state change at one member
//
// Incarnations are relative to each member's start, so `c alive +1` means that c has raised its
// incarnation once.

const IDS = [...'abcdefghijklmnopqrst']
const text = (bytes?: Uint8Array | null): string => Buffer.from(bytes ?? []).toString()

/**
 * The protocol events to show in the transcript, each mapped to its text. An event is listed only
 * if it adds information that the lines for datagrams and state changes do not give.
 */
const TOLD = new Map<string, string>([
  ['streams refused', 'has a host that refuses streams'],
  ['stream unanswered', 'has a host that does not answer'],
  ['stream ended', 'has ended a watched stream'],
  ['gave no answer', 'has given no answer at all'],
  ['confirmed', 'is accused by one more'],
])

export interface Script {
  /** Number of members that have joined before the script starts. */
  readonly nodes: number
  /** Number of additional processes that the script can start. */
  readonly more?: number
  readonly seed?: number
  readonly options?: ClusterOptions
  /**
   * The members of interest. Lines that mention none of them are omitted. The default is all
   * members.
   */
  readonly about?: string
  /**
   * If set, only lines that contain this string are shown. An empty string shows only the script's
   * own lines.
   */
  readonly only?: string
  /** Whether to show pings and acks that carry no updates. */
  readonly probes?: boolean
  /** Runs the scenario. Nothing is recorded until it calls `begin`. */
  play(stage: Stage): Promise<void>
}

/** The simulated cluster and the transcript controls that a script can use. */
export interface Stage {
  readonly world: SimulatedWorld
  readonly clusters: Cluster[]
  /** Starts recording, and resets the transcript's clock to zero. */
  begin(): void
  /** Adds a line of commentary to the transcript. */
  say(line: string): void
  join(index: number, options?: ClusterOptions): Promise<Cluster>
}

/** Runs a script and returns the lines of its transcript. */
export async function play(script: Script): Promise<string[]> {
  const { nodes, more = 0, seed = 1, options = {} } = script
  const network = { latency: { kind: 'constant', ms: 1 } } as const
  const lines: string[] = []
  await simulate({ nodes: nodes + more, seed, network }, async (world) => {
    const writer = new Writer(world, script, lines)
    const join = async (index: number, own: ClusterOptions = {}): Promise<Cluster> => {
      const cluster = await world.join(index, { id: IDS[index], ...options, ...own })
      writer.attend(cluster)
      return cluster
    }
    const clusters = [await join(0, { seeds: [] })]
    for (let i = 1; i < nodes; i++) clusters.push(await join(i))
    await world.until(() => clusters.every(({ members }) => members.length === nodes), 20_000)
    await world.sleep(3_000)
    const begin = (): void => writer.begin()
    await script.play({ world, clusters, begin, say: (line) => writer.say(line), join })
  })
  return lines
}

class Writer {
  private readonly world: SimulatedWorld
  private readonly script: Script
  private readonly lines: string[]
  private from = Infinity
  private lastSpread = ''
  /** The updates that each member has already sent, so that repeats can be omitted. */
  private readonly told = new Set<string>()
  private readonly first = new Map<string, number>()

  constructor(world: SimulatedWorld, script: Script, lines: string[]) {
    this.world = world
    this.script = script
    this.lines = lines
    world.observe({
      sent: ({ source, target, bytes, length }) => {
        this.datagram(source, target, gyre.Packet.decode(bytes.slice(0, length)))
      },
      streamed: (source, target, bytes) => {
        const message = decodeStream(bytes)
        if (message !== undefined) this.write(`${this.way(source, '⇒', target)}  ${said(message)}`)
      },
      changed: (observer, subject, from, to) => {
        const { table } = world.engine(observer)
        const what =
          from === to ? `${STATE_NAMES[to]}, anew` : `${STATE_NAMES[from]} → ${STATE_NAMES[to]}`
        const id = table.id(subject)
        this.write(`${IDS[observer]}: ${id} ${what}${this.raised(id, table.word(subject))}`)
      },
    })
  }

  begin(): void {
    this.from = this.world.now
  }

  say(line: string): void {
    this.write(line, true)
  }

  /** Records the observations that a member's protocol engine makes about other members. */
  attend(cluster: Cluster): void {
    const { journal, node } = componentsOf(cluster).driver
    const note = journal.note.bind(journal)
    const heard: ProtocolEventLog['note'] = (now, kind, slot, detail) => {
      note(now, kind, slot, detail)
      const what = TOLD.get(NOTES[kind])
      if (what !== undefined) this.write(`${cluster.id}: ${node.table.id(slot)} ${what}`)
    }
    Object.assign(journal, { note: heard })
  }

  private datagram(source: number, target: number, packet: gyre.Packet): void {
    const updates = packet.updates.map((update) => {
      const word = (update.word ?? 0) | 0
      const id = text(update.id)
      return `${id} ${STATE_NAMES[stateOf(word)]}${this.raised(id, word)}`
    })
    const news = updates.length > 0 ? ` [${updates.join(', ')}]` : ''
    const what = bodyOf(packet)
    const isRoutine = news === '' && (what === 'ping' || what === 'ack')
    if (isRoutine && this.script.probes !== true) return
    const isNews = /^(gossip|jobs: (claims|digest)|broadcast|state of|hash)/.test(what)
    if (isNews) this.spread(source, target, `${what}${news}`)
    else this.write(`${this.way(source, '→', target)}  ${what}${news}`)
  }

  /**
   * Records a message. Copies sent to several members are merged into one line, and repeats are
   * omitted.
   */
  private spread(source: number, target: number, what: string): void {
    const key = `${this.world.now} ${source} ${what}`
    const last = this.lines.length - 1
    if (key === this.lastSpread && last >= 0) {
      this.lines[last] = this.lines[last].replace('  ' + what, `, ${IDS[target]}  ${what}`)
      return
    }
    if (this.told.has(`${source} ${what}`)) return
    const before = this.lines.length
    this.write(`${this.way(source, '→', target)}  ${what}`)
    if (this.lines.length === before) return
    this.told.add(`${source} ${what}`)
    this.lastSpread = key
  }

  private way(source: number, arrow: string, target: number): string {
    return `${IDS[source]} ${arrow} ${IDS[target]}`
  }

  /** Formats an incarnation as an offset from the member's initial incarnation. */
  private raised(id: string, word: number): string {
    const incarnation = incarnationOf(word)
    const first = this.first.get(id) ?? incarnation
    if (this.from === Infinity || !this.first.has(id)) this.first.set(id, incarnation)
    return incarnation === first ? '' : ` +${incarnation - first}`
  }

  private write(line: string, always: boolean = false): void {
    if (this.world.now < this.from) return
    const { about, only } = this.script
    if (!always && (only === '' || !line.includes(only ?? ''))) return
    const words = line.split(/[^\p{L}\d]+/u)
    if (!always && about !== undefined && ![...about].some((id) => words.includes(id))) return
    const at = `+${this.world.now - this.from} ms`
    this.lines.push(`${at.padEnd(9)} ${line}`)
    this.lastSpread = ''
  }
}

function bodyOf({ ping, ack, pingReq, nack, message }: gyre.Packet): string {
  if (ping) return 'ping'
  if (ack) return 'ack'
  if (pingReq) return `ping-req ${text(pingReq.target)}`
  if (nack) return 'nack'
  if (!message?.length) return 'gossip'
  const { datagram, broadcasts = [], facts = [], ring } = decodeUserPacket(message)!
  const parts = [
    datagram.topic !== '' && `datagram ${datagram.topic}`,
    ...broadcasts.map(({ origin, topic }) => `broadcast ${topic} of ${origin}`),
    ...facts.map(({ owner, upto }) => `state of ${owner} up to ${upto}`),
    ring && `${ring.name.replace(/#.*/, '')}: ${ringSays(ring.message as RingMessage)}`,
  ]
  return parts.filter(Boolean).join(', ') || 'hash of all states'
}

function ringSays(message: RingMessage): string {
  const count = (slots: readonly number[]): string => `${slots.length} slots`
  switch (message.kind) {
    case 'claims':
      return `claims ${message.claims.map(({ holder, slots }) => `${holder ?? 'none'} has ${count(slots)}`).join(', ')}`
    case 'digest':
      return message.asks ? 'digest, and yours?' : 'digest'
    case 'prepare':
      return `prepare for ${count(message.slots)}`
    case 'flip':
      return `${count(message.slots)} are yours`
    case 'ask':
      if (message.renews !== undefined) return 'renew all leases?'
      return `support me for ${count(message.wants.flatMap(({ slots }) => slots))}?`
    case 'grant':
      if (message.slots.length === 0 && message.digest !== undefined) return 'digest of the leases'
      return `granted ${count(message.slots)}`
    default:
      return message.kind
  }
}

function said(message: StreamMessage): string {
  if ('offer' in message) return message.offer.joining ? 'offer, joining' : 'offer'
  if ('answer' in message) {
    const { refusal, records, more } = message.answer
    return refusal !== ''
      ? `refused: ${refusal}`
      : `answer, ${records.length} records${more ? ', and more' : ''}`
  }
  if ('close' in message) return `close, ${message.close.records.length} records`
  if ('call' in message) return `call ${message.call.id} ${message.call.topic}`
  if ('reply' in message) {
    const { id, failure } = message.reply
    return `reply ${id}${failure === '' ? '' : ` ${failure}`}`
  }
  if ('channelOpened' in message) return message.channelOpened.refusal || 'channel is open'
  const [kind] = Object.keys(message)
  return { channelOpen: 'open a channel', watch: 'let me watch you' }[kind] ?? kind
}
