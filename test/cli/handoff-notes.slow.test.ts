import t from 'tap'
import { summaryOf } from '../../lib/cli/status-summary.js'
import { renderStatus } from '../../lib/cli/status-view.js'
import { Entity, entities, memoryStore } from '../../lib/entities/index.js'
import { outcomeOf } from '../cluster/rings/requests.js'
import { query, stopsIn } from '../cluster/rings/slow-code.js'
import { withSlowRing } from '../cluster/rings/slow-ring.js'

const options = { slowestMs: undefined }

function render(...clusters) {
  const statuses = clusters.map((cluster) => cluster.status())
  return renderStatus({ ...statuses[0], reporters: statuses.map(summaryOf) }).join('\n')
}

t.test('a handler that a handoff would not wait for causes a note, but no problem', (t) => {
  return withSlowRing({ options }, async ({ clusters, keyOf, send }) => {
    await t.rejects(send(0, keyOf(1), 9_000), {
      code: 'DEADLINE',
      message: /set the ring's slowestMs/,
    })
    await send(0, keyOf(1), 9_000, { timeoutMs: 30_000 })
    t.notMatch(render(...clusters), /slowestMs/)
    await send(0, keyOf(0), 25_000, { timeoutMs: 30_000 })
    await send(0, keyOf(1), 22_000, { timeoutMs: 30_000 })
    t.match(render(...clusters), /in ring reports, a handler has taken 2500\d ms.*slowestMs/)
    t.same(
      clusters.flatMap((cluster) => cluster.status().troubles),
      [],
    )
  })
})

for (const hasWorkers of [false, true]) {
  t.test(
    `a run that a handoff aborts ${hasWorkers ? 'beside' : 'without'} workers causes a note`,
    (t) => {
      const setUp = (ring) => hasWorkers && ring.each(stopsIn(0))
      return withSlowRing({ options, setUp }, async ({ clusters, rings, keyOf }) => {
        const run = outcomeOf(rings[1].run(keyOf(1), ({ signal }) => query(40_000, signal)))
        clusters[1].setTraits({ weight: 0 })
        t.equal(await run, 'ABORT_ERR')
        t.match(render(...clusters), /a handoff has aborted a slow handler or run.*slowestMs/)
      })
    },
  )
}

t.test('the ring of an entity type never recommends the option that it rejects', (t) => {
  const setUp = (_ring, cluster) =>
    entities(cluster, 'reports', class extends Entity {}, { store: memoryStore() })
  return withSlowRing({ nodes: 1, options, setUp }, async ({ clusters, send }) => {
    await t.rejects(send(0, 'key', 9_000), { message: /within 5000 ms$/ })
    await send(0, 'key', 15_000, { timeoutMs: 30_000 })
    t.notMatch(render(...clusters), /slowestMs/)
  })
})

t.test('a peer shows a member as leaving until that member has left', (t) => {
  return withSlowRing({}, async ({ world, clusters, keyOf, send }) => {
    t.notMatch(render(clusters[0]), /leaving/)
    const done = Promise.all([send(1, keyOf(1), 10_000), clusters[1].leave()])
    await world.sleep(2_000)
    t.match(render(clusters[0]), /node-1 is leaving[^]*node-1 +alive, leaving/)
    await done
    t.notMatch(render(clusters[0]), /leaving/)
  })
})
