import { GyreError } from '../../base/error.js'
import { hash32String } from '../../base/hash.js'
import { CoalescingTimer, sleep, waitUntil, type Runtime } from '../../runtime/index.js'
import * as codec from '../../wire/index.js'
import type { MemberRoster } from '../members/member-roster.js'
import type { Messenger } from '../messages/messenger.js'
import { Backoff } from '../../base/backoff.js'

/** The internal topic on which batches of broadcasts are forwarded. */
const TREE_TOPIC = 'tree'
/** The fan-out of the tree, which is the number of members that one member sends a batch to. */
const FAN_OUT = 8
/** Maximum number of broadcasts and bytes in one batch. A larger broadcast is sent on its own. */
const MAX_BATCH_SIZE = 512
const MAX_BATCH_BYTES = 65_536
/** Maximum number of bytes and broadcasts in flight before the sender has to wait. */
const MAX_IN_FLIGHT_BYTES = 4 * 1_024 * 1_024
const MAX_IN_FLIGHT = 8_192
/**
 * Maximum number of queued bytes. This limit is reached only if the application does not await its
 * broadcasts.
 */
const MAX_QUEUED_BYTES = 64 * 1_024 * 1_024
/**
 * The timeout for delivering a batch to a subtree. Each level gets a fraction of its parent's
 * timeout, so that a child always responds before its parent times out.
 */
const SUBTREE_TIMEOUT_MS = 4_000
const TIMEOUT_FACTOR = 0.7
/**
 * The number of retries for a live member that has not responded, and the initial delay between
 * retries.
 */
const MAX_RETRIES = 5
const RETRY_DELAY_MS = 500
/**
 * After a member is found to be unreachable, its broadcasts are routed through other members for
 * this long.
 */
const UNREACHABLE_TTL_MS = 30_000
/**
 * The minimum remaining time for delegating a delivery to another peer. With less time left, a
 * member retries the delivery itself.
 */
const MIN_DELEGATION_MS = 500
/**
 * The polling interval and the timeout that apply while waiting for a broadcast's sender to appear
 * in the member list. The sender may have only just joined.
 */
const POLL_MS = 100
const ORIGIN_WAIT_MS = 2_000
const HASHES = [0, 0xffffffff] as const
const NO_BYTES = new Uint8Array(0)

interface TreePeer {
  readonly id: string
  readonly hash: number
}

/** Broadcasts that are forwarded together in one request. */
interface Batch {
  readonly broadcasts: readonly codec.Broadcast[]
  readonly encoded: Uint8Array
  /**
   * The time at which forwarding started. Processes that start later must not receive the batch.
   */
  readonly since: number
}

interface BroadcastTreeDeps {
  readonly id: string
  readonly runtime: Runtime
  readonly roster: MemberRoster
  readonly messenger: Messenger
  /** Passes a broadcast from another member to the local handler. */
  readonly takeIn: (broadcast: codec.Broadcast) => void
  /** Called when a broadcast could not be delivered to a live member over TCP. */
  readonly missed: (broadcast: codec.Broadcast, to: string) => void
}

/**
 * Delivers long or frequent broadcasts to every member once, over TCP. Every member knows all the
 * others, so the tree needs no maintenance. The origin sorts the members by the hash of their id
 * and splits them into a few ranges. The first member of each range then splits the rest of that
 * range in the same way.
 *
 *     origin ── all ──┬── a: 0…99 ───┬── b: 1…40 ── …
 *                     │              └── c: 41…99 ── …
 *                     └── d: 100…199 ── …
 *
 * A member acknowledges a batch only after its whole subtree has done so. If a member crashes while
 * forwarding, its parent resends the batch to the next member in the range. The acknowledgements
 * also keep the origin from running far ahead of the slowest member.
 */
export class BroadcastTree {
  private readonly deps: BroadcastTreeDeps
  private readonly flushTimer: CoalescingTimer
  private peers: readonly TreePeer[] = []
  private peersOf = -1
  private queue: codec.Broadcast[] = []
  private queuedBytes = 0
  private inFlightBytes = 0
  private inFlight = 0
  private waiting: (() => void)[] = []
  /** The live members that could not be reached, each with the time of the last failure. */
  private readonly unreachable = new Map<string, number>()

  constructor(deps: BroadcastTreeDeps) {
    this.deps = deps
    this.flushTimer = new CoalescingTimer(deps.runtime, () => this.flush())
    deps.messenger.handlers.addInternal(TREE_TOPIC, (body) => this.handleBatch(body))
  }

  /**
   * Checks that the queue has room for another broadcast.
   * @throws GyreError `BUSY`
   */
  checkRoom(): void {
    if (this.queuedBytes < MAX_QUEUED_BYTES) return
    const message = `${MAX_QUEUED_BYTES} bytes of broadcasts are already queued; await each broadcast() call before sending the next`
    throw new GyreError('BUSY', message)
  }

  /** Queues a local broadcast. Resolves when there is room for the next one. */
  send(broadcast: codec.Broadcast): Promise<void> {
    this.queue.push(broadcast)
    this.queuedBytes += codec.broadcastBytes(broadcast)
    this.flushTimer.schedule(0)
    if (!this.isFull(this.queuedBytes, this.queue.length)) return Promise.resolve()
    return new Promise((resolve) => this.waiting.push(resolve))
  }

  /** Whether all local broadcasts have been sent. */
  get idle(): boolean {
    return this.queue.length === 0 && this.inFlight === 0
  }

  stop(): void {
    this.flushTimer.stop()
    this.release()
  }

  private isFull(bytes: number, count: number): boolean {
    return (
      this.inFlightBytes + bytes >= MAX_IN_FLIGHT_BYTES || this.inFlight + count >= MAX_IN_FLIGHT
    )
  }

  private flush(): void {
    let from = 0
    while (from < this.queue.length && !this.isFull(0, 0)) {
      let [end, bytes] = [from, 0]
      const last = Math.min(from + MAX_BATCH_SIZE, this.queue.length)
      while (end < last && bytes < MAX_BATCH_BYTES) {
        bytes += codec.broadcastBytes(this.queue[end++])
      }
      void this.sendBatch(this.queue.slice(from, end), bytes)
      from = end
    }
    this.queue = this.queue.slice(from)
    if (!this.isFull(this.queuedBytes, this.queue.length)) this.release()
  }

  private async sendBatch(batch: readonly codec.Broadcast[], bytes: number): Promise<void> {
    this.queuedBytes -= bytes
    this.inFlightBytes += bytes
    this.inFlight += batch.length
    await this.sendToRange(batch, HASHES, SUBTREE_TIMEOUT_MS)
    this.inFlightBytes -= bytes
    this.inFlight -= batch.length
    this.flushTimer.schedule(0)
  }

  /** Wakes the callers that are waiting for room in the queue. */
  private release(): void {
    const { waiting } = this
    this.waiting = []
    for (const resolve of waiting) resolve()
  }

  private async handleBatch(body: Uint8Array): Promise<Uint8Array> {
    const { broadcasts, part, budgetMs } = codec.decodeBranch(body)
    const further = this.sendToRange(broadcasts, part, Math.min(budgetMs, SUBTREE_TIMEOUT_MS))
    // The origin of a broadcast may have joined so recently that it is not in the roster yet.
    const isNew = ({ origin }: codec.Broadcast): boolean => !this.deps.roster.isKnown(origin)
    if (broadcasts.some(isNew)) {
      await waitUntil(this.deps.runtime, () => !broadcasts.some(isNew), {
        intervalMs: POLL_MS,
        timeoutMs: ORIGIN_WAIT_MS,
      })
    }
    for (const broadcast of broadcasts) this.deps.takeIn(broadcast)
    await further
    return NO_BYTES
  }

  /**
   * Sends broadcasts to every member whose id hashes into the given range. Resolves when those
   * members have acknowledged the broadcasts.
   */
  private async sendToRange(
    broadcasts: readonly codec.Broadcast[],
    [low, high]: readonly [number, number],
    budgetMs: number,
  ): Promise<void> {
    const peers = this.sortedPeers().filter(({ hash }) => hash >= low && hash <= high)
    if (peers.length === 0) return
    const encoded = codec.encodeBroadcasts(broadcasts)
    const batch = { broadcasts, encoded, since: this.deps.runtime.now() }
    const each = Math.ceil(peers.length / FAN_OUT)
    const deps: Promise<void>[] = []
    for (let at = 0; at < peers.length; at += each) {
      deps.push(this.sendToSubtree(batch, peers.slice(at, at + each), budgetMs))
    }
    await Promise.all(deps)
  }

  /**
   * Sends a batch to the first reachable member of a range, which forwards the batch to the rest of
   * the range. Delivery to unreachable members is delegated to other peers.
   */
  private async sendToSubtree(
    batch: Batch,
    members: readonly TreePeer[],
    budgetMs: number,
  ): Promise<void> {
    const until = members.at(-1)!.hash
    const around: Promise<void>[] = []
    for (const [at, peer] of members.entries()) {
      const lostAt = this.unreachable.get(peer.id) ?? -Infinity
      if (this.deps.runtime.now() < lostAt + UNREACHABLE_TTL_MS) {
        around.push(this.delegate(batch, peer, budgetMs))
        continue
      }
      const rest = members[at + 1]
      const part = rest === undefined ? undefined : ([rest.hash, until] as const)
      const body = codec.encodeBranch(batch.encoded, part, budgetMs * TIMEOUT_FACTOR)
      if (await this.trySend(peer.id, body, budgetMs)) break
      void this.delegate(batch, peer, budgetMs)
    }
    await Promise.all(around)
  }

  /**
   * Asks a random peer to deliver a batch to a member that is unreachable from here. The request
   * carries a range that contains only the unreachable member. Each delegation shortens the
   * timeout, so eventually a peer stops delegating and retries the delivery itself.
   */
  private async delegate(batch: Batch, { id, hash }: TreePeer, budgetMs: number): Promise<void> {
    const others = this.sortedPeers().filter(
      (peer) => peer.id !== id && !this.unreachable.has(peer.id),
    )
    const via = others[(this.deps.runtime.random() >>> 0) % others.length]
    const leftMs = budgetMs * TIMEOUT_FACTOR
    if (via !== undefined && leftMs >= MIN_DELEGATION_MS) {
      const body = codec.encodeBranch(batch.encoded, [hash, hash], leftMs)
      if (await this.trySend(via.id, body, budgetMs)) return
    }
    void this.retry(batch, id)
  }

  private async trySend(id: string, body: Uint8Array, budgetMs: number): Promise<boolean> {
    try {
      await this.deps.messenger.callInternal(id, TREE_TOPIC, body, budgetMs)
      this.unreachable.delete(id)
      return true
    } catch {
      this.unreachable.set(id, this.deps.runtime.now())
      return false
    }
  }

  /**
   * Retries delivery to one member with backoff, unless that member has stopped or restarted. If
   * every retry fails, the batch is gossiped instead. The sender is throttled during the retries,
   * so only a few batches can accumulate here.
   */
  private async retry(batch: Batch, id: string): Promise<void> {
    const { roster, runtime } = this.deps
    const isThere = (): boolean => {
      return roster.isLive(id) && roster.seen(id).runAt <= batch.since
    }
    const backoff = new Backoff(RETRY_DELAY_MS, Infinity)
    for (let tries = 0; tries < MAX_RETRIES; tries++) {
      await sleep(runtime, backoff.next())
      if (!isThere() || (await this.trySend(id, batch.encoded, SUBTREE_TIMEOUT_MS))) return
    }
    for (const broadcast of batch.broadcasts) this.deps.missed(broadcast, id)
  }

  /** Returns the other live members, sorted by the hash of their id. */
  private sortedPeers(): readonly TreePeer[] {
    if (this.peersOf !== this.deps.roster.version) {
      this.peersOf = this.deps.roster.version
      const others = this.deps.roster.live().filter(({ id }) => id !== this.deps.id)
      this.peers = others
        .map(({ id }) => ({ id, hash: hash32String(id, 0) >>> 0 }))
        .sort((one, other) => one.hash - other.hash)
      for (const id of this.unreachable.keys())
        if (!this.deps.roster.isLive(id)) this.unreachable.delete(id)
    }
    return this.peers
  }
}
