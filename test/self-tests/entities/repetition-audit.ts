import type { ClusterRing } from '../../../lib/cluster/index.js'

type Kind = 'alarm' | 'callback' | 'message' | 'task'

const BACKOFF_MS = [0, 1_000, 2_000, 4_000, 8_000, 16_000, 32_000, 60_000]

/**
 * The shortest documented delays between the attempts of each kind of work, and the runs of one
 * attempt. The first repetition may be immediate, because the store may have failed over.
 */
const RULES: Record<Kind, { delaysMs: number[]; runs: number }> = {
  alarm: { delaysMs: BACKOFF_MS, runs: 1 },
  callback: { delaysMs: BACKOFF_MS, runs: 1 },
  message: { delaysMs: BACKOFF_MS.slice(1), runs: 10 },
  task: { delaysMs: [0, 10_000, 120_000], runs: 1 },
}

/** Checks that one process repeats work only after a change of ownership, or after a backoff. */
export class RepetitionAudit {
  /** The runs of each piece of work since the last change of ownership. */
  private readonly runs = new Map<string, { count: number; earliestMs: number }>()
  private readonly report: (violation: string) => void

  constructor(report: (violation: string) => void) {
    this.report = report
  }

  watch(ring: ClusterRing): void {
    const forget = (): void => this.runs.clear()
    ring.on('acquire', forget).on('invalidate', forget)
  }

  /** Records a run. `id` identifies the work across its runs. */
  started(kind: Kind, id: string, nowMs: number = performance.now()): void {
    const { delaysMs, runs } = RULES[kind]
    const name = `the ${kind} ${id}`
    const entry = this.runs.getOrInsertComputed(name, () => ({ count: 0, earliestMs: nowMs }))
    entry.count++
    if (nowMs < entry.earliestMs) {
      this.report(
        `${name} has run ${entry.count} times on one owner, without the documented backoff`,
      )
    }
    if (entry.count % runs > 0) return
    entry.earliestMs += delaysMs[Math.min(entry.count / runs, delaysMs.length) - 1]
  }
}
