import type { Evidence, SwimNode } from '../core/index.js'
import {
  isAddressedToUs,
  MESSAGE_TIMEOUT_MS,
  NO_BYTES,
  type Connection,
  type Conversation,
  type Initiator,
} from './conversation.js'
import type { KeyChange, StreamMessage } from './messages.js'

/**
 * Timeout for a change of encryption keys. The timeout is long because a member that rotates the
 * keys must send three rounds of requests to every other member before it can respond.
 */
const ROTATION_TIMEOUT_MS = 120_000

/**
 * A no-op message that precedes every key change. An attacker who has recorded a connection can
 * replay only the first message of that connection, so the actual key change is sent as the second
 * message. By then the connection can use TLS, so that the old key does not reveal the new key.
 */
const HELLO: KeyChange = { op: 'hello', key: NO_BYTES, id: '', force: false, target: NO_BYTES }

/** Operations that the receiving member applies to the whole cluster, including itself. */
const CLUSTER_WIDE_OPS: ReadonlySet<string> = new Set([
  'rotate',
  'install-all',
  'use-all',
  'remove-all',
])

/** Asks another member to change its encryption keys. */
export class KeyChangeInitiator implements Initiator {
  readonly connectTimeoutMs: number
  readonly receiveTimeoutMs: number
  /** The reason why the key change failed, or an empty string once it has succeeded. */
  refusal = 'the member did not respond'
  private readonly change: KeyChange
  private greeted = false

  constructor(change: KeyChange, timeoutMs: number) {
    this.change = change
    this.connectTimeoutMs = timeoutMs
    this.receiveTimeoutMs = timeoutMs
  }

  begin(_now: number, connection: Connection): void {
    connection.offerTls?.()
    connection.send({ keyChange: { ...HELLO, target: this.change.target } })
  }

  receive(_now: number, message: StreamMessage | undefined, connection: Connection): void {
    if (message !== undefined) {
      this.refusal =
        'keyDone' in message ? message.keyDone.refusal : 'the member sent an unexpected response'
    }
    const goesOn = message !== undefined && this.refusal === '' && !this.greeted
    if (!goesOn) return connection.close()
    this.greeted = true
    this.refusal = 'the member did not respond'
    connection.send({ keyChange: this.change })
  }

  failed(_now: number, _evidence: Evidence | undefined): void {
    this.refusal = 'the member is unreachable'
  }
}

/**
 * A function that applies a key change at the request of a peer. The peer is known to hold one of
 * our encryption keys. The function must call `done` with an empty string on success, or with the
 * reason for rejecting the change.
 */
export type ChangeKeys = (change: KeyChange, done: (refusal: string) => void) => void

/**
 * Handles a key change request, which consists of a hello message followed by the change itself.
 */
export class KeyChangeResponder implements Conversation {
  receiveTimeoutMs: number = MESSAGE_TIMEOUT_MS
  private greeted = false
  private readonly node: SwimNode
  private readonly changeKeys: ChangeKeys

  constructor(node: SwimNode, changeKeys: ChangeKeys) {
    this.node = node
    this.changeKeys = changeKeys
  }

  receive(_now: number, message: StreamMessage | undefined, connection: Connection): void {
    const request = message && 'keyChange' in message ? message.keyChange : undefined
    // Close the connection if it timed out, if the message has the wrong type, or if the change was
    // already received.
    if (request === undefined || this.receiveTimeoutMs === ROTATION_TIMEOUT_MS)
      return connection.close()
    const end = (refusal: string): void => {
      connection.send({ keyDone: { refusal } })
      connection.close()
    }
    if (!this.greeted && request.op !== HELLO.op)
      return end('a key change must start with a hello message')
    if (!this.isTarget(request)) return end('the key change is addressed to a different member')
    if (this.greeted) {
      this.receiveTimeoutMs = ROTATION_TIMEOUT_MS
      return this.changeKeys(request, end)
    }
    this.greeted = true
    connection.acceptTls?.()
    connection.send({ keyDone: { refusal: '' } })
  }

  private isTarget({ op, target }: KeyChange): boolean {
    if (target.length > 0) return isAddressedToUs(this.node, target)
    return op === HELLO.op || CLUSTER_WIDE_OPS.has(op)
  }
}
