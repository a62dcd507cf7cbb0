import t from 'tap'
import { traceMessages } from '../../../lib/observe/opentelemetry/index.js'
import { simulate } from '../../../sim/index.js'
import { asUser, currentTrace, startTracing } from '../../support/traces.js'
import { Members, sleep } from '../members.js'
import { openQueue } from './queues.js'

t.test('each job runs in the trace of its own submission', async (t) => {
  startTracing(t)
  await simulate({ nodes: 2, seed: 1 }, async (world) => {
    const members = new Members(world, await world.joinAll({ tracing: traceMessages() }))
    const [runs, submissions] = [[], []]
    const [jobs] = await openQueue(members, () => (runs.push(currentTrace()), sleep(100)))
    for (let id = 0; id < 50; id++) {
      const user = `user-${id}`
      submissions.push({ traceId: await asUser(user, () => jobs.get('acme').add(id)), user })
    }
    t.ok(runs.length < 25, 'the queue has a backlog')
    await world.until(() => runs.length === 50, 60_000)
    t.same(runs, submissions)
  })
})
