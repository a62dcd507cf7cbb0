import { shipped, sweepCheck } from '../../entities/entity-sweeps.js'
import { FinalAudit } from '../../entities/final-audit.js'
import { JournalService } from '../../entities/journal-service.js'
import type { SweepPlan } from '../../entities/sweep-plan.js'
import type { Fault, SimulatedWorld, Simulation } from '../../../../sim/index.js'

// Runs with the audit of the entity sweeps, and with chosen faults or calls. A seed varies the rest.

/** Returns a run of three members with a database. Each fault starts during a burst of calls. */
export function sweepWith(faults: readonly Fault[], changes: Partial<SweepPlan> = {}): Simulation {
  const plan: SweepPlan = {
    store: 'database',
    isGuaranteed: false,
    members: 3,
    backups: 1,
    hasFreshIds: false,
    agedAtMs: 1_000,
    ageingPauseMs: 0,
    calls: 40,
    faults,
    ...changes,
  }
  return sweepCheck('database', () => plan)
}

const latency = (forMs: number): Fault => {
  return { kind: 'delay', atMs: 1_000, forMs, with: { ms: 10, shape: 'uniform' } }
}
const restarts = [0, 1, 2].map((node): Fault => {
  return { kind: 'restart', atMs: 1_800 + 800 * node, forMs: 200, nodes: [node] }
})
const partition: Fault = { kind: 'partition', atMs: 1_500, forMs: 6_000, groups: [[0], [1]] }

/** Many calls overlap, and no process fails. */
export const BUSY: Simulation = sweepWith([latency(1_500)], { calls: 100 })
/** Each process is killed in turn, while its calls, messages and tasks are in flight. */
export const RESTARTS: Simulation = sweepWith([latency(2_400), ...restarts], { calls: 100 })
/** Two members declare each other faulty, so that each key has two owners. */
export const SPLIT: Simulation = sweepWith([partition], { members: 2, calls: 150 })
export const MEMORY_RESTARTS: Simulation = sweepWith([latency(2_400), ...restarts], {
  store: 'memory',
})
export const MEMORY_SPLIT: Simulation = sweepWith([partition], { members: 2, store: 'memory' })

/** Returns a run in which two members with a database follow a script, and are then audited. */
export function scripted(
  script: (world: SimulatedWorld, service: JournalService) => Promise<unknown>,
): Simulation {
  const plan = { store: 'database', members: 2, backups: 1 } as const
  return shipped('a script', { nodes: plan.members }, (world) => {
    const service = new JournalService(world, { ...plan, isGuaranteed: false, hasFreshIds: false })
    const run = async (): Promise<void> => {
      await settle(world, service)
      await script(world, service)
      await new FinalAudit(world, service).run(false)
    }
    return { service, run }
  })
}

async function settle(world: SimulatedWorld, service: JournalService): Promise<void> {
  const ownsSlots = () => service.serving.every(({ journals }) => journals.ring.owned.length > 0)
  await world.until(() => service.isWhole && service.isReady && ownsSlots(), 60_000)
}

/** Kills processes, and waits until their successors serve. */
export async function restart(world: SimulatedWorld, service: JournalService, nodes: number[]) {
  for (const index of nodes) world.kill(index)
  await world.sleep(200)
  for (const index of nodes) world.start(index)
  await settle(world, service)
}

/** Each member in turn is killed while it works through the other member's calls of one kind. */
export function killsDuring(kind: string, maxDelayMs: number = 2): Simulation {
  return scripted(async (world, service) => {
    for (const victim of [0, 1, 0, 1]) {
      const { node, journals } = service.serving.find((one) => one.node.index !== victim)!
      const make = () =>
        kind === 'bill'
          ? service.billing.request(journals, kind)
          : service.workload.call(journals, kind)
      const call = () => node.run(make)
      const calls = Array.from({ length: 12 }, call)
      await calls[Math.floor(calls.length * Math.random())]
      await world.sleep(maxDelayMs * Math.random())
      await restart(world, service, [victim])
      await Promise.all(calls)
    }
  })
}
