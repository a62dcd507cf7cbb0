import { FIGURES, NEVER_MS } from '../plans/figures.js'

type Period = readonly [fromMs: number, untilMs: number]

/**
 * Determines when each figure exceeded its limit. A run is judged at its end, but the cause of a failure
 * lies at this earlier time. Nothing is stored for a figure without a limit.
 */
export class LimitTimer {
  private readonly limits: ReadonlyMap<string, number>
  private readonly brokenAtMs = new Map<string, number>()
  /** The periods of the figures that are summed over slots. */
  private readonly summands = new Map<string, Period[]>()

  constructor(limits: Readonly<Record<string, number>> = {}) {
    this.limits = new Map(Object.entries(limits))
  }

  /** Records the new value of a counter. */
  count(name: string, value: number, atMs: number): void {
    if (value > (this.limits.get(name) ?? Infinity)) this.markBroken(name, atMs)
  }

  /** Records one of the periods whose maximum or sum is the figure. `ms` may be `NEVER_MS`. */
  period(name: string, fromMs: number, ms: number): void {
    const limit = this.limits.get(name)
    if (limit === undefined) return
    if (FIGURES[name].isSummedOverSlots) {
      this.summands.getOrInsert(name, []).push([fromMs, fromMs + ms])
    } else if (ms === NEVER_MS || Math.round(ms) > limit) this.markBroken(name, fromMs + limit)
  }

  clear(): void {
    this.brokenAtMs.clear()
    this.summands.clear()
  }

  /** Returns Infinity if the figure has no such time, as is the case for an average over the run. */
  whenBroken(name: string): number {
    const periods = this.summands.get(name)
    const atMs = periods
      ? whenSumExceeds(periods, this.limits.get(name) as number)
      : this.brokenAtMs.get(name)
    return Math.floor(atMs ?? Infinity)
  }

  private markBroken(name: string, atMs: number): void {
    this.brokenAtMs.set(name, Math.min(atMs, this.brokenAtMs.get(name) ?? atMs))
  }
}

function whenSumExceeds(periods: readonly Period[], limit: number): number | undefined {
  const edges = periods.flatMap(([fromMs, untilMs]) => [
    { atMs: fromMs, change: 1 },
    { atMs: untilMs, change: -1 },
  ])
  let [leftMs, open, lastMs] = [limit, 0, 0]
  for (const { atMs, change } of edges.toSorted((a, b) => a.atMs - b.atMs)) {
    const addedMs = open * (atMs - lastMs)
    if (addedMs > leftMs) return lastMs + leftMs / open
    leftMs -= addedMs
    open += change
    lastMs = atMs
  }
  return undefined
}
