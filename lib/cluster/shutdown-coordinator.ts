import { GyreError } from '../base/error.js'
import type { Endpoint, ProtocolOptions } from '../membership/core/index.js'
import {
  internalError,
  type EventNotifier,
  type Runtime,
  waitAtMost,
  sleep,
  waitUntil,
} from '../runtime/index.js'
import type { SwimNetworkAdapter } from './driver/swim-network-adapter.js'
import type { ClusterJoiner } from './joining/cluster-joiner.js'
import type { ReachabilityMonitor } from './connectivity/reachability-monitor.js'
import type { SnapshotFile } from './joining/snapshot-file.js'
import type { ClusterEventLogger } from './members/cluster-event-logger.js'
import type { MemberRoster } from './members/member-roster.js'
import type { MetadataPublisher } from './members/metadata-publisher.js'
import type { Messenger } from './messages/messenger.js'
import { OwnRequests } from './messages/own-requests.js'
import type { RingRegistry } from './rings/ring-registry.js'
import type { RingListFetcher } from './dissemination/ring-list-fetcher.js'
import type { GossipDisseminator } from './dissemination/gossip-disseminator.js'
import type { ProcessTracker } from './members/process-tracker.js'
import type { SwimEventLoop } from './driver/swim-event-loop.js'

/**
 * How long a graceful leave waits for in-flight calls to finish, and for outgoing data to be
 * flushed.
 */
const FINISH_CALLS_TIMEOUT_MS = 1_000
const FLUSH_TIMEOUT_MS = 5_000
/** The timeout for closing the transport, which may be a custom implementation that hangs. */
const CLOSE_TIMEOUT_MS = 5_000

/** The components that are stopped when a member shuts down. */
interface ShutdownCoordinatorDeps {
  readonly id: string
  /** The name of the cluster. */
  readonly name: string
  readonly runtime: Runtime
  readonly protocol: ProtocolOptions
  readonly driver: SwimNetworkAdapter
  readonly joiner: ClusterJoiner
  readonly reachability: ReachabilityMonitor
  readonly rings: RingRegistry
  readonly messenger: Messenger
  readonly roster: Pick<MemberRoster, 'supersede'>
  readonly traits: Pick<MetadataPublisher, 'stop'>
  readonly disseminator: GossipDisseminator
  readonly ringListFetcher: RingListFetcher
  readonly processes: Pick<ProcessTracker, 'stop'>
  readonly snapshot: SnapshotFile | undefined
  readonly notifier: EventNotifier
  readonly operatorLog: ClusterEventLogger
  /** Ends the effect of `maxMemoryBytes` on the other members of the process. */
  readonly restoreMemoryLimit?: (() => void) | undefined
}

/**
 * Shuts a member down in one of these ways:
 *
 *     leave ─► hand off slots ─► announce departure ─► finish calls ─┐
 *     close ─────────────────────────────────────────────────────────┼─► close everything
 *     superseded or broken ─► release slots immediately ─────────────┘
 */
export class ShutdownCoordinator {
  /** Whether the member is closed or closing. */
  over = false
  /** The requests that the program has sent to members. Each ring tracks its own. */
  readonly ownRequests: OwnRequests = new OwnRequests()
  private readonly deps: ShutdownCoordinatorDeps
  /** Whether the rings are handing off their slots. Messages can still be sent during that time. */
  private draining = false
  private leaving: Promise<void> | undefined
  private closing: Promise<void> | undefined
  /** The address of the process that has taken over this member's id. */
  private successor: Endpoint | undefined

  constructor(deps: ShutdownCoordinatorDeps) {
    this.deps = deps
  }

  /** Whether any kind of shutdown has started. */
  get hasStarted(): boolean {
    return this.leaving !== undefined
  }

  get phase(): 'active' | 'leaving' | 'closed' {
    if (this.over) return 'closed'
    return this.hasStarted ? 'leaving' : 'active'
  }

  leave(): Promise<void> {
    if (this.leaving === undefined) {
      this.leaving = this.leaveGracefully()
      this.deps.notifier.log('info', { event: 'leaving' }, 'this member is leaving the cluster')
    }
    return this.leaving
  }

  close(): Promise<void> {
    this.leaving ??= Promise.resolve().then(() => this.closing)
    return this.closeAll()
  }

  /**
   * Releases all slots immediately and closes the member, because another process has taken its id.
   */
  supersede(by: Endpoint, reason?: string): void {
    const { id, rings, roster, notifier } = this.deps
    this.successor = by
    this.deps.snapshot?.giveUp()
    this.leaving ??= Promise.resolve().then(() => this.closing)
    const why = reason ?? `the process at ${by} has taken over the member id "${id}"`
    rings.close(true, why)
    roster.supersede(by)
    notifier.emit('superseded', by)
    const advice =
      reason === undefined ? '; give each process its own id with the id option (--id)' : ''
    notifier.fault(new GyreError('SUPERSEDED', `${why}; this member has shut down${advice}`))
    void this.closeAll()
  }

  /**
   * Handles a bug in gyre. The member closes without notifying its peers, and a `BROKEN` fault is
   * reported.
   */
  fail(reason: unknown): void {
    const { id, rings, notifier } = this.deps
    this.leaving ??= Promise.resolve().then(() => this.closing)
    rings.close(true)
    notifier.fault(internalError(`the member ${id}`, reason))
    void this.closeAll()
  }

  /**
   * Throws unless the member may still send messages.
   * @throws GyreError `SUPERSEDED`, `CLOSED`
   */
  assertCanSend(): void {
    if (!this.draining) this.checkOpen()
  }

  /**
   * Throws if the member has started to shut down.
   * @throws GyreError `SUPERSEDED`, `CLOSED`
   */
  checkOpen(): void {
    const { id, name } = this.deps
    if (this.successor !== undefined) {
      throw new GyreError(
        'SUPERSEDED',
        `the process at ${this.successor} has taken over the member id "${id}"`,
      )
    }
    if (this.leaving !== undefined) {
      throw new GyreError('CLOSED', `member "${id}" has left the cluster "${name}"`)
    }
  }

  private async leaveGracefully(): Promise<void> {
    const { joiner, rings, driver, runtime, protocol, notifier } = this.deps
    this.draining = true
    joiner.stop()
    void this.deps.messenger.tokens.learnAll()
    this.ownRequests.ignoreLaterRequests()
    const endsAt = runtime.now() + rings.shutdownLimits.leaveMs()
    // Continue leaving even if the handoff fails.
    await rings.leaveAll().catch((error: unknown) => notifier.fault(error))
    joiner.departedSeeds.stop()
    if (this.ownRequests.isAwaited) await this.finishOwnRequests(endsAt)
    joiner.deregister()
    // A request may yet be redirected to a member that has joined during the handoff.
    await waitAtMost(runtime, FINISH_CALLS_TIMEOUT_MS, this.deps.messenger.tokens.learnAll())
    this.draining = false
    rings.close(false)
    // Flush messages first, because peers ignore messages from a member that has left.
    const { disseminator, messenger } = this.deps
    const senders = [disseminator, messenger.oneWay, messenger.ordered]
    await Promise.all(senders.map((one) => one.flush(FLUSH_TIMEOUT_MS)))
    // An announcement after the goodbye would make this member alive again.
    this.deps.traits.stop()
    await sayGoodbye(driver.loop, runtime, protocol, this)
    await this.finishCalls()
    await this.closeAll()
  }

  private async finishOwnRequests(endsAt: number): Promise<void> {
    const { runtime } = this.deps
    const isDone = (): boolean => !this.ownRequests.isAwaited || this.over
    await waitUntil(runtime, isDone, { intervalMs: 10, timeoutMs: endsAt - runtime.now() })
  }

  /**
   * Waits for in-flight calls to finish and for their responses to be sent. Peers send no new calls
   * at this point.
   */
  private async finishCalls(): Promise<void> {
    const { driver, messenger, runtime } = this.deps
    const isDone = (): boolean => messenger.inboundCallCount === 0 || this.over
    await waitUntil(runtime, isDone, { intervalMs: 5, timeoutMs: FINISH_CALLS_TIMEOUT_MS })
    const { transport } = driver
    if (!this.over && transport.closeStreams) {
      await this.awaitTransport('closeStreams', FLUSH_TIMEOUT_MS)
    }
  }

  /**
   * Calls a closing method of the transport, which may be a custom implementation. The shutdown
   * continues even if the method fails or hangs.
   */
  private async awaitTransport(method: 'close' | 'closeStreams', timeoutMs: number): Promise<void> {
    const { driver, notifier, runtime } = this.deps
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
    const { joiner, messenger, disseminator, ringListFetcher, rings, driver, snapshot } = this.deps
    const { notifier, operatorLog, reachability } = this.deps
    joiner.close()
    reachability.stop()
    messenger.stop()
    disseminator.stop()
    ringListFetcher.stop()
    this.deps.processes.stop()
    this.deps.traits.stop()
    rings.close(true)
    driver.stop()
    await snapshot?.stop()
    await this.awaitTransport('close', CLOSE_TIMEOUT_MS)
    this.deps.restoreMemoryLimit?.()
    operatorLog.flush()
    notifier.log('info', { event: 'closed' }, 'this member has shut down')
    notifier.emit('closed')
  }
}

/**
 * The maximum number of gossip intervals that a leaving member waits for its departure announcement
 * to spread.
 */
const MAX_LEAVE_ROUNDS = 30
/**
 * The number of gossip intervals for which a member keeps responding after the announcement of its
 * departure has spread.
 */
const LINGER_ROUNDS = 3

/**
 * Announces this member's departure, waits until the announcement has spread, and keeps responding
 * for a little longer.
 */
export async function sayGoodbye(
  loop: SwimEventLoop,
  runtime: Runtime,
  { gossipIntervalMs }: ProtocolOptions,
  shutdown: { readonly over: boolean },
): Promise<void> {
  const { node } = loop
  if (!node.started) return
  const isAlone = (): boolean => node.liveCount === 1 || shutdown.over
  loop.input((now) => node.leave(now))
  for (let round = 0; round < MAX_LEAVE_ROUNDS && node.rumourCount > 0; round++) {
    if (isAlone()) break
    await sleep(runtime, gossipIntervalMs)
  }
  await sleep(runtime, isAlone() ? 0 : LINGER_ROUNDS * gossipIntervalMs)
}
