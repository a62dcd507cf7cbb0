import type { AdapterStatus } from '../../index.js'
import { Histogram } from '../../membership/core/index.js'

/** The most names with figures. A class can derive the names of its tasks from anything. */
const MAX_NAMES = 256

/** The names of the figures for each label. */
const FIGURES = {
  method: { runs: 'methodCalls', failures: 'methodFailures', durations: 'methodMs' },
  task: { runs: 'taskRuns', failures: 'taskFailures', durations: 'taskMs' },
} as const

interface Entry {
  readonly durations: Histogram
  failures: number
}

/** Counts and times the runs of each method, or of each task, on this member. */
export class CodeFigures {
  private readonly label: keyof typeof FIGURES
  private readonly entries = new Map<string, Entry>()

  constructor(label: keyof typeof FIGURES) {
    this.label = label
  }

  has(name: string): boolean {
    return this.entries.has(name)
  }

  /** Each name becomes a time series, so the class must have declared it. */
  add(name: string, ms: number, hasFailed: boolean): void {
    const entry = this.entries.get(name) ?? this.create(name)
    if (entry === undefined) return
    entry.durations.add(ms)
    if (hasFailed) entry.failures++
  }

  report(): NonNullable<AdapterStatus['labelled']> {
    const names = FIGURES[this.label]
    return [...this.entries].map(([name, { durations, failures }]) => ({
      labels: { [this.label]: name },
      counters: { [names.runs]: durations.view.count, [names.failures]: failures },
      histograms: { [names.durations]: durations.view },
    }))
  }

  private create(name: string): Entry | undefined {
    if (this.entries.size < MAX_NAMES)
      this.entries.set(name, { durations: new Histogram(), failures: 0 })
    return this.entries.get(name)
  }
}
