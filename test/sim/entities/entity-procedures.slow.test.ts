import t from 'tap'
import {
  PROCEDURE_CASES,
  describeProcedure,
  mayLoseData,
  procedurePlan,
} from '../../../sim/entities/procedure-plan.js'
import { PROCEDURE_PLANTS } from '../../../sim/plants/procedure-plants.js'
import { modulePlan, simulationOf } from '../../../sim/runs/module-run.js'
import { perform } from '../../../sim/runs/perform.js'

// `npm run test:soak -- entities-procedures` runs every pair.

const NAME = 'entities-procedures'
/** One seed for each procedure, with a fault to which the procedure is sensitive. */
const SAMPLE = [121, 102, 3, 14, 15, 6, 57, 48, 39, 290]
/** For each bug, the first seed to try, and the violation that the sweep must report. */
const FINDINGS: Readonly<Record<string, readonly [seed: number, RegExp]>> = {
  'ignores-silent-seeds': [121, /is ready, but has not received its copies/],
  'admits-every-host': [3, /although its options are incompatible/],
  'ready-while-withheld': [3, /is ready, although its options are incompatible/],
  'skips-idle-receipts': [48, /"edited-\d+" is not linearizable/],
  'imports-without-receipt': [39, /"edited-\d+" is not linearizable/],
  'import-erases-receipts': [48, /"edited-\d+" is not linearizable/],
}
/** How often a case is repeated if a change of timing makes its first seed miss the bug. */
const MAX_REPETITIONS = 20

async function violationOf(seed: number, plant?: string): Promise<string | undefined> {
  const plan = modulePlan(NAME, await simulationOf(NAME), seed)
  return (await perform({ ...plan, plant }, seed)).violations[0]?.what
}

t.test('the seeds enumerate every pair in both orders and on both stores', async (t) => {
  const cases = Array.from({ length: PROCEDURE_CASES }, (_, index) => {
    return describeProcedure({ ...procedurePlan(index + 1), members: 3 })
  })
  t.equal(new Set(cases).size, 10 * 13 * 2 * 2)
  t.equal(new Set(SAMPLE.map((seed) => procedurePlan(seed).procedure)).size, 10)
})

t.test('a loss is permitted only if a rollout and a fault affect both members', async (t) => {
  const plan = { ...procedurePlan(1), members: 2, hasSurge: false }
  const changes = [
    { members: 3 },
    { hasSurge: true },
    { procedure: 'delete' },
    { fault: 'isolated start' },
  ] as const
  t.ok(mayLoseData(plan))
  for (const change of changes) t.notOk(mayLoseData({ ...plan, ...change }), JSON.stringify(change))
})

t.test('a procedure damages no data during a fault', async (t) => {
  for (const seed of SAMPLE) t.equal(await violationOf(seed), undefined, `seed ${seed}`)
})

t.test('a rollout completes if an isolated member makes the ring switch early', async (t) => {
  t.equal(await violationOf(242), undefined)
})

t.test('an isolated member does not become ready by meeting a withheld member', async (t) => {
  t.equal(await violationOf(874), undefined)
})

for (const { name } of PROCEDURE_PLANTS) {
  const [first, expected] = FINDINGS[name]
  t.test(`the procedures find the injected bug ${name}`, async (t) => {
    for (let repetition = 0; repetition <= MAX_REPETITIONS; repetition++) {
      const seed = first + repetition * PROCEDURE_CASES
      if (!expected.test(String(await violationOf(seed, name)))) continue
      if (SAMPLE.includes(seed)) t.pass(`seed ${seed} finds it`)
      else t.equal(await violationOf(seed), undefined, `seed ${seed} passes without it`)
      return
    }
    t.fail('no seed has found the bug')
  })
}
