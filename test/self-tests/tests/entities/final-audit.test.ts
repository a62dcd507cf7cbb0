import t from 'tap'
import { EditWorkload } from '../../entities/edit-workload.js'
import { FinalAudit, retryWithOperator } from '../../entities/final-audit.js'
import { Disturbances } from '../../entities/journal-service.js'

/** Audits a service that never recovers, and returns the time at which the audit has failed. */
async function timeOfFailure(attempts: number): Promise<number | void> {
  const world = { now: 0, sleep: async (ms: number) => (world.now += ms) }
  const table = { load: async () => ({ data: JSON.stringify({ outbox: [{ attempts }] }) }) }
  const service = {
    isRepaired: true,
    serving: [{ table, node: { run: (work: () => unknown) => work() } }],
    views: {},
    edits: new EditWorkload(),
    tasks: { findProblem: async () => 'a task is stuck' },
    losses: { findFalseReport: () => 'the audit has ended' },
  }
  return new FinalAudit(world as never, service as never).run(true).catch(() => world.now)
}

t.test("the audit waits longer only for a message's second crash delay", async (t) => {
  t.same([await timeOfFailure(1), await timeOfFailure(2)], [60_000, 210_000])
})

/** Returns the ids that the operator forgets if the store waits for `a`, whose host has vanished. */
async function forgottenIds(record: object | undefined, ...others: object[]): Promise<string[]> {
  const world = { now: 0, sleep: async (ms: number) => (world.now += ms) }
  const forgotten: string[] = []
  const problems = [{ code: 'SLOTS_WAITING', message: 'the store waits for "a"' }]
  const cluster = {
    status: () => ({ adapters: [{ problems }] }),
    member: () => record,
    forget: (id: string) => forgotten.push(id),
  }
  const ended = { cluster: { id: 'a' }, endedAtMs: 0, hasVanished: true, isRunning: () => false }
  const service = {
    serving: [{ cluster, node: { run: (work: () => unknown) => work() } }],
    processes: [ended, ...others],
    views: { dependsOnEnded: true },
    disturbances: new Disturbances(),
  }
  await retryWithOperator(
    world as never,
    service as never,
    () => 'waiting',
    10_000,
    () => 10_000,
  )
  return forgotten
}

t.test('the operator does not forget a leaving member that has copies', async (t) => {
  const leaving = { cluster: { id: 'a' }, isRunning: () => true }
  t.same(await forgottenIds({ state: 'faulty' }), ['a'])
  t.same(await forgottenIds({ state: 'faulty' }, leaving), [])
})

t.test('the operator forgets an awaited member that no running member has met', async (t) => {
  t.same(await forgottenIds(undefined), ['a'])
})
