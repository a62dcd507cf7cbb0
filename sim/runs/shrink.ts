import type { Violation } from '../checks/index.js'
import type { Fault, Plan } from '../plans/plan.js'
import { COMPLETE, TEST } from './module-run.js'
import { perform } from './perform.js'
import { JobRunner, runIsolated } from './job-runner.js'
import type { RunSummary } from './sweep.js'

/** Maximum number of candidate plans to run while shrinking. */
const MAX_RUNS = 400
const MIN_NODES = 2

/**
 * The result of shrinking: the smallest failing plan that was found, and the number of candidates
 * that were run.
 */
export interface Shrunk {
  readonly plan: Plan
  readonly runs: number
}

/**
 * Searches for the smallest plan that fails the same check with the same seed. It tries fewer
 * faults, fewer nodes, a shorter duration and zero latency, and repeats until none of these helps.
 * The approach is based on delta debugging (Zeller and Hildebrandt, TSE 2002).
 *
 * From the plan of a simulation, it only removes faults. The test's code depends on the nodes and the
 * timing, so any other change could make the test fail even without its bug.
 */
export async function shrink(
  plan: Plan,
  seed: number,
  check: string,
  /** The limits on the metrics. This argument is required when `check` is `gate`. */
  expect?: Readonly<Record<string, number>>,
): Promise<Shrunk> {
  const runner = new JobRunner(Infinity, true)
  const search = new PlanShrinker(plan, seed, check, expect, runner)
  const shrunk = await minimise(search).finally(() => runner.close())
  if (plan.module === undefined || shrunk.plan === plan) return shrunk
  if (await search.failsInFreshThread()) return shrunk
  return minimise(new PlanShrinker(plan, seed, check, expect, new JobRunner(Infinity, false)))
}

async function minimise(search: PlanShrinker): Promise<Shrunk> {
  const plan = search.best
  await search.begin()
  let before: Plan | undefined
  while (before !== search.best) {
    before = search.best
    await dropFaults(search)
    if (plan.module !== undefined) continue
    for (const nodes of smallerNodeCounts(search.best.nodes)) {
      if (await search.attempt(withNodes(search.best, nodes))) break
    }
    while (await search.attempt(shorter(search.best)));
    await search.attempt(withoutLatency(search.best))
  }
  return { plan: search.best, runs: search.runs }
}

/** Runs candidate plans, and remembers the smallest one that still fails. */
class PlanShrinker {
  best: Plan
  runs = 0
  private what: string | undefined
  private readonly runner: JobRunner
  private readonly seed: number
  private readonly check: string
  private readonly expect: Readonly<Record<string, number>> | undefined

  constructor(
    plan: Plan,
    seed: number,
    check: string,
    expect: Readonly<Record<string, number>> | undefined,
    runner: JobRunner,
  ) {
    this.runner = runner
    this.expect = expect
    this.best = plan
    this.seed = seed
    this.check = check
  }

  /**
   * Records the original message of a user's simulation or of a limit, so that a different error is
   * not mistaken for the same failure.
   */
  async begin(): Promise<void> {
    if (![TEST, COMPLETE, 'gate'].includes(this.check)) return
    this.what = this.failureIn(await this.violations(this.best))
  }

  /**
   * Runs a candidate plan. If the candidate fails in the same way as the original plan, it becomes
   * the best plan so far and this method returns true.
   */
  async attempt(candidate: Plan | undefined): Promise<boolean> {
    if (candidate === undefined || this.runs >= MAX_RUNS) return false
    this.runs++
    if (!this.isSameFailure(await this.violations(candidate))) return false
    this.best = candidate
    return true
  }

  /** Confirms the best plan of a user's simulation, because its candidates have shared a thread. */
  async failsInFreshThread(): Promise<boolean> {
    const { best: plan, seed, expect = {} } = this
    return this.isSameFailure(violationsOf(await runIsolated({ plan, seed, expect })))
  }

  private isSameFailure(found: readonly Violation[]): boolean {
    const failure = this.failureIn(found)
    return failure !== undefined && (this.what === undefined || failure === this.what)
  }

  /**
   * Identifies a failure by the first line of its message, with all numbers masked, and by the position
   * that has thrown, because assertions share their default messages. Returns undefined if the check
   * passes.
   */
  private failureIn(found: readonly Violation[]): string | undefined {
    const failure = found.find(({ check }) => check === this.check)
    if (failure === undefined) return undefined
    const [line] = failure.what.split('\n', 1)
    const position = /:\d+:\d+/.exec(failure.stack ?? '') ?? ''
    // The unit and the format of a measured value depend on its size.
    const message = this.check === 'gate' ? line.replace(/got .*/, '') : line
    return `${message.replaceAll(/\d+/g, '#')}${position}`
  }

  private async violations(plan: Plan): Promise<readonly Violation[]> {
    const { seed, expect, check } = this
    if (plan.module === undefined) {
      return (await perform(plan, seed, { expect, until: [check] })).violations
    }
    const isExpected = (summary: RunSummary): boolean =>
      summary.verdict === 'pass' || this.isSameFailure(violationsOf(summary))
    return violationsOf(await this.runner.run({ plan, seed, expect: expect ?? {} }, isExpected))
  }
}

function violationsOf({ first }: RunSummary): readonly Violation[] {
  return first === undefined ? [] : [first]
}

/**
 * Removes groups of faults as long as the plan still fails. The first group contains all faults,
 * and the group size is then halved repeatedly down to a single fault.
 */
async function dropFaults(search: PlanShrinker): Promise<void> {
  for (let size = search.best.faults.length; size >= 1; size >>= 1) {
    let at = 0
    while (at < search.best.faults.length) {
      const faults = search.best.faults.toSpliced(at, size)
      if (!(await search.attempt({ ...search.best, faults }))) at += size
    }
  }
}

/** Returns the smaller cluster sizes to try, starting with the minimum. */
function smallerNodeCounts(nodes: number): number[] {
  const tries = [MIN_NODES, 3, 4, 5, 6, 8, nodes >> 1, nodes - 1]
  return [...new Set(tries)].filter((count) => count >= MIN_NODES && count < nodes)
}

/** Returns the plan with fewer nodes. Faults that affect only the removed nodes are dropped. */
function withNodes(plan: Plan, nodes: number): Plan {
  const kept = (list: readonly number[] | undefined): number[] | undefined => {
    return list?.filter((node) => node < nodes)
  }
  const faults = plan.faults.map((fault): Fault => {
    const groups = fault.groups?.map((group) => kept(group) as number[])
    return {
      ...fault,
      nodes: kept(fault.nodes),
      from: kept(fault.from),
      to: kept(fault.to),
      groups,
    }
  })
  const hasTargets = (fault: Fault): boolean => {
    return [fault.nodes, fault.from, fault.to].every((list) => list?.length !== 0)
  }
  return { ...plan, nodes, faults: faults.filter(hasTargets) }
}

/**
 * Returns a shorter plan, or undefined if the plan cannot be shortened. The duration is halved
 * until the plan ends 1 s after its last fault. From then on, the start times of the faults are
 * halved instead.
 */
function shorter(plan: Plan): Plan | undefined {
  const last = Math.max(0, ...plan.faults.map(({ atMs }) => atMs))
  const durationMs = Math.max(last + 1_000, plan.durationMs >> 1)
  if (durationMs < plan.durationMs) return { ...plan, durationMs }
  if (last < 2_000) return undefined
  const faults = plan.faults.map((fault) => ({ ...fault, atMs: fault.atMs >> 1 }))
  return { ...plan, faults, durationMs: Math.max(1_000, plan.durationMs - (last >> 1)) }
}

function withoutLatency(plan: Plan): Plan | undefined {
  if (plan.network.latency?.kind === 'constant' && plan.network.latency.ms === 0) return undefined
  const { loss, lossUntilMs } = plan.network
  return { ...plan, network: { loss, lossUntilMs, latency: { kind: 'constant', ms: 0 } } }
}
