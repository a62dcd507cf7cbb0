import { execFile } from 'node:child_process'
import { promisify } from 'node:util'
import t from 'tap'
import '../base/children.js'

// Sweeps the ring scenarios with the built package. `npm run test:soak` sweeps each of them with 1,000 seeds.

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
  t.test(`${name} holds for any seed`, async (t) => {
    // Where nothing fails, slots that two members own are rare: one run in twenty had some.
    const seeds = name === 'planned' ? 100 : 16
    const sweep = ['sim', 'sweep', name, '--seeds', `1..${seeds}`, '--json']
    const args = ['dist/lib/cli/main.js', ...sweep]
    const { stdout } = await run(process.execPath, args, { maxBuffer: 1e8 })
    const { runs } = JSON.parse(stdout) as { runs: readonly { seed: number; verdict: string }[] }
    t.equal(runs.length, seeds)
    for (const { seed, verdict } of runs) t.equal(verdict, 'pass', `seed ${seed}`)
  })
}

t.test('a slot is safe in every order of events', async (t) => {
  const args = ['dist/lib/cli/main.js', 'sim', 'explore', '--depth', '1', '--json']
  const { stdout } = await run(process.execPath, args)
  const { ownership, membership } = JSON.parse(stdout)
  t.match(ownership, { complete: true, failure: undefined })
  t.match(membership, { failed: undefined })
})
