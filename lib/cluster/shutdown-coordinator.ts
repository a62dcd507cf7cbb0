import { GyreError } from '../base/error.js'
import type { Endpoint, ProtocolOptions } from '../core/index.js'
import {
  internalError,
  type EventNotifier,
  type Runtime,
  waitAtMost,
  sleep,
} from '../runtime/index.js'
import type { Driver } from './driver/network-driver.js'
import type { Joiner } from './joining/cluster-joiner.js'
import type { Reachability } from './connectivity/reachability-monitor.js'
import type { Snapshot } from './joining/snapshot-file.js'
import type { OperatorLog } from './members/cluster-event-logger.js'
import type { Roster } from './members/member-roster.js'
import type { Messenger } from './messages/messenger.js'
import type { Rings } from './rings/ring-registry.js'
import type { RingInquiry } from './dissemination/ring-list-fetcher.js'
import type { Spreader } from './dissemination/gossip-disseminator.js'
import type { EngineLoop } from './driver/engine-loop.js'

/** Time-outs when we leave: of the calls that we are answering, and of sending their answers. */
const ANSWER_MS = 1_000
const SEND_MS = 5_000
/** Time-out of closing the transport, which may be a user's. */
const CLOSE_MS = 5_000

/** Parts that are stopped when a membership ends. */
export interface ShutdownParts {
  readonly id: string
  /** The cluster's name. */
  readonly name: string
  readonly runtime: Runtime
  readonly protocol: ProtocolOptions
  readonly driver: Driver
  readonly joiner: Joiner
  readonly reachability: Reachability
  readonly rings: Rings
  readonly messenger: Messenger
  readonly roster: Pick<Roster, 'supersede'>
  readonly spreader: Spreader
  readonly inquiry: RingInquiry
  readonly snapshot: Snapshot | undefined
  readonly notifier: EventNotifier
  readonly operatorLog: OperatorLog
}

/**
 * Ends a membership, in one of these ways:
 *
 *     leave ─► rings hand off  ─► goodbye to all ─► answers go out ─┐
 *     close ────────────────────────────────────────────────────────┼─► everything is closed
 *     superseded, broken ─► rings let go at once ───────────────────┘
 */
export class Shutdown {
  /** Whether all is closed, or is being closed. */
  over = false
  private readonly parts: ShutdownParts
  /** Whether our rings are handing off their slots: messages can still be sent meanwhile. */
  private draining = false
  private leaving: Promise<void> | undefined
  private closing: Promise<void> | undefined
  /** The endpoint of the process that took our id. */
  private successor: Endpoint | undefined

  constructor(parts: ShutdownParts) {
    this.parts = parts
  }

  /** Whether the membership has begun to end. */
  get begun(): boolean {
    return this.leaving !== undefined
  }

  get phase(): 'active' | 'leaving' | 'closed' {
    if (this.over) return 'closed'
    return this.begun ? 'leaving' : 'active'
  }

  leave(): Promise<void> {
    if (this.leaving === undefined) {
      this.leaving = this.sayGoodbye()
      this.parts.notifier.log('info', { event: 'leaving' }, 'this member leaves')
    }
    return this.leaving
  }

  close(): Promise<void> {
    this.leaving ??= Promise.resolve().then(() => this.closing)
    return this.closeAll()
  }

  /** Another process has taken our id: gives up all slots at once, and closes everything. */
  supersede(by: Endpoint, reason?: string): void {
    const { id, rings, roster, notifier } = this.parts
    this.successor = by
    this.parts.snapshot?.giveUp()
    this.leaving ??= Promise.resolve().then(() => this.closing)
    const why = reason ?? `${by} has taken the id ${id}`
    rings.close(true, why)
    roster.supersede(by)
    notifier.emit('superseded', by)
    notifier.fault(new GyreError('SUPERSEDED', `${why}: this member has ended`))
    void this.closeAll()
  }

  /**
   * Ends the membership after a bug in gyre: closes everything without telling the others, and
   * reports a `BROKEN` fault.
   */
  fail(reason: unknown): void {
    const { id, rings, notifier } = this.parts
    this.leaving ??= Promise.resolve().then(() => this.closing)
    rings.close(true)
    notifier.fault(internalError(`the member ${id}`, reason))
    void this.closeAll()
  }

  /** Checks that messages may be sent. @throws GyreError `SUPERSEDED`, `CLOSED` */
  checkTalks(): void {
    if (!this.draining) this.checkOpen()
  }

  /** Checks that the membership has not begun to end. @throws GyreError `SUPERSEDED`, `CLOSED` */
  checkOpen(): void {
    const { id, name } = this.parts
    if (this.successor !== undefined) {
      throw new GyreError('SUPERSEDED', `${this.successor} has taken the id ${id}`)
    }
    if (this.leaving !== undefined) {
      throw new GyreError('CLOSED', `${id} has left the cluster ${name}`)
    }
  }

  private async sayGoodbye(): Promise<void> {
    const { joiner, rings, driver, runtime, protocol, notifier } = this.parts
    this.draining = true
    joiner.stop()
    const learnt = this.parts.messenger.tokens.learnAll()
    // Whatever goes wrong on the way, we leave.
    await rings.leaveAll().catch((error: unknown) => notifier.fault(error))
    await waitAtMost(runtime, ANSWER_MS, learnt)
    this.draining = false
    rings.close(false)
    // Others take nothing more from a member that has left.
    await this.parts.spreader.sent(SEND_MS)
    await sayGoodbye(driver.loop, runtime, protocol, this)
    await this.finishCalls()
    await this.closeAll()
  }

  /** Others call us no more: answers the calls that are under way. */
  private async finishCalls(): Promise<void> {
    const { driver, messenger, runtime } = this.parts
    const endsAt = runtime.now() + ANSWER_MS
    while (messenger.answering > 0 && runtime.now() < endsAt && !this.over) await sleep(runtime, 5)
    const { transport } = driver
    if (!this.over && transport.closeStreams) {
      await this.awaitTransport('closeStreams', SEND_MS)
    }
  }

  /** Calls a method of the transport, which may be a user's. The shutdown continues if it fails or hangs. */
  private async awaitTransport(method: 'close' | 'closeStreams', timeoutMs: number): Promise<void> {
    const { driver, notifier, runtime } = this.parts
    const call = async (): Promise<void> => driver.transport[method]?.()
    await waitAtMost(
      runtime,
      timeoutMs,
      call().catch((error: unknown) => notifier.fault(error, 'the transport')),
    )
  }

  private closeAll(): Promise<void> {
    this.over = true
    return (this.closing ??= this.closeEach())
  }

  private async closeEach(): Promise<void> {
    const { joiner, messenger, spreader, inquiry, rings, driver, snapshot } = this.parts
    const { notifier, operatorLog, reachability } = this.parts
    joiner.stop()
    reachability.stop()
    messenger.stop()
    spreader.stop()
    inquiry.stop()
    rings.close(true)
    driver.stop()
    await snapshot?.stop()
    await this.awaitTransport('close', CLOSE_MS)
    operatorLog.flush()
    notifier.log('info', { event: 'closed' }, 'this member has ended')
    notifier.emit('closed')
  }
}

/** Time-out for spreading a leave, in gossip intervals. */
const LEAVE_ROUNDS_MAX = 30
/** After its leave has spread a member goes on answering for this many gossip intervals. */
const LINGER_ROUNDS = 3

/** Announces the leave, waits until it has spread, and goes on answering a moment longer. */
export async function sayGoodbye(
  loop: EngineLoop,
  runtime: Runtime,
  { gossipIntervalMs }: ProtocolOptions,
  shutdown: { readonly over: boolean },
): Promise<void> {
  const { node } = loop
  if (!node.started) return
  const isAlone = (): boolean => node.liveCount === 1 || shutdown.over
  loop.input((now) => node.leave(now))
  for (let round = 0; round < LEAVE_ROUNDS_MAX && node.rumourCount > 0; round++) {
    if (isAlone()) break
    await sleep(runtime, gossipIntervalMs)
  }
  await sleep(runtime, isAlone() ? 0 : LINGER_ROUNDS * gossipIntervalMs)
}
