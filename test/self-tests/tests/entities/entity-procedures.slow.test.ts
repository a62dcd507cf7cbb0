import t from 'tap'
import {
  PROCEDURE_CASES,
  describeProcedure,
  type Disruption,
  mayLoseData,
  type ProcedurePlan,
  procedurePlan,
} from '../../entities/procedure-plan.js'
import type { Simulation } from '../../../../sim/index.js'
import { PROCEDURE_PLANTS } from '../../plants/procedure-plants.js'
import { procedureCheck } from '../../entities/entity-sweeps.js'
import { type Finding, testBugs, violationOf } from './bug-search.js'

// `npm run test:soak -- entities-procedures` runs every pair.

const NAME = 'entities-procedures'
/** One seed for each procedure, with a fault to which the procedure is sensitive. */
const SAMPLE = [121, 102, 3, 14, 15, 6, 57, 48, 39, 290]

/** Returns a run in which a procedure starts during a fault. */
function during(fault: Disruption, procedure: ProcedurePlan['procedure'], members = 3): Simulation {
  const details = { isFaultFirst: true, hasSurge: members > 2, isAborted: false }
  return procedureCheck(() => ({ fault, procedure, members, store: 'memory', ...details }))
}

const NEW_SLOTS = during('vanished host', 'new slots')
const LATE_DELETE = during('late delivery', 'delete')
const FINDINGS: Readonly<Record<string, Finding>> = {
  'ignores-silent-seeds': [
    during('isolated start', 'rollout', 2),
    /is ready, but has not received its copies/,
  ],
  'admits-every-host': [NEW_SLOTS, /although its options are incompatible/],
  'ready-while-withheld': [NEW_SLOTS, /is ready, although its options are incompatible/],
  'skips-idle-receipts': [LATE_DELETE, /"edited-\d+" is not linearizable/],
  'imports-without-receipt': [
    during('late delivery', 'import'),
    /"edited-\d+" is not linearizable/,
  ],
  'import-erases-receipts': [LATE_DELETE, /"edited-\d+" is not linearizable/],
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
  for (const seed of SAMPLE) t.equal(await violationOf(NAME, seed), undefined, `seed ${seed}`)
})

testBugs(PROCEDURE_PLANTS, FINDINGS)
