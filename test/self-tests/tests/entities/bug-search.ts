import t, { type Test } from 'tap'
import { type Simulation, simulate } from '../../../../sim/index.js'
import { injectBug, type Plant } from '../../plants/index.js'
import { simulationOf } from '../../../../sim/runs/module-run.js'
import { simulatePlan } from '../../../../sim/simulate/simulate.js'
import { isSoak } from '../../../support/soak.js'
import { registerSelfTests } from '../../register.js'

registerSelfTests()

/** A situation in which many seeds expose a bug, and the violation that the run must report. */
export type Finding = readonly [situation: Simulation, violation: RegExp]

/** The number of seeds that are tried in a situation, and in the sweep that the soak also searches. */
const [SITUATION_SEEDS, SWEEP_SEEDS] = [60, 1_000]
const REGRESSION_SEEDS = 8

/** Returns the violation of one run, if there is one. A string names a built-in simulation. */
export async function violationOf(
  simulation: Simulation | string,
  seed: number,
  bug?: string,
): Promise<string | undefined> {
  const { options, main, faultsFor } =
    typeof simulation === 'string' ? await simulationOf(simulation) : simulation
  const removeBug = bug === undefined ? undefined : injectBug(bug)
  try {
    // As in `gyre sim`, the faults that a built-in simulation draws are random faults, which may miss.
    const { durationMs = 60_000 } = options
    const plan = faultsFor && { faults: faultsFor(seed), durationMs, written: [] }
    await (plan
      ? simulatePlan({ ...options, seed }, plan, main)
      : simulate({ ...options, seed }, main))
    return undefined
  } catch (error) {
    // The further lines describe the state of the members.
    return String(error).split('\n')[0]
  } finally {
    removeBug?.()
  }
}

/** Runs seeds until one of them has caused a situation. Every run must pass. */
export async function passUntil(
  test: Test,
  simulation: Simulation,
  hasOccurred: () => boolean,
): Promise<void> {
  for (let seed = 1; seed <= REGRESSION_SEEDS; seed++) {
    if (!test.equal(await violationOf(simulation, seed), undefined, `seed ${seed}`)) return
    if (hasOccurred()) return
  }
  test.fail(`none of ${REGRESSION_SEEDS} seeds has caused the situation`)
}

/** Tests that each bug is found. A search stops at its first finding, which must pass without the bug. */
export function testBugs(
  plants: readonly Pick<Plant, 'name' | 'finds'>[],
  findings: Readonly<Record<string, Finding>>,
): void {
  // Many bugs are found by the same run, which needs only one control.
  const controls = new Map<Simulation | string, Promise<string | undefined>[]>()
  for (const { name, finds } of plants) {
    const [situation, expected] = findings[name]
    const search = (where: string, simulation: Simulation | string, seeds: number): void => {
      t.test(`${where} finds the injected bug ${name}`, async (t) => {
        const known = controls.get(simulation) ?? []
        controls.set(simulation, known)
        for (let seed = 1; seed <= seeds; seed++) {
          if (!expected.test(String(await violationOf(simulation, seed, name)))) continue
          const control = await (known[seed] ??= violationOf(simulation, seed))
          return t.equal(control, undefined, `seed ${seed} passes without the bug`)
        }
        t.fail(`none of ${seeds} seeds has found the bug`)
      })
    }
    search('a constructed run', situation, SITUATION_SEEDS)
    if (isSoak) search(finds[0], finds[0], SWEEP_SEEDS)
  }
}
