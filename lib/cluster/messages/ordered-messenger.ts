import { GyreError, badOption } from '../../base/error.js'
import { checkOption, checkOptionNames } from '../../base/option-validation.js'
import { type EventNotifier, type Runtime, waitAtMost } from '../../runtime/index.js'
import type { MemberRoster } from '../members/member-roster.js'
import { FailedSessions } from './failed-sessions.js'
import type { HandlerRegistry } from './handler-registry.js'
import { type MessageCounters, checkTopic } from './message.js'
import {
  ORDERED_SENDER_NAMES,
  ORDERED_SENDER_ROWS,
  OrderedQueue,
  type OrderedSender,
  type OrderedSenderOptions,
} from './ordered-queue.js'
import { OrderedReceiver } from './ordered-receiver.js'

/** The internal topics that control the sessions of ordered senders, and carry their messages. */
const ORDERED_TOPIC = 'ordered'
export const BATCH_TOPIC = 'batch'

interface OrderedMessengerDeps {
  readonly id: string
  readonly runtime: Runtime
  readonly roster: Pick<MemberRoster, 'isLive'>
  readonly handlers: HandlerRegistry
  readonly counters: MessageCounters
  readonly notifier: EventNotifier
  /** Calls an internal handler that tolerates duplicates, on any member including this one. */
  readonly call: (to: string, topic: string, body: Uint8Array) => Promise<Uint8Array>
  /** Sends a call that gets no reply to another member. Returns false if it was not sent. */
  readonly push: (to: string, topic: string, body: Uint8Array) => boolean
}

/** Creates this member's ordered senders, and ties senders and receivers to its life cycle. */
export class OrderedMessenger {
  readonly receiver: OrderedReceiver
  private readonly deps: OrderedMessengerDeps
  /** Idle senders are not tracked, so that a sender that is never closed can be collected. */
  private readonly active = new Set<OrderedQueue>()
  private readonly failedSessions: FailedSessions

  constructor(deps: OrderedMessengerDeps) {
    this.deps = deps
    this.failedSessions = new FailedSessions((to, body) => deps.call(to, ORDERED_TOPIC, body))
    this.receiver = new OrderedReceiver(deps)
    deps.handlers.addInternal(ORDERED_TOPIC, (body, from) => this.receiver.answer(body, from))
  }

  /**
   * Creates a sender. See `Cluster.orderedSender`.
   * @throws GyreError `BAD_OPTION`, `UNKNOWN_MEMBER`
   */
  createSender(
    to: string,
    topic: string,
    options: OrderedSenderOptions,
    assertCanSend: () => void,
  ): OrderedSender {
    const { runtime, roster, counters, notifier, call } = this.deps
    checkTopic(topic)
    checkOptionNames(ORDERED_SENDER_NAMES, options, topic)
    const { timeoutMs = ORDERED_SENDER_ROWS.timeoutMs.default } = options
    const { onError = (error) => notifier.fault(error) } = options
    checkOption('timeoutMs', ORDERED_SENDER_ROWS.timeoutMs, timeoutMs)
    if (typeof onError !== 'function') throw badOption('onError: expected a function')
    if (!roster.isLive(to)) {
      throw new GyreError('UNKNOWN_MEMBER', `member "${to}" is unknown or no longer alive`)
    }
    const report = async (error: GyreError): Promise<void> => {
      counters.callsFailed++
      try {
        await onError(error)
      } catch (thrown) {
        notifier.fault(thrown, 'onError')
      }
    }
    return new OrderedQueue({
      to,
      topic,
      timeoutMs,
      runtime,
      counters,
      assertCanSend,
      active: this.active,
      failedSessions: this.failedSessions,
      isLive: (id) => roster.isLive(id),
      call: (body) => call(to, ORDERED_TOPIC, body),
      push: (body) => this.push(to, body),
      onError: (error) => void report(error),
    })
  }

  /** Resolves when all queued messages have been handled or the timeout has elapsed. */
  async flush(timeoutMs: number): Promise<void> {
    if (this.active.size === 0) return
    const flushes = [...this.active].map((queue) => queue.flush())
    await waitAtMost(this.deps.runtime, timeoutMs, Promise.allSettled(flushes))
  }

  forget(id: string): void {
    this.receiver.forget(id)
    this.failedSessions.forget(id)
  }

  stop(): void {
    this.receiver.stop()
    const error = new GyreError('MESSAGES_LOST', 'this member has shut down')
    for (const queue of this.active) queue.fail(error)
  }

  private push(to: string, body: Uint8Array): boolean {
    if (to !== this.deps.id) return this.deps.push(to, BATCH_TOPIC, body)
    // A local handler must not run while the sender is updating its state.
    queueMicrotask(() => this.receiver.accept(body, to))
    return true
  }
}
