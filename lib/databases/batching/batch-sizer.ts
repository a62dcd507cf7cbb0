import { MAX_BATCH_REQUESTS } from './batch-lane.js'

/** A member that joins during an overload must not start with full batches. */
const INITIAL_LIMIT = 64
/** The least and the most by which the limit grows after a batch that was fast enough. */
const [MIN_GROWTH, MAX_GROWTH] = [1.4, 4]
/** The share of the time up to its timeout that a batch should take at most. */
const TARGET_SHARE = 0.2
/** The most of the timeout that is accepted as a latency on which the size of a batch has no effect. */
const MAX_FIXED_SHARE = 0.7
/** Slow batches have a fixed latency if this many in a row differ by no more than this factor. */
const [MIN_EQUAL_BATCHES, MAX_SPREAD] = [5, 1.15]

/** Consecutive slow batches that have taken about the same time. */
interface Plateau {
  readonly firstSize: number
  batches: number
  shortestMs: number
  longestMs: number
}

/**
 * Adapts the size of batches to what the database can finish. A server keeps executing a batch that has
 * timed out, so full batches would otherwise keep a slow server busy with work that nobody waits for.
 */
export class BatchSizer {
  /** The number of requests in the next batch. */
  limit: number = INITIAL_LIMIT
  private readonly timeoutMs: number
  /** The latency that smaller batches do not reduce, such as that of a slow disk. */
  private fixedMs = 0
  private latestMs = 0
  private plateau: Plateau | undefined

  constructor(timeoutMs: number) {
    this.timeoutMs = timeoutMs
  }

  /** Returns the number of waiting requests that keeps `batches` connections busy without a long delay. */
  backlogFor(batches: number): number {
    const rounds = this.targetMs / 2 / Math.max(1, this.latestMs)
    return Math.ceil(this.limit * Math.max(1, batches * rounds))
  }

  finished(size: number, elapsedMs: number): void {
    this.latestMs = elapsedMs
    this.fixedMs = Math.min(this.fixedMs, elapsedMs)
    if (elapsedMs <= this.targetMs) this.grow(size, elapsedMs)
    else if (this.isLatencyFixed(size, elapsedMs)) {
      this.fixedMs = Math.min(elapsedMs, MAX_FIXED_SHARE * this.timeoutMs)
    } else this.reduceTo(size * Math.min(0.5, this.targetMs / elapsedMs))
  }

  /** A late failure is a timeout, either of gyre or of the database's client. */
  failed(size: number, elapsedMs: number): void {
    this.latestMs = elapsedMs
    if (elapsedMs <= this.targetMs) return
    this.fixedMs = 0
    this.plateau = undefined
    this.reduceTo((size * TARGET_SHARE) / 2)
  }

  private get targetMs(): number {
    return this.fixedMs + TARGET_SHARE * (this.timeoutMs - this.fixedMs)
  }

  /** Growth is gradual, because the other members see the same spare capacity at the same time. */
  private grow(size: number, elapsedMs: number): void {
    const { fixedMs } = this
    const headroom = fixedMs > 0 ? 0 : this.targetMs / 4 / Math.max(1, elapsedMs)
    const grown = Math.ceil(size * Math.min(MAX_GROWTH, Math.max(MIN_GROWTH, headroom)))
    this.limit = Math.min(MAX_BATCH_REQUESTS, Math.max(this.limit, grown))
    this.plateau = undefined
  }

  /** Records a slow batch, and returns whether much smaller batches have proved to be no faster. */
  private isLatencyFixed(size: number, elapsedMs: number): boolean {
    const alone = { firstSize: size, batches: 0, shortestMs: elapsedMs, longestMs: elapsedMs }
    const plateau = (this.plateau ??= alone)
    plateau.shortestMs = Math.min(plateau.shortestMs, elapsedMs)
    plateau.longestMs = Math.max(plateau.longestMs, elapsedMs)
    if (plateau.longestMs > MAX_SPREAD * plateau.shortestMs) this.plateau = alone
    const { firstSize } = this.plateau
    return ++this.plateau.batches >= MIN_EQUAL_BATCHES && size <= Math.max(1, firstSize / 4)
  }

  private reduceTo(size: number): void {
    this.limit = Math.max(1, Math.min(this.limit, Math.floor(size)))
  }
}
