import { AsyncLocalStorage } from 'node:async_hooks'
import { IntegerMap } from '../../../base/integer-map.js'
import { invariant } from '../../../base/invariant.js'
import type { Abortable } from '../../../runtime/index.js'
import { MAX_RUNS } from '../../../wire/index.js'

/**
 * Holds the ids of the `ring.run` calls and request handlers in which the current code is nested,
 * outermost first. The list includes calls on other members.
 */
const enclosingRuns = new AsyncLocalStorage<readonly string[]>()
const NO_RUNS: readonly string[] = []

/** Returns the ids of the runs that enclose the current code, outermost first. */
export function enclosingRunIds(): readonly string[] {
  return enclosingRuns.getStore() ?? NO_RUNS
}

/**
 * Runs `work` as if it were nested in the given runs. Their ids come from a request that another
 * member has sent.
 */
export function withEnclosingRuns<T>(runs: readonly string[], work: () => T): T {
  // Avoid the cost of AsyncLocalStorage if there is no context to set or to clear.
  return runs.length === 0 && enclosingRunIds().length === 0
    ? work()
    : enclosingRuns.run(runs, work)
}

/** Runs `work` in an async context in which the run `name` is the innermost enclosing run. */
export function runInside<T>(name: string, work: () => T): T {
  const outer = enclosingRunIds()
  return enclosingRuns.run(outer.length === 0 ? [name] : [...outer, name].slice(-MAX_RUNS), work)
}

/**
 * Tracks the calls of user code (runs) that are in progress on this member, so that nested runs can
 * be recognised.
 */
export class InFlightWorkTracker {
  /** The caller of each run, or true if the run has no deadline and cannot be cancelled. */
  private readonly active = new IntegerMap<Abortable | true>()
  /** The prefix of this member's run ids. */
  private readonly prefix: string
  private count = 0

  /**
   * `random` becomes a prefix that distinguishes this member's run ids from those of other members.
   */
  constructor(random: number) {
    this.prefix = `${(random >>> 0).toString(36)}.`
  }

  begin(caller?: Abortable): number {
    this.active.add(++this.count, caller ?? true)
    return this.count
  }

  end(run: number): void {
    DEV: invariant(this.active.get(run) !== undefined, 'a run to end once')
    this.active.delete(run)
  }

  /** Returns the cluster-wide id of a local run. */
  nameOf(run: number): string {
    return `${this.prefix}${run.toString(36)}`
  }

  /** Whether the current call is nested in a run of this member. */
  get isInsideLocalRun(): boolean {
    return enclosingRunIds().some((name) => this.find(name) !== undefined)
  }

  /**
   * Returns the caller of each unfinished local run in which the current call is nested, outermost
   * first.
   */
  callers(): Abortable[] {
    return enclosingRunIds()
      .map((name) => this.find(name))
      .filter((caller) => typeof caller === 'object')
  }

  private find(name: string): Abortable | true | undefined {
    const { active, prefix } = this
    return name.startsWith(prefix) ? active.get(parseInt(name.slice(prefix.length), 36)) : undefined
  }
}
