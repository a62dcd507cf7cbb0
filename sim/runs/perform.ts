import type { Plan } from '../plans/plan.js'
import { runModule } from './module-run.js'
import type { Outcome } from './outcome.js'
import { run, type RunOptions } from './run.js'

/** Runs a plan, which may come from either a scenario or a user's simulation. */
export async function perform(
  plan: Plan,
  seed: number,
  options: RunOptions = {},
): Promise<Outcome> {
  return plan.module === undefined ? run(plan, seed, options) : runModule(plan, seed, options)
}
