import t from 'tap'
import { EditWorkload } from '../../../sim/entities/edit-workload.js'
import { FinalAudit } from '../../../sim/entities/final-audit.js'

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
