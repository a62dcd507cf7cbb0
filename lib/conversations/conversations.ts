import {
  CONNECT_PART,
  type Evidence,
  type MemberIndex,
  type ProtocolOptions,
  type SwimNode,
} from '../core/index.js'
import {
  type Conversation,
  type Dialler,
  type KeyChange,
  type Line,
  MESSAGE_MS,
  type Opener,
  type StreamMessage,
  type StreamPing,
} from './messages.js'
import { type ConversationParts, WatchAnswerer, Watches } from './crash-watches.js'
import { SyncAnswerer, SyncOpener } from './sync.js'
import { utf8Bytes } from '../base/utf8.js'

/** Maximum of stream pings at a time. Further ones are not sent: relays probe the target as well. */
const PINGS_MAX = 8
/** Members that may watch us at one time; further ones are turned away. */
const WATCHERS_MAX = 64

/**
 * The protocol's conversations with other members over streams, with a limit for each kind:
 *
 *     Outbox.streamPing ──► ping   ┐
 *     Outbox.sync ────────► repair ├──► Dialler: opens a stream, drives the conversation
 *     members change ─────► watches┘
 *     a stream has come in, and its first message ──► answerer ──► its driver does the same
 */
export class Conversations {
  readonly watches: Watches
  private readonly parts: ConversationParts
  private readonly protocol: ProtocolOptions
  private pings: PingOpener[] = []
  private repairing: SyncOpener | undefined
  private watchers = 0

  constructor(parts: ConversationParts, protocol: ProtocolOptions) {
    this.parts = parts
    this.protocol = protocol
    this.watches = new Watches(parts, protocol)
  }

  /** Implements `Outbox.streamPing`: pings a member over a stream. */
  ping(member: MemberIndex, sequence: number): void {
    this.pings = this.pings.filter(({ over }) => !over)
    if (this.pings.length === PINGS_MAX) return
    const { table } = this.parts.node
    const { relayBudgetMs } = this.protocol
    const target = utf8Bytes(table.id(member))
    const opener = new PingOpener(this.parts, { sequence, target, relayBudgetMs, member })
    this.pings.push(opener)
    this.parts.dialler.dial(table.endpoint(member), opener, table.id(member))
  }

  /** Implements `Outbox.sync`: repairs what differs between our view and a member's, one sync at a time. */
  repair(member: MemberIndex): void {
    if (this.repairing?.over === false) return
    const { table } = this.parts.node
    const to = table.endpoint(member)
    const openMs = 2 * this.protocol.periodMs
    const id = table.id(member)
    this.repairing = new SyncOpener(this.parts, { to, joining: false, openMs, expectedIds: [id] })
    this.parts.dialler.dial(to, this.repairing, id)
  }

  /**
   * The conversation that answers a stream opened by another process, chosen by its first message. The
   * caller then passes that message to it. Undefined: there is no answer to this message, it is meant
   * for another member, or too many members watch us.
   */
  answerer(first: StreamMessage, changeKeys: ChangeKeys): Conversation | undefined {
    const { node } = this.parts
    if (!node.started) return undefined
    if ('offer' in first) return new SyncAnswerer({ node })
    if ('ping' in first && isUs(node, first.ping.target)) return new PingAnswerer({ node })
    if ('watch' in first && isUs(node, first.watch.target) && this.watchers < WATCHERS_MAX) {
      this.watchers++
      return new WatchAnswerer({ ended: () => void this.watchers-- })
    }
    return 'keyChange' in first ? new KeyChangeAnswerer({ node, changeKeys }) : undefined
  }
}

/**
 * Whether a stream is meant for this member. It names its target, because another process may have
 * taken over the address.
 */
function isUs({ table, self }: SwimNode, target: Uint8Array): boolean {
  return table.find(target, 0, target.length) === self
}

/** Pings a member over a stream, since some networks lose datagrams but not streams. */
export class PingOpener implements Opener {
  readonly isPing: boolean = true
  readonly openMs: number
  readonly waitMs: number
  /** Whether the ping has ended, answered or not. */
  over = false
  private readonly node: SwimNode
  private readonly ping: StreamPing
  private readonly member: MemberIndex
  private readonly dialler: Dialler
  private begunAt = 0
  private isAgain = false

  constructor(
    { node, dialler }: ConversationParts,
    {
      member,
      ...ping
    }: StreamPing & { readonly relayBudgetMs: number; readonly member: MemberIndex },
  ) {
    this.node = node
    this.dialler = dialler
    this.member = member
    this.ping = ping
    this.openMs = CONNECT_PART * ping.relayBudgetMs
    this.waitMs = ping.relayBudgetMs
  }

  begin(now: number, line: Line): void {
    const { node, member } = this
    this.begunAt = now
    const { sequence, target } = this.ping
    const from = utf8Bytes(node.table.id(node.self))
    line.say({ ping: { sequence: sequence >>> 0, target, from, ...node.tellOf(member) } })
  }

  receive(now: number, message: StreamMessage | undefined, line: Line): void {
    this.over = true
    line.close()
    if (message === undefined && now < this.begunAt + this.waitMs) return this.again()
    const { sequence } = this.ping
    const ack = message && 'ack' in message ? message.ack : undefined
    if (ack === undefined || (ack.sequence | 0) !== sequence) return
    this.node.streamAck(now, sequence)
    this.node.told(now, this.member, ack)
  }

  /**
   * Tries once more: the system of a process that is being killed takes streams for a moment, and then ends
   * them. It refuses the next one.
   */
  private again(): void {
    const { table } = this.node
    if (this.isAgain || !table.has(this.member)) return
    this.isAgain = true
    this.over = false
    this.dialler.dial(table.endpoint(this.member), this, table.id(this.member))
  }

  failed(now: number, evidence: Evidence | undefined): void {
    this.over = true
    if (evidence !== undefined) this.node.streamFailed(now, this.ping.sequence, evidence)
  }
}

/** Answers a ping that names us. */
class PingAnswerer implements Conversation {
  readonly waitMs: number = 0
  private readonly node: SwimNode

  constructor({ node }: { readonly node: SwimNode }) {
    this.node = node
  }

  receive(now: number, message: StreamMessage | undefined, line: Line): void {
    if (message && 'ping' in message) {
      const { node } = this
      const { sequence, from = NO_BYTES } = message.ping
      const member = node.table.find(from, 0, from.length)
      line.say({ ack: { sequence, ...node.tellOf(member) } })
      node.told(now, member, message.ping)
    }
    line.close()
  }
}

const NO_BYTES = new Uint8Array(0)
/** The time that a rotation may take: it asks every member three times before it is answered. */
const ROTATION_MS = 120_000

/**
 * An attacker who has recorded a stream can replay its first message, but no later one. So a stream
 * starts with this message, which does nothing, and the key change comes second.
 */
const HELLO: KeyChange = { op: 'hello', key: NO_BYTES, id: '', force: false, target: NO_BYTES }

/** Changes of keys that the asked member has all members do, itself included. */
const FOR_ALL: ReadonlySet<string> = new Set(['rotate', 'install-all', 'use-all', 'remove-all'])

/** Asks another member to change its keys. */
export class KeyChangeOpener implements Opener {
  readonly openMs: number
  readonly waitMs: number
  /** Reason why the keys were not changed; empty once they were. */
  refusal = 'it does not answer'
  private readonly change: KeyChange
  private greeted = false

  constructor(options: { readonly change: KeyChange; readonly timeoutMs: number }) {
    const { change, timeoutMs } = options
    this.change = change
    this.openMs = timeoutMs
    this.waitMs = timeoutMs
  }

  begin(_now: number, line: Line): void {
    line.say({ keyChange: { ...HELLO, target: this.change.target } })
  }

  receive(_now: number, message: StreamMessage | undefined, line: Line): void {
    if (message !== undefined) {
      this.refusal = 'keyDone' in message ? message.keyDone.refusal : 'it sent an unexpected answer'
    }
    const goesOn = message !== undefined && this.refusal === '' && !this.greeted
    if (!goesOn) return line.close()
    this.greeted = true
    this.refusal = 'it does not answer'
    line.say({ keyChange: this.change })
  }

  failed(_now: number, _evidence: Evidence | undefined): void {
    this.refusal = 'it cannot be reached'
  }
}

/**
 * Carries out a key change requested by a holder of one of our keys. Calls `done` with the reason for a
 * refusal, or ''.
 */
export type ChangeKeys = (change: KeyChange, done: (refusal: string) => void) => void

/** Answers a `KeyChangeOpener`: first its hello, then the change. */
class KeyChangeAnswerer implements Conversation {
  waitMs: number = MESSAGE_MS
  private readonly parts: { readonly node: SwimNode; readonly changeKeys: ChangeKeys }
  private greeted = false

  constructor(parts: { readonly node: SwimNode; readonly changeKeys: ChangeKeys }) {
    this.parts = parts
  }

  receive(_now: number, message: StreamMessage | undefined, line: Line): void {
    const asked = message && 'keyChange' in message ? message.keyChange : undefined
    // No message, one of another kind, or a third one: the conversation is over.
    if (asked === undefined || this.waitMs === ROTATION_MS) return line.close()
    const end = (refusal: string): void => {
      line.say({ keyDone: { refusal } })
      line.close()
    }
    if (!this.greeted && asked.op !== HELLO.op) return end('expected a hello first')
    if (!this.isMeant(asked)) return end('another member is meant')
    if (this.greeted) {
      this.waitMs = ROTATION_MS
      return this.parts.changeKeys(asked, end)
    }
    this.greeted = true
    line.say({ keyDone: { refusal: '' } })
  }

  private isMeant({ op, target }: KeyChange): boolean {
    if (target.length > 0) return isUs(this.parts.node, target)
    return op === HELLO.op || FOR_ALL.has(op)
  }
}
