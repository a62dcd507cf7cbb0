import type { GyreError } from '../base/error.js'
import { hash32String } from '../base/hash.js'
import type { CacheClock } from './loading-cache.js'

/** Keys that share a bucket cause a needless request, but never a stale read. */
const BUCKETS = 1_024

/** The members that may hold a copy of a key, each with the longest time for which its copy is still valid. */
type Holders = readonly (readonly [member: string, leftMs: number])[]

/** The keys whose copies one holder must drop, and the time at which all of those copies have expired. */
interface Batch {
  readonly keys: string[]
  expiresAt: number
  readonly dropped: Promise<void>
}

interface Member {
  readonly id: string
}

/** The part of `RingPeers` that the invalidation uses. */
interface Peers {
  readonly clock: CacheClock & { soon(callback: () => void): void }
  readonly self: Member
  readonly members: readonly Member[]
  hasLeft(id: string): boolean
  handle(topic: string, handler: (body: Uint8Array) => void): () => void
  request(
    id: string,
    topic: string,
    body: Uint8Array,
    options: { timeoutMs: number },
  ): Promise<unknown>
}

/**
 * Removes the other members' copies of a deleted key. The key's owner remembers who has read the key,
 * and lists those holders in its response to the deletion. The deleting member then contacts each holder,
 * so that no handler of the owner waits for a slow member.
 */
export class CopyInvalidator {
  private readonly peers: Peers
  private readonly copyMs: number
  private readonly topic: string
  /** For each recent reader, the time at which its copies expire, by the bucket of their keys. */
  private readonly readers = new Map<string, { lastAt: number; readonly byBucket: Float64Array }>()
  /** Until this time, any member may hold a copy that it has received from a former owner. */
  private unknownUntil = 0
  /** The batches that have not been sent yet, by holder. */
  private readonly batches = new Map<string, Batch>()

  constructor(peers: Peers, cache: string, copyMs: number) {
    this.peers = peers
    this.copyMs = copyMs
    // The name of a cache allows more characters than a topic does.
    this.topic = `cache-${hash32String(cache, 0) >>> 0}`
    this.recordAcquisition()
  }

  /** Calls `drop` whenever another member deletes a key. Returns a function that stops the calls. */
  serve(drop: (key: string) => void): () => void {
    return this.peers.handle(this.topic, (body) => {
      for (const key of JSON.parse(Buffer.from(body).toString()) as string[]) drop(key)
    })
  }

  /** Records that this member may have taken over keys from another owner. */
  recordAcquisition(): void {
    this.unknownUntil = this.peers.clock.now() + this.copyMs
  }

  /** Records a read. A copy expires `copyMs` after its request was sent, which was before this call. */
  recordRead(member: string, key: string): void {
    if (this.copyMs === 0) return
    const now = this.peers.clock.now()
    let reader = this.readers.get(member)
    if (reader === undefined) {
      for (const [id, { lastAt }] of this.readers) if (lastAt <= now) this.readers.delete(id)
      this.readers.set(member, (reader = { lastAt: 0, byBucket: new Float64Array(BUCKETS) }))
    }
    reader.lastAt = reader.byBucket[bucketOf(key)] = now + this.copyMs
  }

  /** Returns the owner's response to a deletion, which lists the other members that may hold a copy. */
  holdersOf(key: string): Uint8Array {
    const { peers, unknownUntil } = this
    const [now, bucket] = [peers.clock.now(), bucketOf(key)]
    const leftMs = new Map<string, number>()
    if (unknownUntil > now) for (const { id } of peers.members) leftMs.set(id, unknownUntil - now)
    for (const [id, { byBucket }] of this.readers) {
      const expiresAt = Math.max(byBucket[bucket], unknownUntil)
      // A member that has joined after a reader's leave would otherwise wait for that reader.
      if (expiresAt > now && !peers.hasLeft(id)) leftMs.set(id, expiresAt - now)
    }
    leftMs.delete(peers.self.id)
    return Buffer.from(JSON.stringify([...leftMs]))
  }

  /** Resolves once each holder in the owner's response has dropped its copy, or the copy has expired. */
  async invalidate(key: string, response: Uint8Array): Promise<void> {
    const { clock, self } = this.peers
    const listed = JSON.parse(Buffer.from(response).toString()) as Holders
    const holders = listed.filter(([id]) => id !== self.id)
    const drops = holders.map(([id, leftMs]) => {
      const batch = this.batches.get(id) ?? this.openBatch(id)
      batch.keys.push(key)
      batch.expiresAt = Math.max(batch.expiresAt, clock.now() + leftMs)
      return batch.dropped
    })
    await Promise.all(drops)
  }

  /**
   * The deletions of one turn of the event loop share a request. One request for each key could fill
   * the connection, and each rejected request would wait for its copy to expire.
   */
  private openBatch(id: string): Batch {
    const { peers } = this
    const { clock } = peers
    const send = async (): Promise<void> => {
      await new Promise<void>((resolve) => clock.soon(resolve))
      this.batches.delete(id)
      const leftMs = (): number => Math.max(1, Math.ceil(batch.expiresAt - clock.now()))
      try {
        const keys = Buffer.from(JSON.stringify(batch.keys))
        await peers.request(id, this.topic, keys, { timeoutMs: leftMs() })
      } catch (error) {
        // A member without the handler has no cache.
        if ((error as GyreError).code === 'NO_HANDLER' || peers.hasLeft(id)) return
        await new Promise<void>((resolve) => clock.after(leftMs(), resolve))
      }
    }
    const batch: Batch = { keys: [], expiresAt: 0, dropped: send() }
    this.batches.set(id, batch)
    return batch
  }
}

function bucketOf(key: string): number {
  return hash32String(key, 0) & (BUCKETS - 1)
}
