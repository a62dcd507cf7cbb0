import { execFile } from 'node:child_process'
import { promisify } from 'node:util'
import t from 'tap'
import '../../support/children.js'

// Runs each ring scenario with many seeds, using the built package. `npm run test:soak` runs each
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

for (const name of RINGS) {
  t.test(`the scenario ${name} passes with every seed`, async (t) => {
    // The fault-free scenario needs more seeds, because a past bug that caused double ownership
    // appeared in only one run in twenty.
    const seeds = name === 'planned' ? 100 : 16
    const sweep = ['sim', 'sweep', name, '--seeds', `1..${seeds}`, '--json']
    const args = ['dist/lib/cli/main.js', ...sweep]
    const { stdout } = await run(process.execPath, args, { maxBuffer: 1e8 })
    const { runs } = JSON.parse(stdout) as { runs: readonly { seed: number; verdict: string }[] }
    t.equal(runs.length, seeds)
    for (const { seed, verdict } of runs) t.equal(verdict, 'pass', `seed ${seed}`)
  })
}

t.test('exhaustive exploration finds no order of events that violates safety', async (t) => {
  const args = ['dist/lib/cli/main.js', 'sim', 'explore', '--depth', '1', '--json']
  const { stdout } = await run(process.execPath, args)
  const { ownership, membership } = JSON.parse(stdout)
  t.match(ownership, { complete: true, failure: undefined })
  t.match(membership, { failed: undefined })
})
