import type { Violation } from '../checks/index.js'
import type { Fault, Plan } from '../plans/plan.js'
import { TEST } from './module-run.js'
import { perform } from './perform.js'
import { runJobs } from './worker-pool.js'

/** The most runs that are tried to shrink one plan. */
const MAX_RUNS = 400
const MIN_NODES = 2

/** A smaller plan that still fails the same check. */
export interface Shrunk {
  readonly plan: Plan
  readonly runs: number
}

/**
 * Looks for the smallest plan that fails the same check with the same seed: fewer faults, then
 * fewer nodes, then shorter, then without latency, and again until nothing helps (the idea of
 * delta debugging, Zeller and Hildebrandt, TSE 2002).
 */
export async function shrink(
  plan: Plan,
  seed: number,
  check: string,
  /** For a `gate`: the upper bounds of the figures. */
  expect?: Readonly<Record<string, number>>,
): Promise<Shrunk> {
  const search = new PlanShrinker(plan, seed, check, expect)
  await search.begin()
  let before: Plan | undefined
  while (before !== search.best) {
    before = search.best
    await dropFaults(search)
    // The code of a user's simulation knows how many processes there are.
    for (const nodes of plan.module === undefined ? smallerNodeCounts(search.best.nodes) : []) {
      if (await search.attempt(withNodes(search.best, nodes))) break
    }
    while (await search.attempt(shorter(search.best)));
    await search.attempt(withoutLatency(search.best))
  }
  return { plan: search.best, runs: search.runs }
}

/** The smallest plan that failed so far. */
class PlanShrinker {
  best: Plan
  runs = 0
  private what: string | undefined
  private readonly seed: number
  private readonly check: string
  private readonly expect: Readonly<Record<string, number>> | undefined

  constructor(
    plan: Plan,
    seed: number,
    check: string,
    expect: Readonly<Record<string, number>> | undefined,
  ) {
    this.expect = expect
    this.best = plan
    this.seed = seed
    this.check = check
  }

  /** Learns what exactly fails, where the check's name does not say it. */
  async begin(): Promise<void> {
    if (this.check === TEST) this.what = await this.failureOf(this.best)
  }

  /** Runs a candidate. True if it fails the same check: it is then the best plan. */
  async attempt(candidate: Plan | undefined): Promise<boolean> {
    if (candidate === undefined || this.runs >= MAX_RUNS) return false
    this.runs++
    const failure = await this.failureOf(candidate)
    if (failure === undefined || (this.what !== undefined && failure !== this.what)) return false
    this.best = candidate
    return true
  }

  /** What the check says of a run, without its numbers; undefined: it does not fail. */
  private async failureOf(plan: Plan): Promise<string | undefined> {
    const found =
      plan.module === undefined
        ? await this.violations(plan)
        : await this.violationsInFreshWorker(plan)
    const failure = found.find(({ check }) => check === this.check)
    return failure?.what.split('\n', 1)[0].replaceAll(/\d+/g, '#')
  }

  private async violations(plan: Plan): Promise<readonly Violation[]> {
    const options = { expect: this.expect, until: [this.check] }
    return (await perform(plan, this.seed, options)).violations
  }

  /** The first violation of a user's simulation, whose modules are loaded anew. */
  private async violationsInFreshWorker(plan: Plan): Promise<readonly Violation[]> {
    const found: Violation[] = []
    const { seed, expect = {} } = this
    const options = { jobs: 1, wallMs: Infinity, stop: new AbortController().signal, apart: true }
    await runJobs([{ plan, seed, expect }], options, ({ first }) => {
      if (first !== undefined) found.push(first)
    })
    return found
  }
}

/**
 * Leaves out groups of faults where the plan still fails without them: first all, then halves, quarters,
 * and so on down to single ones.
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

/** Numbers of nodes to try, the fewest first. */
function smallerNodeCounts(nodes: number): number[] {
  const tries = [MIN_NODES, 3, 4, 5, 6, 8, nodes >> 1, nodes - 1]
  return [...new Set(tries)].filter((count) => count >= MIN_NODES && count < nodes)
}

/** The same plan with fewer nodes. Faults that concern only nodes which are left out are dropped. */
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
 * The same plan in less time: halves the run, down to 1 s after its last fault, then the times of the
 * faults.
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
