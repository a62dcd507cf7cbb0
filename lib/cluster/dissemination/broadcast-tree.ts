import { GyreError } from '../../base/error.js'
import { hash32String } from '../../base/hash.js'
import { CoalescingTimer, sleep, type Runtime } from '../../runtime/index.js'
import * as codec from '../../wire/index.js'
import type { Roster } from '../members/member-roster.js'
import type { Messenger } from '../messages/messenger.js'

/** The topic of calls between trees. */
const TREE = 'tree'
/** Members to which one member sends a broadcast directly. */
const BRANCHES = 8
/** Most broadcasts, and most bytes, that go together in one call; a longer broadcast goes alone. */
const BATCH_MAX = 512
const BATCH_BYTES = 65_536
/** How much may be on its way, in bytes and in broadcasts, before their sender has to wait. */
const AHEAD_BYTES = 4 * 1_024 * 1_024
const AHEAD_MAX = 8_192
/** How much may wait here if the sender does not. */
const QUEUE_BYTES = 64 * 1_024 * 1_024
/** Time-out of a branch; further down it is a part of that, so that lower branches answer first. */
const BRANCH_MS = 4_000
const FURTHER_DOWN = 0.7
/** Further tries of a member that lives but has not answered, and the pause before the first. */
const TRIES = 5
const AGAIN_MS = 500
/** For how long a member that we have not reached gets its broadcasts from another one. */
const LOST_MS = 30_000
/** With less time than this, we try ourselves instead of asking a further member. */
const AROUND_MS_MIN = 500
/** Polling interval, and number of polls: has a member joined that we do not know? */
const POLL_MS = 100
const POLLS = 20
const HASHES = [0, 0xffffffff] as const
const NO_BYTES = new Uint8Array(0)

interface TreePeer {
  readonly id: string
  readonly hash: number
}

/** Broadcasts that go to members together. */
interface Batch {
  readonly broadcasts: readonly codec.Broadcast[]
  readonly encoded: Uint8Array
  /** When we began to pass them on: they are not for processes that start later. */
  readonly since: number
}

interface TreeParts {
  readonly id: string
  readonly runtime: Runtime
  readonly roster: Roster
  readonly messenger: Messenger
  /** Takes in a broadcast of another member. */
  readonly takeIn: (broadcast: codec.Broadcast) => void
  /** A live member could not be reached over a channel with this one. */
  readonly missed: (broadcast: codec.Broadcast) => void
}

/**
 * Sends many or long broadcasts to all members over channels, each once. Every member knows all others, so
 * the tree needs no upkeep: the origin divides the members, in the order of their ids' hashes, among a few of
 * them, and each of these divides its part in the same way.
 *
 *     origin ── all ──┬── a: 0…99 ───┬── b: 1…40 ── …
 *                     │              └── c: 41…99 ── …
 *                     └── d: 100…199 ── …
 *
 * A member answers once its part has answered. So if one dies with broadcasts in hand, the member above it
 * gives them to another one of that part, and the origin is never far ahead of the slowest.
 */
export class BroadcastTree {
  private readonly parts: TreeParts
  private readonly flushing: CoalescingTimer
  private peers: readonly TreePeer[] = []
  private peersOf = -1
  private queue: codec.Broadcast[] = []
  private queuedBytes = 0
  private aheadBytes = 0
  private ahead = 0
  private waiting: (() => void)[] = []
  /** Live members that we have not reached, and when that was. */
  private readonly lost = new Map<string, number>()

  constructor(parts: TreeParts) {
    this.parts = parts
    this.flushing = new CoalescingTimer(parts.runtime, () => this.flush())
    parts.messenger.handlers.addInternal(TREE, (body) => this.answer(body))
  }

  /** @throws GyreError `BUSY` if too much waits already */
  checkRoom(): void {
    if (this.queuedBytes < QUEUE_BYTES) return
    const sentence = `${QUEUE_BYTES} bytes of broadcasts wait to be sent: await each broadcast`
    throw new GyreError('BUSY', sentence)
  }

  /** Sends a broadcast of our own. Resolves once there is room for a further one. */
  send(broadcast: codec.Broadcast): Promise<void> {
    this.queue.push(broadcast)
    this.queuedBytes += codec.broadcastBytes(broadcast)
    this.flushing.schedule(0)
    if (!this.isFull(this.queuedBytes, this.queue.length)) return Promise.resolve()
    return new Promise((resolve) => this.waiting.push(resolve))
  }

  /** Whether all broadcasts of our own have gone out. */
  get idle(): boolean {
    return this.queue.length === 0 && this.ahead === 0
  }

  stop(): void {
    this.flushing.stop()
    this.release()
  }

  private isFull(bytes: number, count: number): boolean {
    return this.aheadBytes + bytes >= AHEAD_BYTES || this.ahead + count >= AHEAD_MAX
  }

  private flush(): void {
    let from = 0
    while (from < this.queue.length && !this.isFull(0, 0)) {
      let [end, bytes] = [from, 0]
      const last = Math.min(from + BATCH_MAX, this.queue.length)
      while (end < last && bytes < BATCH_BYTES) {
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
    this.aheadBytes += bytes
    this.ahead += batch.length
    await this.divide(batch, HASHES, BRANCH_MS)
    this.aheadBytes -= bytes
    this.ahead -= batch.length
    this.flushing.schedule(0)
  }

  /** Lets callers go on that wait for room. */
  private release(): void {
    const { waiting } = this
    this.waiting = []
    for (const resolve of waiting) resolve()
  }

  private async answer(body: Uint8Array): Promise<Uint8Array> {
    const { broadcasts, part, budgetMs } = codec.decodeBranch(body)
    const further = this.divide(broadcasts, part, Math.min(budgetMs, BRANCH_MS))
    // Their origin may have joined a moment ago.
    const isNew = ({ origin }: codec.Broadcast): boolean => !this.parts.roster.isKnown(origin)
    for (let looks = 0; looks < POLLS && broadcasts.some(isNew); looks++) {
      await sleep(this.parts.runtime, POLL_MS)
    }
    for (const broadcast of broadcasts) this.parts.takeIn(broadcast)
    await further
    return NO_BYTES
  }

  /** Has all members get these broadcasts whose hashes are in a range. Resolves once they have answered. */
  private async divide(
    broadcasts: readonly codec.Broadcast[],
    [low, high]: readonly [number, number],
    budgetMs: number,
  ): Promise<void> {
    const peers = this.sorted().filter(({ hash }) => hash >= low && hash <= high)
    if (peers.length === 0) return
    const encoded = codec.encodeBroadcasts(broadcasts)
    const batch = { broadcasts, encoded, since: this.parts.runtime.now() }
    const each = Math.ceil(peers.length / BRANCHES)
    const parts: Promise<void>[] = []
    for (let at = 0; at < peers.length; at += each) {
      parts.push(this.pass(batch, peers.slice(at, at + each), budgetMs))
    }
    await Promise.all(parts)
  }

  /**
   * Gives a part of the members its broadcasts, by way of the first one that takes them. Those that we do not
   * reach get them from others.
   */
  private async pass(batch: Batch, members: readonly TreePeer[], budgetMs: number): Promise<void> {
    const until = members.at(-1)!.hash
    const around: Promise<void>[] = []
    for (const [at, peer] of members.entries()) {
      const lostAt = this.lost.get(peer.id) ?? -Infinity
      if (this.parts.runtime.now() < lostAt + LOST_MS) {
        around.push(this.goAround(batch, peer, budgetMs))
        continue
      }
      const rest = members[at + 1]
      const part = rest === undefined ? undefined : ([rest.hash, until] as const)
      const body = codec.encodeBranch(batch.encoded, part, budgetMs * FURTHER_DOWN)
      if (await this.isTaken(peer.id, body, budgetMs)) break
      void this.goAround(batch, peer, budgetMs)
    }
    await Promise.all(around)
  }

  /**
   * Has another member give one its broadcasts that we do not reach: it does so as if that were its part. It
   * has less time than we had, so that the last one goes on trying.
   */
  private async goAround(batch: Batch, { id, hash }: TreePeer, budgetMs: number): Promise<void> {
    const others = this.sorted().filter((peer) => peer.id !== id && !this.lost.has(peer.id))
    const via = others[(this.parts.runtime.random() >>> 0) % others.length]
    const leftMs = budgetMs * FURTHER_DOWN
    if (via !== undefined && leftMs >= AROUND_MS_MIN) {
      const body = codec.encodeBranch(batch.encoded, [hash, hash], leftMs)
      if (await this.isTaken(via.id, body, budgetMs)) return
    }
    void this.tryAgain(batch, id)
  }

  private async isTaken(id: string, body: Uint8Array, budgetMs: number): Promise<boolean> {
    try {
      await this.parts.messenger.callInternal(id, TREE, body, budgetMs)
      this.lost.delete(id)
      return true
    } catch {
      this.lost.set(id, this.parts.runtime.now())
      return false
    }
  }

  /**
   * Gives one member its broadcasts later, if its process still runs; at last by gossip, since no stream
   * reaches it. Their origin goes on slowly meanwhile, so not much can wait here.
   */
  private async tryAgain(batch: Batch, id: string): Promise<void> {
    const { roster, runtime } = this.parts
    const isThere = (): boolean => {
      return roster.isLive(id) && roster.seen(id).runAt <= batch.since
    }
    for (let tries = 0; tries < TRIES; tries++) {
      await sleep(runtime, AGAIN_MS * 2 ** tries)
      if (!isThere() || (await this.isTaken(id, batch.encoded, BRANCH_MS))) return
    }
    batch.broadcasts.forEach(this.parts.missed)
  }

  /** All other live members, by the hashes of their ids. */
  private sorted(): readonly TreePeer[] {
    if (this.peersOf !== this.parts.roster.version) {
      this.peersOf = this.parts.roster.version
      const others = this.parts.roster.live().filter(({ id }) => id !== this.parts.id)
      this.peers = others
        .map(({ id }) => ({ id, hash: hash32String(id, 0) >>> 0 }))
        .sort((one, other) => one.hash - other.hash)
      for (const id of this.lost.keys()) if (!this.parts.roster.isLive(id)) this.lost.delete(id)
    }
    return this.peers
  }
}
