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

  constructor(change: KeyChange, timeoutMs: number) {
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
      return this.changeKeys(request, end)
    }
    this.greeted = true
    connection.send({ keyDone: { refusal: '' } })
  }

  private isTarget({ op, target }: KeyChange): boolean {
    if (target.length > 0) return isAddressedToUs(this.node, target)
    return op === HELLO.op || CLUSTER_WIDE_OPS.has(op)
  }
}
