import {
  CONNECT_PART,
  type Evidence,
  type MemberIndex,
  type ProtocolOptions,
  type SwimNode,
} from '../core/index.js'
import {
  type Conversation,
  type Dialer,
  type KeyChange,
  type Connection,
  MESSAGE_TIMEOUT_MS,
  type Initiator,
  type StreamMessage,
  type StreamPing,
} from './messages.js'
import { type ConversationDeps, WatchResponder, CrashWatches } from './crash-watches.js'
import { SyncResponder, SyncInitiator } from './sync.js'
import { utf8Bytes } from '../base/utf8.js'

/** Maximum of stream pings at a time. Further ones are not sent: relays probe the target as well. */
const MAX_PINGS = 8
/** Members that may watch us at one time; further ones are turned away. */
const MAX_WATCHERS = 64

/**
 * The protocol's conversations with other members over streams, with a limit for each kind:
 *
 *     Outbox.streamPing ──► ping   ┐
 *     Outbox.sync ────────► repair ├──► Dialler: opens a stream, drives the conversation
 *     members change ─────► watches┘
 *     a stream has come in, and its first message ──► answerer ──► its driver does the same
 */
export class ConversationManager {
  readonly watches: CrashWatches
  private readonly parts: ConversationDeps
  private readonly protocol: ProtocolOptions
  private pings: PingInitiator[] = []
  private repairing: SyncInitiator | undefined
  private watchers = 0

  constructor(parts: ConversationDeps, protocol: ProtocolOptions) {
    this.parts = parts
    this.protocol = protocol
    this.watches = new CrashWatches(parts, protocol)
  }

  /** Implements `Outbox.streamPing`: pings a member over a stream. */
  ping(member: MemberIndex, sequence: number): void {
    this.pings = this.pings.filter(({ isDone: over }) => !over)
    if (this.pings.length === MAX_PINGS) return
    const { table } = this.parts.node
    const { relayBudgetMs } = this.protocol
    const target = utf8Bytes(table.id(member))
    const initiator = new PingInitiator(this.parts, { sequence, target, relayBudgetMs, member })
    this.pings.push(initiator)
    this.parts.dialler.dial(table.endpoint(member), initiator, table.id(member))
  }

  /** Implements `Outbox.sync`: repairs what differs between our view and a member's, one sync at a time. */
  repair(member: MemberIndex): void {
    if (this.repairing?.isDone === false) return
    const { table } = this.parts.node
    const to = table.endpoint(member)
    const openMs = 2 * this.protocol.periodMs
    const id = table.id(member)
    this.repairing = new SyncInitiator(this.parts, {
      to,
      joining: false,
      openMs,
      expectedIds: [id],
    })
    this.parts.dialler.dial(to, this.repairing, id)
  }

  /**
   * The conversation that answers a stream opened by another process, chosen by its first message. The
   * caller then passes that message to it. Undefined: there is no answer to this message, it is meant
   * for another member, or too many members watch us.
   */
  createResponder(first: StreamMessage, changeKeys: ChangeKeys): Conversation | undefined {
    const { node } = this.parts
    if (!node.started) return undefined
    if ('offer' in first) return new SyncResponder({ node })
    if ('ping' in first && isAddressedToUs(node, first.ping.target))
      return new PingResponder({ node })
    if (
      'watch' in first &&
      isAddressedToUs(node, first.watch.target) &&
      this.watchers < MAX_WATCHERS
    ) {
      this.watchers++
      return new WatchResponder({ onClosed: () => void this.watchers-- })
    }
    return 'keyChange' in first ? new KeyChangeResponder({ node, changeKeys }) : undefined
  }
}

/**
 * Whether a stream is meant for this member. It names its target, because another process may have
 * taken over the address.
 */
function isAddressedToUs({ table, self }: SwimNode, target: Uint8Array): boolean {
  return table.find(target, 0, target.length) === self
}

/** Pings a member over a stream, since some networks lose datagrams but not streams. */
export class PingInitiator implements Initiator {
  readonly isPing: boolean = true
  readonly connectTimeoutMs: number
  readonly receiveTimeoutMs: number
  /** Whether the ping has ended, answered or not. */
  isDone = false
  private readonly node: SwimNode
  private readonly ping: StreamPing
  private readonly member: MemberIndex
  private readonly dialler: Dialer
  private startedAt = 0
  private isRetry = false

  constructor(
    { node, dialler }: ConversationDeps,
    {
      member,
      ...ping
    }: StreamPing & { readonly relayBudgetMs: number; readonly member: MemberIndex },
  ) {
    this.node = node
    this.dialler = dialler
    this.member = member
    this.ping = ping
    this.connectTimeoutMs = CONNECT_PART * ping.relayBudgetMs
    this.receiveTimeoutMs = ping.relayBudgetMs
  }

  begin(now: number, connection: Connection): void {
    const { node, member } = this
    this.startedAt = now
    const { sequence, target } = this.ping
    const from = utf8Bytes(node.table.id(node.self))
    connection.send({ ping: { sequence: sequence >>> 0, target, from, ...node.tellOf(member) } })
  }

  receive(now: number, message: StreamMessage | undefined, connection: Connection): void {
    this.isDone = true
    connection.close()
    if (message === undefined && now < this.startedAt + this.receiveTimeoutMs) return this.retry()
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
  private retry(): void {
    const { table } = this.node
    if (this.isRetry || !table.has(this.member)) return
    this.isRetry = true
    this.isDone = false
    this.dialler.dial(table.endpoint(this.member), this, table.id(this.member))
  }

  failed(now: number, evidence: Evidence | undefined): void {
    this.isDone = true
    if (evidence !== undefined) this.node.streamFailed(now, this.ping.sequence, evidence)
  }
}

/** Answers a ping that names us. */
class PingResponder implements Conversation {
  readonly receiveTimeoutMs: number = 0
  private readonly node: SwimNode

  constructor({ node }: { readonly node: SwimNode }) {
    this.node = node
  }

  receive(now: number, message: StreamMessage | undefined, connection: Connection): void {
    if (message && 'ping' in message) {
      const { node } = this
      const { sequence, from = NO_BYTES } = message.ping
      const member = node.table.find(from, 0, from.length)
      connection.send({ ack: { sequence, ...node.tellOf(member) } })
      node.told(now, member, message.ping)
    }
    connection.close()
  }
}

const NO_BYTES = new Uint8Array(0)
/** The time that a rotation may take: it asks every member three times before it is answered. */
const ROTATION_TIMEOUT_MS = 120_000

/**
 * An attacker who has recorded a stream can replay its first message, but no later one. So a stream
 * starts with this message, which does nothing, and the key change comes second.
 */
const HELLO: KeyChange = { op: 'hello', key: NO_BYTES, id: '', force: false, target: NO_BYTES }

/** Changes of keys that the asked member has all members do, itself included. */
const CLUSTER_WIDE_OPS: ReadonlySet<string> = new Set([
  'rotate',
  'install-all',
  'use-all',
  'remove-all',
])

/** Asks another member to change its keys. */
export class KeyChangeInitiator implements Initiator {
  readonly connectTimeoutMs: number
  readonly receiveTimeoutMs: number
  /** Reason why the keys were not changed; empty once they were. */
  refusal = 'it does not answer'
  private readonly change: KeyChange
  private greeted = false

  constructor(options: { readonly change: KeyChange; readonly timeoutMs: number }) {
    const { change, timeoutMs } = options
    this.change = change
    this.connectTimeoutMs = timeoutMs
    this.receiveTimeoutMs = timeoutMs
  }

  begin(_now: number, connection: Connection): void {
    connection.send({ keyChange: { ...HELLO, target: this.change.target } })
  }

  receive(_now: number, message: StreamMessage | undefined, connection: Connection): void {
    if (message !== undefined) {
      this.refusal = 'keyDone' in message ? message.keyDone.refusal : 'it sent an unexpected answer'
    }
    const goesOn = message !== undefined && this.refusal === '' && !this.greeted
    if (!goesOn) return connection.close()
    this.greeted = true
    this.refusal = 'it does not answer'
    connection.send({ keyChange: this.change })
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
class KeyChangeResponder implements Conversation {
  receiveTimeoutMs: number = MESSAGE_TIMEOUT_MS
  private readonly parts: { readonly node: SwimNode; readonly changeKeys: ChangeKeys }
  private greeted = false

  constructor(parts: { readonly node: SwimNode; readonly changeKeys: ChangeKeys }) {
    this.parts = parts
  }

  receive(_now: number, message: StreamMessage | undefined, connection: Connection): void {
    const request = message && 'keyChange' in message ? message.keyChange : undefined
    // No message, one of another kind, or a third one: the conversation is over.
    if (request === undefined || this.receiveTimeoutMs === ROTATION_TIMEOUT_MS)
      return connection.close()
    const end = (refusal: string): void => {
      connection.send({ keyDone: { refusal } })
      connection.close()
    }
    if (!this.greeted && request.op !== HELLO.op) return end('expected a hello first')
    if (!this.isTarget(request)) return end('another member is meant')
    if (this.greeted) {
      this.receiveTimeoutMs = ROTATION_TIMEOUT_MS
      return this.parts.changeKeys(request, end)
    }
    this.greeted = true
    connection.send({ keyDone: { refusal: '' } })
  }

  private isTarget({ op, target }: KeyChange): boolean {
    if (target.length > 0) return isAddressedToUs(this.parts.node, target)
    return op === HELLO.op || CLUSTER_WIDE_OPS.has(op)
  }
}
