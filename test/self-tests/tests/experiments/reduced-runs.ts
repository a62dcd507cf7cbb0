import type { Test } from 'tap'
import { EXPERIMENTS } from '../../experiments/index.js'

/** These experiments check guarantees instead of reproducing figures, so CI runs them. */
export const SAFETY_EXPERIMENTS: readonly string[] = [
  'failover',
  'fencing',
  'linearizability',
  'deliveries',
]

/** Runs experiments with their reduced parameters, and expects every result to be within its limits. */
export async function checkExperiments(t: Test, names: readonly string[]): Promise<void> {
  for (const name of names) {
    const { takes, tiny, measure } = EXPERIMENTS.find((one) => one.name === name)!
    t.ok(
      Object.keys(tiny).every((key) => key in takes),
      name,
    )
    const rows = await measure({ ...takes, ...tiny }, 1)
    t.ok(rows.length > 0 && rows.every(({ measured }) => measured !== ''), name)
    for (const { what, measured, gate, ok } of rows) {
      t.ok(ok, `${name}: ${what}: ${measured}, ${gate}`)
    }
  }
}
