import { execFile } from 'node:child_process'
import { promisify } from 'node:util'
import t from 'tap'
// @ts-expect-error -- The build has no type declarations.
import { buildChecked, simCommandOf } from '../../../../build/checked.js'
import { rounds } from '../../../support/rounds.js'
import { isSoak } from '../../../support/soak.js'

// Runs each ring scenario with several seeds, using the built package. `npm run test:soak` runs each
// scenario with 1,000 seeds.

const run = promisify(execFile)
const RINGS = [
  'planned',
  'planned-leave',
  'majority',
  'power-cuts',
  'ring-swarm',
  'leases',
  'broken-links',
]

const SIM = simCommandOf(await buildChecked())

for (const name of RINGS) {
  t.test(`the scenario ${name} passes with every seed`, async (t) => {
    // The fault-free scenario needs more seeds, because a past bug that caused double ownership
    // appeared in only one run in twenty.
    const seeds = name === 'planned' ? rounds(100, 60) : rounds(16, 2)
    // test/sim/scenarios/scenarios.slow.test.ts runs the first seed of every scenario.
    const sweep = ['sweep', name, '--seeds', `2..${seeds}`, '--jobs', '1', '--json']
    const args = [...SIM, ...sweep]
    const { stdout } = await run(process.execPath, args, { maxBuffer: 1e8 })
    const { runs } = JSON.parse(stdout) as { runs: readonly { seed: number; verdict: string }[] }
    t.equal(runs.length, seeds - 1)
    for (const { seed, verdict } of runs) t.equal(verdict, 'pass', `seed ${seed}`)
  })
}

// CI runs the first part of this search, in exhaustive.slow.test.ts.
if (isSoak) {
  t.test('exhaustive exploration finds no order of events that violates safety', async (t) => {
    const args = [...SIM, 'explore', '--depth', '1', '--json']
    const { stdout } = await run(process.execPath, args)
    const { ownership, claims, membership } = JSON.parse(stdout)
    t.match(ownership, { complete: true, failure: undefined })
    for (const searched of Object.values(claims))
      t.match(searched, { complete: true, failure: undefined })
    t.match(membership, { failed: undefined })
  })
}
