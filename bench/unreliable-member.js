// Prints the table about unreliable members on the benchmarks page. Run `npm run build` first.
import * as entities from '../dist/lib/entities/index.js'
import * as sim from '../dist/sim/index.js'
import { runFaults } from '../test/cluster/outliers/fault-run.js'

const SEEDS = [1, 2, 3]
const FAULTS = {
  Crashes: { crash: [] },
  'Loses 80 % of its output': { output: [80] },
  'Loses its link for 20 s in every 40': { flap: [20, 20] },
  'Pauses for 10 s in every 30': { pause: [10, 20] },
}

async function measure(faults, flapDamping) {
  let [failed, moves] = [0, 0]
  for (const seed of SEEDS) {
    const plan = {
      faults,
      seed,
      bad: seed,
      slots: 256,
      seconds: 180,
      rate: 10,
      protocol: { flapDamping },
    }
    const figures = await runFaults({ ...sim, ...entities }, plan)
    failed += figures.failed
    moves += figures.moves
  }
  return [failed, moves].map((total) => Math.round(total / SEEDS.length)).join(' | ')
}

for (const [name, faults] of Object.entries(FAULTS))
  console.log(`| ${name} | ${await measure(faults, true)} | ${await measure(faults, false)} |`)
