import type { SimulatedWorld } from '../../../sim/simulate/world/simulated-world.js'
import type { NamedSimulation } from '../../../sim/runs/catalogue.js'
import { EntitySweep } from './entity-sweep.js'
import { shipped } from './entity-sweeps.js'
import { type JournalService, SLOTS } from './journal-service.js'
import { durationOf, MAX_MEMBERS, type SweepPlan, sweepPlan } from './sweep-plan.js'

/** The faults are delayed by this much, so that they meet the first pins and the handoffs that follow. */
const DELAY_MS = { min: 15_000, spread: 6_000 }
/** How long the costs continue after the first fault may have started. */
const COSTS_MS = 11_000
const INTERVAL_MS = 1_000
/** Many small reports give precise figures, so that the ring reacts as early as it can. */
const REPORTS_PER_SLOT = 200
/** The nodes differ in speed, and each slows down by a factor of four over this period and then recovers. */
const PERIOD_MS = 20_000

/** Returns the plan of `entities-restarts` or `entities-faults`, with a period of balancing instead of ageing. */
function planOf(seed: number): SweepPlan {
  const plan = sweepPlan(seed % 3 === 0 ? 'restarts' : 'faults', seed)
  const delayMs = DELAY_MS.min + ((seed * 997) % DELAY_MS.spread)
  for (const fault of plan.faults) Object.assign(fault, { atMs: fault.atMs + delayMs })
  return { ...plan, agedAtMs: plan.agedAtMs + delayMs, ageingPauseMs: Infinity }
}

function reportCosts(world: SimulatedWorld, service: JournalService, untilMs: number): void {
  for (const { node, journals } of service.serving) {
    const { ring } = journals
    const phase = (world.now / PERIOD_MS + node.index / service.wanted.size) % 1
    const cost = (node.index + 1) * 4 ** phase
    for (const slot of ring.owned) {
      let key = 0
      while (ring.slotOf(key) !== slot) key++
      for (let left = REPORTS_PER_SLOT; left > 0; left--) ring.reportCost(key, cost)
    }
  }
  if (world.now < untilMs)
    world.after(1_000 * INTERVAL_MS, () => reportCosts(world, service, untilMs))
}

function runOf(world: SimulatedWorld): EntitySweep {
  const plan = planOf(world.seed)
  const sweep = new EntitySweep(world, plan)
  const { service } = sweep
  service.revision = { store: 'memory', ring: { slots: SLOTS, balance: true } }
  reportCosts(world, service, plan.agedAtMs + COSTS_MS)
  // These calls give the moving slots some data.
  world.at(DELAY_MS.min / 2, () => service.load(20, plan.agedAtMs - world.now))
  return sweep
}

/** The sweep `entities-balance`, which repeats the sweeps of the memory store while the load shifts. */
export const BALANCE_SWEEP: NamedSimulation = {
  ...shipped(
    'entities in memory keep their guarantees while the ring balances a shifting load',
    { nodes: MAX_MEMBERS, durationMs: durationOf('faults') + DELAY_MS.min + DELAY_MS.spread },
    runOf,
  ),
  faultsFor: (seed) => planOf(seed).faults,
}
