import { traceMessages } from 'gyre/opentelemetry'
import { simulate } from 'gyre/sim'
import t from 'tap'
import { asUser, currentTrace, startTracing } from '../support/traces.js'
import { loadRecipes, submit } from './job-recipes.js'

t.test('each job of the ordered queue runs in the trace of its own submission', async (t) => {
  startTracing(t)
  const recipes = await loadRecipes(t.testdir())
  await simulate({ nodes: 2, seed: 1 }, async (world) => {
    const clusters = await world.joinAll({ tracing: traceMessages() })
    const runs = []
    const { fetch } = globalThis
    globalThis.fetch = async () => {
      runs.push(currentTrace())
      await world.sleep(100)
      return new Response()
    }
    try {
      const [types] = clusters.map((cluster, index) => {
        const node = world.node(index)
        return node.run(() =>
          recipes.registerQueues(cluster, node.store.entities, 'http://node-0/'),
        )
      })
      const submissions = []
      for (let id = 0; id < 50; id++) {
        const user = `user-${id}`
        const traceId = await asUser(user, () => submit(types, 'plain', 'acme', `${id}`))
        submissions.push({ traceId, user })
      }
      t.ok(runs.length < 25, 'the queue has a backlog')
      await world.until(() => runs.length === 50, 60_000)
      t.same(runs, submissions)
    } finally {
      globalThis.fetch = fetch
    }
  })
})
