import { AsyncLocalStorage } from 'node:async_hooks'
import { IntegerMap } from '../../../base/integer-map.js'
import type { Abortable } from '../../../runtime/index.js'
import { MAX_RUNS } from '../../../wire/index.js'

/** Ids of the runs that the current call is nested in, on any member, outermost first. */
const enclosingRuns = new AsyncLocalStorage<readonly string[]>()

/** Ids of the runs that the current call is nested in, outermost first. */
export function enclosingRunIds(): readonly string[] {
  return enclosingRuns.getStore() ?? []
}

/** Runs `work` as if called from `runs`, which came with another member's request. */
export function withEnclosingRuns<T>(runs: readonly string[], work: () => T): T {
  // Without runs on either side there is nothing to note, and no cost.
  return runs.length === 0 && enclosingRunIds().length === 0
    ? work()
    : enclosingRuns.run(runs, work)
}

/** Runs `work` in an async context in which the run `name` is the innermost enclosing run. */
export function runInside<T>(name: string, work: () => T): T {
  return enclosingRuns.run([...enclosingRunIds(), name].slice(-MAX_RUNS), work)
}

/** Runs that are under way on this member, by number. */
export class ActiveRuns {
  /** The caller of each run, or true if the run has no deadline and cannot be cancelled. */
  private readonly active = new IntegerMap<Abortable | true>()
  /** Prefix of the names of our runs. */
  private readonly prefix: string
  private count = 0

  /** Draws the prefix from `random`, which tells our names from those of other members. */
  constructor(random: number) {
    this.prefix = `${(random >>> 0).toString(36)}.`
  }

  begin(caller?: Abortable): number {
    this.active.add(++this.count, caller ?? true)
    return this.count
  }

  end(run: number): void {
    this.active.delete(run)
  }

  /** Name of a run for other members. */
  nameOf(run: number): string {
    return `${this.prefix}${run.toString(36)}`
  }

  /** Whether the current call is nested in a run of this member. */
  get isInsideLocalRun(): boolean {
    return enclosingRunIds().some((name) => this.find(name) !== undefined)
  }

  /** Returns the callers of this member's unfinished runs that enclose the current call, outermost first. */
  callers(): Abortable[] {
    return enclosingRunIds()
      .map((name) => this.find(name))
      .filter((caller) => typeof caller === 'object')
  }

  private find(name: string): Abortable | true | undefined {
    const { active, prefix: mark } = this
    return name.startsWith(mark) ? active.get(parseInt(name.slice(mark.length), 36)) : undefined
  }
}
