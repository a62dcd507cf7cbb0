/** The length of the periods that are compared. */
const PERIOD_MS = 5_000
/** A request is late if it has waited this long for its start. */
export const LATE_MS = 1_000
/** The number of late requests from which a period is overloaded, and what a refusal counts for. */
const [MIN_LATE, REFUSAL_WEIGHT] = [20, 5]
/** A single overloaded period is only a burst. */
const MIN_PERIODS = 2
/** The fewest concurrent handlers that can be evidence of a queue in the application. */
const MIN_RUNNING = 16
/** The number of periods in a row in which a method must have become slower. */
const MIN_SLOWER_PERIODS = 3
const MIN_TIMEOUTS = 10

/**
 * What requests wait for: the event loop, a limit on concurrency, the store, the earlier requests of
 * their key, a place among the active entities, memory, or something that the handlers await.
 */
export type Bottleneck = 'cpu' | 'limit' | 'store' | 'key' | 'active' | 'memory' | 'dependency'

export interface Overload {
  readonly bottleneck: Bottleneck
  /** The key that most of the late requests were for, if there is one. */
  readonly key: string | undefined
  readonly since: number
}

/** The asynchronous runs of one method that have ended in one period. */
interface Runs {
  finished: number
  timedOut: number
  shortestMs: number
}

/** The periods in a row in which a method has become slower while more handlers were running. */
interface Trend {
  readonly periods: number
  readonly firstMs: number
  readonly latestMs: number
}

/**
 * Decides whether a type or a route is overloaded. Late and refused requests reveal gyre's own queues.
 * A queue in the application, such as that of a connection pool, shows only in its effect: even the
 * shortest run of a method keeps getting longer while the runs pile up, and finally most runs time out.
 * Work that merely takes long does neither.
 */
export class OverloadDetector {
  private readonly running: () => number
  private periodEndsAt = -Infinity
  private late = new Map<Bottleneck, number>()
  /** The candidate of a majority vote (Boyer and Moore), and its lead over all other keys. */
  private busiest = { key: '', lead: 0 }
  private runs = new Map<string, Runs>()
  private trends = new Map<string, Trend>()
  private wereRunning = 0
  private periods = 0
  private latest: Overload | undefined

  constructor(running: () => number) {
    this.running = running
  }

  /** Records a request that was refused for lack of room, or that has started late. */
  waited(now: number, bottleneck: Bottleneck, key: string, isRefused: boolean): void {
    this.advance(now)
    const weight = isRefused ? REFUSAL_WEIGHT : 1
    this.late.set(bottleneck, (this.late.get(bottleneck) ?? 0) + weight)
    if (this.busiest.lead <= 0) this.busiest = { key, lead: 0 }
    this.busiest.lead += key === this.busiest.key ? weight : -weight
  }

  /** Records the end of a run that has awaited something. */
  ran(now: number, method: string, durationMs: number, hasTimedOut: boolean): void {
    this.advance(now)
    let runs = this.runs.get(method)
    if (runs === undefined) {
      this.runs.set(method, (runs = { finished: 0, timedOut: 0, shortestMs: Infinity }))
    }
    if (hasTimedOut) return void runs.timedOut++
    runs.finished++
    runs.shortestMs = Math.min(runs.shortestMs, durationMs)
  }

  overload(now: number): Overload | undefined {
    this.advance(now)
    return this.periods >= MIN_PERIODS ? this.latest : undefined
  }

  /** Returns whether the member itself is the bottleneck. No move of slots helps the store or one key. */
  lacksCapacity(now: number): boolean {
    const bottleneck = this.overload(now)?.bottleneck
    return bottleneck !== undefined && bottleneck !== 'store' && bottleneck !== 'key'
  }

  private advance(now: number): void {
    if (now < this.periodEndsAt) return
    const isRecent = now < this.periodEndsAt + PERIOD_MS
    const isQueueing = this.updateTrends()
    const [bottleneck, count] = [...this.late].toSorted((a, b) => b[1] - a[1])[0] ?? []
    const cause = count >= MIN_LATE ? bottleneck : isQueueing ? 'dependency' : undefined
    const key = cause === 'key' && 2 * this.busiest.lead >= count ? this.busiest.key : undefined
    const since = this.latest?.since ?? this.periodEndsAt - PERIOD_MS
    this.latest = isRecent && cause !== undefined ? { bottleneck: cause, key, since } : undefined
    this.periods = this.latest === undefined ? 0 : this.periods + 1
    this.periodEndsAt = now + PERIOD_MS
    this.late.clear()
    this.runs.clear()
    this.busiest = { key: '', lead: 0 }
  }

  /** Returns whether the runs of any method seem to wait in a queue. */
  private updateTrends(): boolean {
    const [before, running] = [this.trends, this.running()]
    const isPilingUp = running > this.wereRunning
    let isQueueing = false
    this.wereRunning = running
    this.trends = new Map()
    for (const [method, { finished, timedOut, shortestMs }] of this.runs) {
      const trend = nextTrend(before.get(method), shortestMs, isPilingUp)
      this.trends.set(method, trend)
      isQueueing ||= isSteep(trend) || timedOut >= Math.max(MIN_TIMEOUTS, finished)
    }
    return isQueueing && running >= MIN_RUNNING
  }
}

/** A steep trend lasts until the method is faster than at the time when the trend became steep. */
function nextTrend(trend: Trend | undefined, shortestMs: number, isPilingUp: boolean): Trend {
  if (trend !== undefined && shortestMs < Infinity) {
    if (isSteep(trend) && shortestMs >= trend.latestMs) return trend
    if (isPilingUp && shortestMs > trend.latestMs) {
      return { ...trend, periods: trend.periods + 1, latestMs: shortestMs }
    }
  }
  return { periods: 0, firstMs: shortestMs, latestMs: shortestMs }
}

function isSteep({ periods, firstMs, latestMs }: Trend): boolean {
  return periods >= MIN_SLOWER_PERIODS && latestMs >= Math.max(LATE_MS, 3 * firstMs)
}
