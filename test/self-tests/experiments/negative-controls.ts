import { PLANTS, type Plant } from '../plants/index.js'
import { registerSelfTests } from '../register.js'
import { compareTwins } from '../../../sim/runs/twins.js'
import { run } from '../../../sim/runs/run.js'
import { shrink, type Shrunk } from '../../../sim/runs/shrink.js'
import { EMPTY_PLAN, type Plan } from '../../../sim/plans/plan.js'
import { swarmFaults, USUAL_KINDS } from '../../../sim/scenarios/swarm.js'
import * as E from './experiment.js'

/**
 * Returns the plan of random faults that is used to expose injected bugs. If no bug is injected,
 * the plan must pass all checks.
 */
export function bugSearchPlan(seed: number): Plan {
  const nodes = 8
  const swarm = { faults: 6, kinds: USUAL_KINDS, fromMs: 2_000, untilMs: 40_000, forMs: 15_000 }
  return { ...EMPTY_PLAN, name: 'hunt', nodes, faults: swarmFaults(swarm, nodes, seed) }
}

/** A run in which a check fails. */
interface FailingRun {
  readonly plan: Plan
  readonly seed: number
  readonly check: string
}

/**
 * Injects the named bug and tries up to `seeds` seeds. Returns the first run that fails one of the
 * checks meant to catch the bug.
 */
export function findInjectedBug(name: string, seeds: number): FailingRun | undefined {
  registerSelfTests()
  const plant = PLANTS.find((known) => known.name === name) as Plant
  for (let seed = 1; seed <= seeds; seed++) {
    const plan: Plan = { ...bugSearchPlan(seed), ...plant.where, plant: name }
    const comparesRuns = plant.finds.includes('S21')
    const outcome = run(plan, seed, { until: comparesRuns ? [] : plant.finds })
    const twins = comparesRuns ? compareTwins(outcome).violations : []
    const found = [...outcome.violations, ...twins].find(({ check }) => plant.finds.includes(check))
    if (found !== undefined) return { plan, seed, check: found.check }
  }
  return undefined
}

/** The maximum numbers of faults and nodes that may remain after a failing run has been shrunk. */
const MAX_SHRUNK_FAULTS = 5
const MAX_SHRUNK_NODES = 8

export const negativeControls: E.Experiment = {
  name: 'negative-controls',
  says: 'injects known bugs, and verifies that the checks detect each bug and that each failing run can be reduced to a small example',
  source: 'gyre',
  expected:
    'every bug is found within a few seeds, and at least 90 % of the failing runs can be reduced to at most 5 faults and 8 nodes',
  takes: { seeds: 20, plants: PLANTS.length, shrinkEach: 1 },
  tiny: { seeds: 5, plants: 2 },
  async measure({ seeds, plants, shrinkEach }) {
    const hunted: { name: string; found?: FailingRun; small?: Shrunk }[] = []
    for (const [i, { name }] of PLANTS.slice(0, plants).entries()) {
      const found = findInjectedBug(name, seeds)
      // A nondeterministic run (check S21) cannot be shrunk, because its failure is not
      // reproducible.
      const shrinks = found !== undefined && found.check !== 'S21' && i % shrinkEach === 0
      const small = shrinks ? await shrink(found.plan, found.seed, found.check) : undefined
      hunted.push({ name, found, small })
    }
    const shrunk = hunted.flatMap(({ small }) => (small === undefined ? [] : [small]))
    const little = shrunk.filter(({ plan }) => {
      return plan.faults.length <= MAX_SHRUNK_FAULTS && plan.nodes <= MAX_SHRUNK_NODES
    })
    return [
      ...hunted.map(({ name, found, small }): E.Row => ({
        what: name,
        expected: 'found',
        measured: found === undefined ? 'missed' : `${found.check}, seed ${found.seed}`,
        gate:
          small === undefined
            ? ''
            : `${small.plan.faults.length} faults, ${small.plan.nodes} nodes`,
        ok: found !== undefined,
      })),
      E.near(
        'percentage of failing runs that shrink to at most 5 faults and 8 nodes',
        100,
        (100 * little.length) / shrunk.length,
        10,
      ),
    ]
  },
}
