import t from 'tap'
import { isolationCheck } from '../../entities/entity-sweeps.js'
import {
  describeIsolation,
  ISOLATION_CASES,
  type IsolationPlan,
  isolationPlan,
} from '../../entities/isolation/isolation-plan.js'
import { type Kind, MISBEHAVIOURS } from '../../entities/isolation/misbehaviours.js'
import { Subject } from '../../entities/isolation/subject.js'
import { simulate } from '../../../../sim/index.js'
import { ISOLATION_PLANTS } from '../../plants/isolation-plants.js'

// This test runs each kind of misbehaviour with a few entities. `npm run test:soak --
// entities-isolation` runs every combination, with 10,000 entities, and the crashes for an hour.

type Case = readonly [Kind, IsolationPlan['trigger'], IsolationPlan['store'], seconds: number]

const CASES: readonly Case[] = [
  ['is slow', 'nested call', 'database', 22],
  ['hangs', 'call', 'database', 4],
  ['throws', 'message', 'memory', 2],
  ['forgets an await', 'alarm', 'database', 2],
  ['throws in a timer', 'call', 'memory', 2],
  ['broadcasts late', 'message', 'database', 2],
  ['is rejected by the store', 'call', 'database', 2],
  ['cannot commit', 'call', 'database', 32],
  ['gets no response from the store', 'alarm', 'database', 24],
  ['has a damaged record', 'message', 'database', 40],
  ['has a newer format', 'call', 'memory', 4],
  ['has a newer version', 'alarm', 'database', 2],
  ['floods a receiver', 'call', 'database', 2],
  ['fills its outbox', 'call', 'database', 4],
  ['grows to the limit', 'message', 'database', 4],
  ['exits', 'call', 'database', 2],
  ['exits', 'alarm', 'database', 15],
  ['blocks its process', 'call', 'database', 15],
]

function planOf([kind, trigger, store, seconds]: Case): IsolationPlan {
  const count = MISBEHAVIOURS[kind].isFatal ? 1 : 2
  const restartMs = kind === 'exits' ? 200 : 40_000
  const timeoutMs = seconds < 10 ? 3_000 : undefined
  const timing = { durationMs: 1_000 * seconds, intervalMs: 250, restartMs, timeoutMs }
  return { kind, trigger, store, count, ...timing }
}

function check(plan: IsolationPlan): Promise<unknown> {
  const { options, main } = isolationCheck(() => plan)
  return simulate(options, main)
}

t.test('the seeds enumerate every combination, and this test covers every kind', async (t) => {
  const plans = Array.from({ length: 2 * ISOLATION_CASES }, (_, index) => isolationPlan(index + 1))
  t.equal(new Set(plans.slice(0, ISOLATION_CASES).map(describeIsolation)).size, 17 * 4 * 2)
  t.has(plans[0], { kind: 'is slow', count: 10_000 })
  t.ok(plans.slice(ISOLATION_CASES).every(({ count }) => count === 1))
  t.has(plans[49], { kind: 'exits', trigger: 'alarm', store: 'database', durationMs: 3_600_000 })
  t.same([...new Set(CASES.map(([kind]) => kind))], Object.keys(MISBEHAVIOURS))
})

for (const plan of CASES.map(planOf)) {
  t.test(`no limit is exceeded by ${describeIsolation(plan)}`, (t) => t.resolves(check(plan)))
}

/** For each injected bug, a case that exposes it, and the violation that it must cause. */
const FINDINGS: Readonly<Record<string, readonly [Case, RegExp]>> = {
  'contains-no-errors': [['forgets an await', 'alarm', 'database', 2], /processes have exited/],
  'ignores-crashes': [['exits', 'call', 'database', 2], /exited, but the limit is 2/],
  'counts-no-attempts': [['exits', 'alarm', 'database', 15], /exited, but the limit is 6/],
  'reruns-without-backoff': [['cannot commit', 'call', 'database', 4], /runs in 30000 ms/],
  'hides-failures': [['has a newer version', 'alarm', 'database', 2], /no fault was reported/],
  'polls-wait-for-alarms': [['hangs', 'alarm', 'database', 12], /healthy alarm was \d+ ms late/],
  'sends-small-batches': [['floods a receiver', 'call', 'database', 2], /bytes of writes/],
}

for (const { name, plant } of ISOLATION_PLANTS) {
  t.test(`the check finds the injected bug ${name}`, async (t) => {
    const [found, expected] = FINDINGS[name]
    t.teardown(plant())
    await t.rejects(check(planOf(found)), expected)
  })
}

t.test('the check finds work that is lost', async (t) => {
  t.capture(Subject.prototype, 'post')
  await t.rejects(
    check(planOf(['is slow', 'message', 'database', 1])),
    /"good message \d+" has counted 0 of \d+ operations; "bad 1.0" has counted 0 instead of 1/,
  )
})

t.test('the check finds healthy calls that fail', async (t) => {
  t.capture(Subject.prototype, 'relay', () => Promise.reject(new Error('broken')))
  await t.rejects(
    check(planOf(['throws', 'call', 'database', 1])),
    /healthy calls have failed: Error: broken/,
  )
})
