import { Backoff } from '../../base/backoff.js'
import { countOf } from '../../base/count-of.js'
import { GyreError, errorMessage } from '../../base/error.js'
import { Queue } from '../../base/queue.js'
import {
  CoalescingTimer,
  type EventNotifier,
  type Runtime,
  sleep,
  waitUntil,
} from '../../runtime/index.js'
import { type Datagram, decodeDatagrams, encodeDatagrams } from '../../wire/index.js'
import type { CallBacklog } from './call-backlog.js'
import type { HandlerRegistry } from './handler-registry.js'
import { CallerVisibleError, type MessageCounters } from './message.js'
import { MESSAGE_OVERHEAD_BYTES } from './ordered-session.js'

/** The internal topic that carries the batches. */
const MESSAGES_TOPIC = 'messages'
/** The time within which a member must confirm a batch. */
const CONFIRM_TIMEOUT_MS = 30_000
/** A batch that was not sent is retried for a short time, because the receiver may not know a new sender yet. */
const RETRY = { firstMs: 100, totalMs: 2_000 }
/** The limits of a batch. A larger message travels alone. */
const MAX_BATCH = { messages: 256, bytes: 256 * 1_024 }
/** No further batch is sent while this much is unconfirmed, so the messages leave room for requests. */
const MAX_IN_FLIGHT = { batches: 8, bytes: 1_024 * 1_024 }
/** From this size of an outbox, `send` waits for room. */
const HIGH_WATER_BYTES = 4 * 1_024 * 1_024
/** From this size of an outbox, messages are dropped. Only a program that does not await `send` reaches it. */
const MAX_OUTBOX_BYTES = 64 * 1_024 * 1_024
/** The losses of this period share one fault for each receiver. */
const REPORT_DELAY_MS = 250
const NO_BYTES = new Uint8Array(0)

/** The unconfirmed messages to one member. */
interface Outbox {
  readonly to: string
  readonly queue: Queue<Datagram>
  /** The count and the size include the batches in flight. */
  count: number
  bytes: number
  batchesInFlight: number
  bytesInFlight: number
  readonly awaitingRoom: (() => void)[]
}

interface Loss {
  count: number
  readonly cause: unknown
}

interface OneWayMessengerDeps {
  readonly runtime: Runtime
  readonly handlers: HandlerRegistry
  readonly backlog: CallBacklog
  readonly counters: MessageCounters
  readonly notifier: Pick<EventNotifier, 'fault'>
  readonly call: (
    to: string,
    topic: string,
    body: Uint8Array,
    timeoutMs: number,
  ) => Promise<unknown>
}

/**
 * Carries the messages of `Cluster.send` over TCP. The receiver confirms a batch when it has started the
 * handlers, and the sender reports every message without a confirmation. No batch is sent twice, so a
 * message is handled at most once.
 */
export class OneWayMessenger {
  private readonly deps: OneWayMessengerDeps
  /** Contains no empty outbox. */
  private readonly outboxes = new Map<string, Outbox>()
  private readonly losses = new Map<string, Loss>()
  private readonly reportTimer: CoalescingTimer
  private isStopped = false

  constructor(deps: OneWayMessengerDeps) {
    this.deps = deps
    this.reportTimer = new CoalescingTimer(deps.runtime, () => this.report())
    deps.handlers.addInternal(MESSAGES_TOPIC, (batch, from) => this.receive(batch, from))
  }

  /** Queues a message. Returns a promise if the caller should wait before it sends the next message. */
  send(to: string, topic: string, body: Uint8Array): Promise<void> | undefined {
    const outbox = this.outboxes.get(to) ?? this.open(to)
    if (outbox.bytes >= MAX_OUTBOX_BYTES) {
      const why = `${MAX_OUTBOX_BYTES} bytes are already waiting, so await each call of send()`
      return void this.noteLoss(to, 1, new GyreError('BUSY', why))
    }
    const message = { topic, body: Buffer.from(body) }
    outbox.queue.push(message)
    outbox.count++
    outbox.bytes += sizeOf(message)
    this.sendBatches(outbox)
    if (outbox.bytes < HIGH_WATER_BYTES) return undefined
    return new Promise((resolve) => outbox.awaitingRoom.push(resolve))
  }

  /** Resolves when all messages have been confirmed or lost, or when the timeout has elapsed. */
  async flush(timeoutMs: number): Promise<void> {
    const isDone = (): boolean => this.outboxes.size === 0
    if (!isDone()) await waitUntil(this.deps.runtime, isDone, { intervalMs: 5, timeoutMs })
  }

  /** Reports all unconfirmed messages now, because the process may be about to exit. */
  stop(): void {
    for (const { to, count, queue, awaitingRoom } of this.outboxes.values()) {
      this.noteLoss(to, count, new GyreError('CLOSED', 'this member has shut down'))
      queue.clear()
      for (const resume of awaitingRoom) resume()
    }
    this.outboxes.clear()
    this.isStopped = true
    this.reportTimer.stop()
    this.report()
  }

  private open(to: string): Outbox {
    const queue = new Queue<Datagram>()
    const outbox = {
      to,
      queue,
      count: 0,
      bytes: 0,
      batchesInFlight: 0,
      bytesInFlight: 0,
      awaitingRoom: [],
    }
    this.outboxes.set(to, outbox)
    return outbox
  }

  private sendBatches(outbox: Outbox): void {
    const { queue } = outbox
    while (queue.first !== undefined && hasWindow(outbox)) {
      const batch: Datagram[] = []
      let bytes = 0
      do {
        bytes += sizeOf(queue.first)
        batch.push(queue.shift() as Datagram)
      } while (
        queue.first !== undefined &&
        batch.length < MAX_BATCH.messages &&
        bytes + sizeOf(queue.first) <= MAX_BATCH.bytes
      )
      void this.sendBatch(outbox, batch, bytes)
    }
  }

  private async sendBatch(outbox: Outbox, batch: Datagram[], bytes: number): Promise<void> {
    const { to } = outbox
    outbox.batchesInFlight++
    outbox.bytesInFlight += bytes
    try {
      await this.transmit(to, encodeDatagrams(batch))
    } catch (error) {
      this.noteLoss(to, batch.length, error)
    }
    outbox.batchesInFlight--
    outbox.bytesInFlight -= bytes
    outbox.bytes -= bytes
    outbox.count -= batch.length
    if (outbox.count === 0) this.outboxes.delete(to)
    this.sendBatches(outbox)
    if (outbox.bytes < HIGH_WATER_BYTES)
      for (const resume of outbox.awaitingRoom.splice(0)) resume()
  }

  private async transmit(to: string, body: Uint8Array): Promise<unknown> {
    const { call, runtime } = this.deps
    const [backoff, endsAt] = [new Backoff(RETRY.firstMs, Infinity), runtime.now() + RETRY.totalMs]
    for (;;) {
      try {
        return await call(to, MESSAGES_TOPIC, body, CONFIRM_TIMEOUT_MS)
      } catch (error) {
        const delayMs = backoff.next()
        const isUnsent = (error as GyreError).code === 'UNREACHABLE'
        if (!isUnsent || this.isStopped || runtime.now() + delayMs > endsAt) throw error
        await sleep(runtime, delayMs)
      }
    }
  }

  private noteLoss(to: string, count: number, cause: unknown): void {
    if (this.isStopped) return
    const loss = this.losses.getOrInsert(to, { count: 0, cause })
    loss.count += count
    this.deps.counters.callsFailed += count
    this.reportTimer.schedule(REPORT_DELAY_MS)
  }

  private report(): void {
    const losses = [...this.losses]
    this.losses.clear()
    for (const [to, { count, cause }] of losses) {
      const what = `${countOf(count, 'message')} to "${to}" may not have arrived`
      this.deps.notifier.fault(
        new GyreError('MESSAGES_LOST', `${what}: ${errorMessage(cause)}`, { cause }),
      )
    }
  }

  private async receive(bytes: Uint8Array, from: string): Promise<Uint8Array> {
    const { backlog, counters, handlers, runtime } = this.deps
    const batch = decodeDatagrams(bytes)
    if (batch === undefined) {
      counters.messagesMalformed++
      throw new CallerVisibleError('BAD_BODY', 'the messages are malformed')
    }
    const lane = `messages ${from}`
    const caller = { endsAt: runtime.now() + CONFIRM_TIMEOUT_MS, isAborted: false }
    const starts = batch.map(async ({ topic, body }) => {
      const now = runtime.now()
      const turn = backlog.mustWait(lane, now) && handlers.waitForTurn(topic, lane, caller, now)
      if (turn && !((await turn) && !this.isStopped)) return false
      void handlers.deliver(topic, body, from, 'send')
      return true
    })
    if ((await Promise.all(starts)).every(Boolean)) return NO_BYTES
    throw new CallerVisibleError('BUSY', 'the messages have waited too long for the CPU')
  }
}

function hasWindow({ batchesInFlight, bytesInFlight }: Outbox): boolean {
  return batchesInFlight < MAX_IN_FLIGHT.batches && bytesInFlight < MAX_IN_FLIGHT.bytes
}

function sizeOf({ topic, body }: Datagram): number {
  return topic.length + body.length + MESSAGE_OVERHEAD_BYTES
}
