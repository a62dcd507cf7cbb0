import { utf8Bytes } from '../../base/utf8.js'
import { CONNECT_PART, type Evidence, type MemberIndex, type SwimNode } from '../core/index.js'
import {
  NO_BYTES,
  type Connection,
  type Conversation,
  type Dialer,
  type Initiator,
} from './conversation.js'
import type { StreamMessage, StreamPing } from './messages.js'

/** Pings a member over TCP, because some networks drop UDP packets but allow TCP. */
export class PingInitiator implements Initiator {
  readonly isPing: boolean = true
  readonly connectTimeoutMs: number
  readonly receiveTimeoutMs: number
  /** True once the ping has succeeded or failed. */
  isDone = false
  private readonly node: SwimNode
  private readonly ping: StreamPing
  private readonly member: MemberIndex
  private readonly dialer: Dialer
  private startedAt = 0
  private isRetry = false

  constructor(
    node: SwimNode,
    dialer: Dialer,
    member: MemberIndex,
    ping: StreamPing,
    timeoutMs: number,
  ) {
    this.node = node
    this.dialer = dialer
    this.member = member
    this.ping = ping
    this.connectTimeoutMs = CONNECT_PART * timeoutMs
    this.receiveTimeoutMs = timeoutMs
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
    this.node.streamResponded(now, this.member, this.startedAt)
    this.node.told(now, this.member, ack)
  }

  /**
   * Retries the ping once. While a process is being killed, its kernel may still accept a
   * connection and then close it. The kernel refuses the second connection, which shows that the
   * process has exited.
   */
  private retry(): void {
    const { table } = this.node
    if (this.isRetry || !table.has(this.member)) return
    this.isRetry = true
    this.isDone = false
    this.dialer.dial(table.endpoint(this.member), this, table.id(this.member))
  }

  failed(now: number, evidence: Evidence | undefined): void {
    this.isDone = true
    if (evidence !== undefined) this.node.streamFailed(now, this.ping.sequence, evidence)
  }
}

/** Acknowledges a TCP ping that is addressed to this member. */
export class PingResponder implements Conversation {
  readonly receiveTimeoutMs: number = 0
  private readonly node: SwimNode

  constructor(node: SwimNode) {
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
