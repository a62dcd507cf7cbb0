import { Backoff } from '../../base/backoff.js'
import { GyreError, errorMessage } from '../../base/error.js'
import { FLAG, entityName } from '../calls/call.js'
import type { DurableSequence, Ticket } from '../calls/call-sequence.js'
import type { CallOrigin } from '../client/entity-client.js'
import type { OutboxMessage } from '../records/entity-record.js'
import { MAX_VALUE_BYTES } from '../records/value-codec.js'

const MAX_MESSAGES = 1_024
/** The delay after a delivery has timed out. It doubles with each further timeout of the message. */
const RETRY_MS = 1_000
const MAX_RETRY_MS = 60_000

type Draft = Omit<OutboxMessage, 'caller' | 'seq'>

/** Delivers a message with the given identity. Rejects if the delivery is not confirmed in time. */
export type Deliver = (
  message: OutboxMessage,
  origin: Omit<CallOrigin, 'endsAt'>,
) => Promise<unknown>

interface OutboxDeps {
  readonly sequence: DurableSequence
  readonly deliver: Deliver
  /** Resolves after the given time, or earlier if the entity type closes. */
  readonly sleep: (ms: number) => Promise<void>
  readonly failed: (error: GyreError) => void
  readonly ended: (message: OutboxMessage, end: DeliveryEnd) => void
}

/**
 * How a delivery has ended. After `timeout`, the backoff has already elapsed. The outbox forgets the
 * length of the backoff when the entity becomes idle.
 */
export type DeliveryEnd = 'delivered' | 'failure' | 'timeout'

/**
 * Returns whether these messages fit into one outbox. The reserve doubles the limits, and is for
 * turns that handle a message. Without it, two full outboxes could wait for each other forever.
 */
export function fitsOutbox(messages: readonly Draft[], mayUseReserve = false): boolean {
  const factor = mayUseReserve ? 2 : 1
  let bytes = 0
  for (const { key, args } of messages) {
    for (const text of [key, ...args]) bytes += Buffer.byteLength(text)
  }
  return messages.length <= MAX_MESSAGES * factor && bytes <= MAX_VALUE_BYTES * factor
}

/** The failure of a turn whose messages would not even fit into an empty outbox. */
export function outboxLimitError(call: string): GyreError {
  const limit = `${MAX_MESSAGES} messages or ${MAX_VALUE_BYTES} bytes of keys and arguments`
  const advice = 'send the rest from an alarm'
  return new GyreError('MESSAGE_TOO_LARGE', `${call} sent more than ${limit}; ${advice}`)
}

/**
 * Delivers the committed messages of one entity. Each receiver gets one message at a time, so its
 * messages arrive in order, and an unavailable receiver delays no other.
 */
export class Outbox {
  /** The number of deliveries that are in flight or are waiting for their backoff. */
  deliveries = 0
  private readonly deps: OutboxDeps
  /** The tickets of the messages that were numbered here. Loaded messages have none. */
  private readonly tickets = new Map<OutboxMessage, Ticket>()
  /** The message for each receiver that is in flight, or whose removal is not yet committed. */
  private readonly current = new Map<string, OutboxMessage>()
  private readonly backoffs = new Map<OutboxMessage, Backoff>()

  constructor(deps: OutboxDeps) {
    this.deps = deps
  }

  /** Gives a new message its identity. */
  number(draft: Draft): OutboxMessage {
    const ticket = this.deps.sequence.take(entityName(draft.type, draft.key))
    const message = { ...draft, caller: ticket.caller, seq: ticket.seq }
    this.tickets.set(message, ticket)
    return message
  }

  /** Starts the deliveries that are possible now that the store holds exactly these messages. */
  committed(messages: readonly OutboxMessage[]): void {
    const stored = new Set(messages)
    for (const [receiver, message] of this.current) {
      if (stored.has(message)) continue
      this.current.delete(receiver)
      this.tickets.get(message)?.finish()
      this.tickets.delete(message)
      this.backoffs.delete(message)
    }
    for (const message of messages) {
      const receiver = entityName(message.type, message.key)
      if (!this.current.has(receiver)) void this.deliver(receiver, message)
    }
  }

  /** Leaves the remaining messages to the next activation, which may be on another member. */
  abandon(): void {
    for (const ticket of this.tickets.values()) this.deps.sequence.abandon(ticket)
  }

  private async deliver(receiver: string, message: OutboxMessage): Promise<void> {
    const { caller, seq, method } = message
    const ticket = this.tickets.get(message)
    const { floor = 0, rootFloor = 0 } = ticket ?? {}
    const flags = FLAG.repeated | FLAG.message | FLAG.durable
    let end: DeliveryEnd = 'delivered'
    this.current.set(receiver, message)
    this.deliveries++
    try {
      await this.deps.deliver(message, {
        caller,
        seq,
        step: '',
        floor,
        rootFloor,
        flags,
        chain: [],
        startedAt: 0,
      })
    } catch (cause) {
      const problem = `the message ${receiver}.${method}() could not be delivered, and will be retried`
      const { code } = cause as GyreError
      end = code === 'DEADLINE' ? 'timeout' : 'failure'
      if (ticket !== undefined) this.deps.sequence.abandon(ticket)
      this.deps.failed(new GyreError(code, `${problem}: ${errorMessage(cause)}`))
      if (end === 'timeout') await this.backOff(message)
      this.current.delete(receiver)
    }
    this.deliveries--
    this.deps.ended(message, end)
  }

  /** Leaves the receiver time for other calls, because the method may time out every time. */
  private backOff(message: OutboxMessage): Promise<void> {
    const backoff = this.backoffs.get(message) ?? new Backoff(RETRY_MS, MAX_RETRY_MS)
    this.backoffs.set(message, backoff)
    return this.deps.sleep(backoff.next())
  }
}
