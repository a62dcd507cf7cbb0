import { utf8Bytes } from '../../base/utf8.js'
import {
  FAULTY,
  isLive,
  LEFT,
  NO_MEMBER,
  stateOf,
  watchedBy,
  type MemberIndex,
  type EngineOptions,
  type SwimNode,
} from '../core/index.js'
import {
  MESSAGE_TIMEOUT_MS,
  type Connection,
  type Conversation,
  type Dialer,
  type Initiator,
} from './conversation.js'
import { type ExitObserver, ExitVerifier } from './exit-verifier.js'
import type { StreamMessage } from './messages.js'

/** The delay of a new selection of watched members, as a multiple of `SwimNode.backoffMs`. */
const BACKOFFS_PER_SELECTION = 2
/** Up to this size, a cluster forms so quickly that the delay would only slow down detection. */
const MAX_MEMBERS_WITHOUT_BACKOFF = 64

/**
 * Keeps an idle TCP connection open to a member. If the member's process is killed, its kernel
 * closes the connection, which reveals the crash much sooner than a probe would.
 */
class CrashWatchInitiator implements Initiator {
  readonly connectTimeoutMs: number = MESSAGE_TIMEOUT_MS
  receiveTimeoutMs: number = MESSAGE_TIMEOUT_MS
  /** True while the connection is open and the other member has agreed to keep it open. */
  open = false
  isDone = false
  private wanted = true
  private sentAt = 0
  private connection: Connection | undefined
  private readonly node: SwimNode
  private readonly id: string
  private readonly onFinished: (now: number) => void

  constructor(node: SwimNode, id: string, onFinished: (now: number) => void) {
    this.node = node
    this.id = id
    this.onFinished = onFinished
  }

  begin(now: number, connection: Connection): void {
    this.sentAt = now
    this.connection = connection
    if (!this.wanted) return connection.close()
    connection.send({ watch: { target: utf8Bytes(this.id) } })
  }

  receive(now: number, message: StreamMessage | undefined, connection: Connection): void {
    if (!this.open && this.wanted && message && 'watching' in message) {
      this.open = true
      this.receiveTimeoutMs = Infinity
      this.node.streamResponded(now, findLiveMember(this.node, this.id), this.sentAt)
      return
    }
    // Only a connection that the peer closed suggests a crash. Ignore connections that we closed
    // ourselves or that delivered an unexpected message.
    const hasEnded = this.open && this.wanted && message === undefined
    const member = hasEnded ? findLiveMember(this.node, this.id) : NO_MEMBER
    if (member !== NO_MEMBER) this.node.streamReset(now, member, connection.isFinished)
    if (hasEnded && connection.isFinished) this.onFinished(now)
    this.end()
    connection.close()
  }

  failed(): void {
    this.end()
  }

  /** Closes the connection because this member no longer needs to be watched. */
  drop(): void {
    this.wanted = false
    this.end()
    this.connection?.close()
  }

  private end(): void {
    this.open = false
    this.isDone = true
  }
}

/**
 * Detects crashed processes quickly by keeping idle TCP connections open to a few members.
 * `watchedBy` selects those members. A closed connection is reopened within one protocol period.
 */
export class ConnectionCrashDetector {
  /** The crash detection connection to each watched member, keyed by member id. */
  private readonly initiators = new Map<string, CrashWatchInitiator>()
  /** When each watched member's connection was last closed cleanly (FIN), keyed by member id. */
  private readonly finishedAt = new Map<string, number>()
  /** When to reselect the members to watch, or Infinity if the membership has not changed. */
  private chooseAt = Infinity
  /** When to reopen closed connections. */
  private retryAt = Infinity
  private readonly node: SwimNode
  private readonly dialer: Dialer
  private readonly protocol: EngineOptions
  /** Undefined if nothing is interested in the exits of faulty members. */
  private readonly verifier: ExitVerifier | undefined

  constructor(node: SwimNode, dialer: Dialer, protocol: EngineOptions, exits?: ExitObserver) {
    this.verifier = exits && new ExitVerifier(node, dialer, protocol.periodMs, exits)
    this.node = node
    this.dialer = dialer
    this.protocol = protocol
  }

  /** The number of crash detection connections that are currently open. */
  get open(): number {
    return [...this.initiators.values()].filter(({ open }) => open).length
  }

  /**
   * Schedules a new selection of the members to watch. Call this whenever the membership changes.
   * The selection happens within one gossip interval, so that a crash is detected quickly even if
   * the member has only just joined. In a large cluster, a process that is short of CPU time waits
   * longer, and so opens fewer connections that the next join would make obsolete.
   */
  changed(now: number): void {
    const { watches, gossipIntervalMs } = this.protocol
    const { liveCount, backoffMs } = this.node
    const backoffs = liveCount > MAX_MEMBERS_WITHOUT_BACKOFF ? BACKOFFS_PER_SELECTION : 0
    const waitMs = gossipIntervalMs + backoffs * backoffMs
    if (watches > 0) this.chooseAt = Math.min(this.chooseAt, now + waitMs)
  }

  /**
   * Discards the connection to a member that has restarted. If the member's host crashed, the old
   * connection never closes, and it would hide the exit of the new process.
   */
  restarted(id: string): void {
    this.verifier?.forget(id)
    this.drop(id)
  }

  /**
   * Returns whether a member's connection was closed cleanly so recently that the updates which the
   * member sent before it exited may still be arriving.
   */
  hasJustFinished(now: number, id: string): boolean {
    return now - (this.finishedAt.get(id) ?? -Infinity) <= this.protocol.probeTimeoutMs
  }

  /**
   * Reports a clean close to the engine again, and returns the engine's next deadline. The engine
   * ties evidence to an incarnation, so an update that arrives after the FIN would erase it.
   */
  reportAgain(now: number, id: string): number {
    const member = this.finishedAt.has(id) ? findLiveMember(this.node, id) : NO_MEMBER
    return member === NO_MEMBER ? Infinity : this.node.streamReset(now, member, true)
  }

  /**
   * Opens the connection to a member without the usual delay, if the cluster is so small that every
   * member is watched. A small cluster may need the evidence of an exit to continue at all.
   */
  watchNow(id: string): void {
    const isSmall = this.node.liveCount <= this.protocol.watches + 1
    if (isSmall && this.initiators.get(id)?.isDone !== false) this.dial(id)
  }

  /** Opens any connections that are due. Call this after each tick of the engine. */
  tick(now: number): void {
    if (this.node.state === LEFT) return this.stop()
    if (now < this.chooseAt && now < this.retryAt) return
    if (now >= this.chooseAt) this.choose()
    this.retryAt = now + this.protocol.periodMs
    for (const [id, initiator] of this.initiators) if (initiator.isDone) this.dial(id)
    this.verifier?.retry(now)
  }

  stop(): void {
    this.chooseAt = this.retryAt = Infinity
    for (const initiator of this.initiators.values()) initiator.drop()
    this.initiators.clear()
  }

  private choose(): void {
    const { node } = this
    this.chooseAt = Infinity
    const chosen = watchedBy(node.table, node.self, this.protocol.watches)
    const ids = new Set(chosen.map((member) => node.table.id(member)))
    for (const [id, { open }] of this.initiators) {
      if (!ids.has(id) && !(open && this.awaitsExit(id))) this.drop(id)
    }
    for (const id of ids) if (!this.initiators.has(id)) this.dial(id)
  }

  /** The connection to a faulty member stays open, because the member may exit later. */
  private awaitsExit(id: string): boolean {
    const { table } = this.node
    const member = this.verifier ? table.findId(id) : NO_MEMBER
    return member !== NO_MEMBER && stateOf(table.word(member)) === FAULTY
  }

  private drop(id: string): void {
    this.initiators.get(id)?.drop()
    this.initiators.delete(id)
    this.finishedAt.delete(id)
  }

  private dial(id: string): void {
    const { node, dialer } = this
    const member = findLiveMember(node, id)
    if (member === NO_MEMBER) return
    const initiator = new CrashWatchInitiator(node, id, (now) => {
      this.finishedAt.set(id, now)
      this.verifier?.closed(now, id)
    })
    this.initiators.set(id, initiator)
    dialer.dial(node.table.endpoint(member), initiator)
  }
}

/**
 * Accepts an idle connection from another member, and keeps it open until either process exits. The
 * other member uses the connection to detect a crash of this process.
 */
export class CrashWatchResponder implements Conversation {
  readonly receiveTimeoutMs: number = Infinity
  /** Called when the crash detection connection closes. */
  private readonly onClosed: () => void

  constructor(onClosed: () => void) {
    this.onClosed = onClosed
  }

  receive(_now: number, message: StreamMessage | undefined, connection: Connection): void {
    if (message && 'watch' in message) return connection.send({ watching: {} })
    this.onClosed()
    connection.close()
  }
}

/** Returns the index of the live member with the given id, or `NO_MEMBER` if there is none. */
function findLiveMember({ table }: SwimNode, id: string): MemberIndex {
  const member = table.findId(id)
  return member !== NO_MEMBER && isLive(table.word(member)) ? member : NO_MEMBER
}
