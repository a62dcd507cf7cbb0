import { CrashLimit, MAX_CRASHES } from '../../base/crash-limit.js'
import { GyreError, errorMessage } from '../../base/error.js'
import {
  FLAG,
  type Outcome,
  OwnerLostError,
  entityName,
  isCrashError,
  isRetry,
} from '../calls/call.js'
import type { DurableSequence, Ticket } from '../calls/call-sequence.js'
import type { Deadlines } from '../calls/deadlines.js'
import { backgroundDelayMs, crashDelayMs, maxCrashDelayMs } from '../calls/retry-delays.js'
import type { CallOrigin } from '../client/entity-client.js'
import type { EntityDefinition } from '../definition/entity-definition.js'
import type { EntityRecord, OutboxMessage } from '../records/entity-record.js'
import type { FailureLog } from '../reports/failure-log.js'
import type { HostCounters, TurnReporter } from '../reports/turn-reporter.js'

/** The most messages that travel to one receiver together. */
const MAX_BATCH = 512
/** The longest time for which an outbox sleeps before it verifies its record again. */
const MAX_SLEEP_MS = 75_000

type Draft = Omit<OutboxMessage, 'caller' | 'seq'>

/**
 * Delivers a message with the given identity. Resolves with false if the message was not handled and
 * will not be retried, and rejects if the delivery is not confirmed in time or has lost an owner.
 */
export type Deliver = (
  message: OutboxMessage,
  origin: Omit<CallOrigin, 'endsAt'>,
) => Promise<unknown>

/** The services that the outboxes of a type share. */
export interface OutboxHost {
  readonly definition: EntityDefinition
  readonly deadlines: Deadlines
  readonly sequence: DurableSequence
  readonly deliver: Deliver
  readonly counters: HostCounters
  readonly failures: FailureLog
  readonly reporter: TurnReporter
  /** The outboxes that are open on this member. */
  readonly outboxes: Set<Outbox>
  now(): number
  wallMs(): number
  owns(key: string): boolean
  /** Whether a time on the wall clock lies before the moment at which this member acquired the slot. */
  predatesOwnership(slot: number, wallMs: number): boolean
}

/** The lane of the sender. */
interface Sender {
  /** Requests a commit of the working copy, or only its verification. `resume` must follow. */
  commit(isChanged: boolean, done: (outcome: Outcome) => void): void
  resume(): void
}

/** The deliveries to one receiver. */
interface Route {
  /** Whether a batch is in flight, is waiting for its backoff, or is being removed. */
  isBusy: boolean
  /** The size of the next batch. It shrinks if the receiver handles only part of a batch. */
  window: number
  /** The number of consecutive batches that have failed. */
  failures: number
  /** The owners that were lost during a delivery, and the messages that may have caused that. */
  crashes: { readonly limit: CrashLimit; readonly suspects: Set<OutboxMessage> } | undefined
}

/**
 * Delivers the committed messages of one entity. Each receiver gets one batch at a time, so an
 * unavailable receiver delays no other. Only the first message of a batch is retried. Each further
 * message names its predecessor and runs only after it, so the messages arrive in order.
 *
 * A message may already have ended a process if it was sent before this member acquired the slot, or
 * if its receiver's owner was lost during a delivery. Its next delivery could end this member, so it
 * is counted in the record first, in the same way as an `AlarmAttempt`.
 */
export class Outbox {
  /** The number of batches that are in flight or are waiting for their backoff. */
  deliveries = 0
  /** The working copy that contains the messages. */
  readonly record: EntityRecord
  private readonly host: OutboxHost
  private readonly entity: { readonly key: string; readonly slot: number }
  private readonly sender: Sender
  /** The tickets of the messages that were numbered here. Loaded messages have none. */
  private readonly tickets = new Map<OutboxMessage, Ticket>()
  private readonly routes = new Map<string, Route>()
  /** True for a message that has lost an owner, and false once a counted delivery has ended safely. */
  private readonly suspicions = new WeakMap<OutboxMessage, boolean>()
  private isAbandoned = false

  constructor(host: OutboxHost, entity: Outbox['entity'], record: EntityRecord, sender: Sender) {
    this.host = host
    this.entity = entity
    this.record = record
    this.sender = sender
    host.outboxes.add(this)
  }

  /** Gives a new message its identity. */
  number(draft: Draft): OutboxMessage {
    const ticket = this.host.sequence.take(receiverOf(draft))
    const message = { ...draft, caller: ticket.caller, seq: ticket.seq, sentAt: this.host.wallMs() }
    this.tickets.set(message, ticket)
    return message
  }

  /** Starts the deliveries that are possible now that the store holds exactly these messages. */
  committed(messages: readonly OutboxMessage[]): void {
    if (!this.isWanted()) return
    // The failure may have been recorded by an earlier outbox of the entity.
    if (messages.length === 0) this.host.failures.clear(this.entity.key, 'message')
    const batches = new Map<string, OutboxMessage[]>()
    for (const message of messages) {
      const receiver = receiverOf(message)
      if (this.routes.get(receiver)?.isBusy) continue
      if (!batches.has(receiver)) batches.set(receiver, [])
      batches.get(receiver)?.push(message)
    }
    for (const [receiver, { isBusy }] of this.routes) {
      if (!isBusy && !batches.has(receiver)) this.routes.delete(receiver)
    }
    for (const [receiver, waiting] of batches) void this.serve(receiver, waiting)
  }

  /** Leaves the remaining messages to the next activation, which may be on another member. */
  abandon(): void {
    this.isAbandoned = true
    this.host.outboxes.delete(this)
    for (const ticket of this.tickets.values()) this.host.sequence.abandon(ticket)
  }

  // A commit by a former owner would only make the new owner repeat a turn.
  private readonly isWanted = (): boolean => !this.isAbandoned && this.host.owns(this.entity.key)

  /** Delivers one batch or waits for its time, and then commits the result, which starts the next. */
  private async serve(receiver: string, waiting: readonly OutboxMessage[]): Promise<void> {
    const route = this.routes.get(receiver) ?? newRoute()
    const [first] = waiting
    this.limitDelay(first)
    const delayMs = (first.retryAt ?? 0) - this.host.wallMs()
    this.routes.set(receiver, route)
    route.isBusy = true
    this.deliveries++
    if (delayMs > 0) {
      const problem = `was in flight when a member stopped, and may have caused that (unfinished attempts: ${first.attempts}); it will be retried in ${Math.ceil(delayMs / 1_000)} s`
      this.report(first, 'HANDLER_FAILED', problem)
      await this.sleep(Math.min(delayMs, MAX_SLEEP_MS))
      this.conclude(route, [], false)
    } else await this.attempt(route, this.nextBatch(route, waiting))
    this.deliveries--
    this.sender.resume()
  }

  /** A retry time from a clock that was ahead of this one must not extend the crash delay. */
  private limitDelay(message: OutboxMessage): void {
    const latest = this.host.wallMs() + maxCrashDelayMs(message.attempts || 1)
    if ((message.retryAt ?? 0) > latest) message.retryAt = latest
  }

  /** A batch is counted as a whole, so an uncounted batch must not contain a suspect. */
  private nextBatch(route: Route, waiting: readonly OutboxMessage[]): OutboxMessage[] {
    const batch = waiting.slice(0, waiting[0].attempts ? 1 : route.window)
    const firstSuspect = batch.findIndex((message) => this.isSuspect(message))
    return firstSuspect > 0 ? batch.slice(0, firstSuspect) : batch
  }

  /** Returns whether a message may have ended a process, so that its delivery must be counted. */
  private isSuspect(message: OutboxMessage): boolean {
    if (message.attempts !== undefined) return true
    const isInherited = this.host.predatesOwnership(this.entity.slot, message.sentAt ?? 0)
    return this.suspicions.get(message) ?? isInherited
  }

  private async attempt(route: Route, batch: readonly OutboxMessage[]): Promise<void> {
    const { host } = this
    const [first] = batch
    const before = batch.map(({ attempts }) => attempts)
    const isCounted = this.isSuspect(first)
    if (isCounted) {
      for (const message of batch) this.expectCrash(message)
      if (!(await this.commitNow())) return
    }
    const limit = isCounted ? new CrashLimit(1) : (route.crashes?.limit ?? new CrashLimit())
    const results = await Promise.allSettled(
      batch.map((message, index) => this.deliver(message, batch[index - 1], limit, isCounted)),
    )
    const isDelivered = results.map((one) => one.status === 'fulfilled' && one.value !== false)
    const delivered = batch.filter((_, index) => isDelivered[index])
    const left = batch.filter((_, index) => !isDelivered[index])
    const errors = results.map((one) => (one.status === 'rejected' ? one.reason : undefined))
    const hasCrashed = errors.some(isCrashError) || (left.length > 0 && limit.count >= MAX_CRASHES)
    const hasLostOwner = errors.some((error) => error instanceof OwnerLostError)
    host.counters.messages += delivered.length
    route.window = Math.min(
      MAX_BATCH,
      left.length > 0 ? 4 * delivered.length || 2 : 4 * route.window,
    )
    if (hasLostOwner) {
      for (const one of [...(route.crashes?.suspects ?? []), ...left])
        this.suspicions.set(one, true)
    }
    const isCarriedOver = !isCounted && !hasCrashed && !hasLostOwner
    this.trackCrashes(route, isCarriedOver ? limit : undefined, delivered, left)
    batch.forEach((message, index) => {
      if (isCounted) Object.assign(message, { attempts: before[index], retryAt: undefined })
      if (hasCrashed) this.expectCrash(message)
    })
    // The other messages that are left may not have run, so their next delivery is counted again.
    if (isCounted) this.suspicions.set(first, false)
    if (errors[0] !== undefined && !hasCrashed && !hasLostOwner) {
      return this.backOff(route, first, errors[0], isCounted)
    }
    if (delivered.length > 0 && route.failures + (first.attempts ?? 0) > 0) this.recover(route)
    host.counters.messagesRetried += Number(hasCrashed)
    this.conclude(route, delivered, isCounted || hasCrashed || delivered.length > 0)
  }

  private deliver(
    message: OutboxMessage,
    predecessor: OutboxMessage | undefined,
    crashes: CrashLimit,
    isCounted: boolean,
  ): Promise<unknown> {
    const ticket = this.tickets.get(message)
    return this.host.deliver(message, {
      caller: message.caller,
      seq: message.seq,
      step: '',
      floor: ticket?.floor ?? 0,
      rootFloor: ticket?.rootFloor ?? 0,
      finished: ticket?.summarise(),
      flags: FLAG.repeated | FLAG.message | FLAG.durable,
      chain: [],
      startedAt: 0,
      from: entityName(this.host.definition.name, this.entity.key),
      after: predecessor && [predecessor.caller, predecessor.seq],
      crashes,
      reportsCrash: !isCounted,
      isWanted: this.isWanted,
    })
  }

  /** Carries a lost owner over to the next batches, until all messages that it received are delivered. */
  private trackCrashes(
    route: Route,
    limit: CrashLimit | undefined,
    delivered: readonly OutboxMessage[],
    left: readonly OutboxMessage[],
  ): void {
    const suspects = new Set([...(route.crashes?.suspects ?? []), ...left])
    for (const message of delivered) suspects.delete(message)
    route.crashes = limit?.count && suspects.size > 0 ? { limit, suspects } : undefined
  }

  private expectCrash(message: OutboxMessage): void {
    message.attempts = (message.attempts ?? 0) + 1
    message.retryAt = this.host.wallMs() + crashDelayMs(message.attempts)
  }

  /** Leaves the receiver time for other calls, because the method may time out every time. */
  private async backOff(
    route: Route,
    message: OutboxMessage,
    error: GyreError,
    isChanged: boolean,
  ): Promise<void> {
    const ticket = this.tickets.get(message)
    if (ticket !== undefined) this.host.sequence.abandon(ticket)
    if (isChanged && !(await this.commitNow())) return
    // During the delivery, a repair may have cancelled the message, or the sender may have moved.
    if (error.code !== 'CLOSED' && this.isWanted()) {
      const problem = `could not be delivered, and will be retried: ${errorMessage(error)}`
      this.host.counters.messagesRetried++
      this.report(message, error.code, problem)
    }
    if (this.isWanted()) await this.sleep(backgroundDelayMs(++route.failures))
    this.conclude(route, [], false)
  }

  private report(message: OutboxMessage, code: GyreError['code'], problem: string): void {
    const { host, entity } = this
    const from = entityName(host.definition.name, entity.key)
    const text = `the message ${receiverOf(message)}.${message.method}() ${problem} (the sender is ${from})`
    host.failures.add(
      entity.key,
      'message',
      text,
      host.definition.timeoutMs,
      message.attempts !== undefined,
    )
    host.reporter.retrying('message', new GyreError(code, text))
  }

  private recover(route: Route): void {
    route.failures = 0
    const isStuck = [...this.routes.values()].some(({ failures }) => failures > 0)
    if (!isStuck) this.host.failures.clear(this.entity.key, 'message')
  }

  /** Removes the delivered messages in one commit, after which the route is free again. */
  private conclude(route: Route, delivered: readonly OutboxMessage[], isChanged: boolean): void {
    if (!this.isWanted()) return void (route.isBusy = false)
    const removed = new Set(delivered)
    if (removed.size > 0) this.record.outbox = this.record.outbox.filter((one) => !removed.has(one))
    this.sender.commit(isChanged, (outcome) => {
      route.isBusy = false
      for (const message of isRetry(outcome) ? [] : delivered) {
        this.tickets.get(message)?.finish()
        this.tickets.delete(message)
      }
    })
  }

  /** Commits the changed attempt counts. Resolves with false if the outbox has been abandoned. */
  private commitNow(): Promise<boolean> {
    return new Promise((resolve) => {
      if (this.isAbandoned) return resolve(false)
      this.sender.commit(true, (outcome) => resolve(!isRetry(outcome)))
      this.sender.resume()
    })
  }

  /** Resolves after the given time, or earlier if the entity type closes. */
  private sleep(ms: number): Promise<void> {
    const { host } = this
    return new Promise((expire) =>
      host.deadlines.add({ endsAt: host.now() + ms, position: 0, expire }),
    )
  }
}

function newRoute(): Route {
  return { isBusy: false, window: MAX_BATCH, failures: 0, crashes: undefined }
}

function receiverOf({ type, key }: Draft): string {
  return entityName(type, key)
}
