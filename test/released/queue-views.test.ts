import t from 'tap'
// @ts-expect-error -- The benchmarks have no type declarations.
import { CURRENT_BUILD, loadBuild } from '../../bench/entities/build.js'
import { countsOf } from '../../lib/base/status/queue-view.js'
import { runOperation } from '../../lib/entities/backups/index.js'
import { keyOn } from '../entities/members.js'
import { built, nameOf, PREVIOUS_RELEASE } from './releases.js'

t.test(
  `a view of a queue says that it lacks the share of ${nameOf(PREVIOUS_RELEASE)}`,
  async (t) => {
    const current = await loadBuild(CURRENT_BUILD, ['.', './entities', './sim'])
    const previous = await loadBuild(built(PREVIOUS_RELEASE), ['.', './entities'])
    await current.simulate({ nodes: 2, seed: 1 }, async (world) => {
      const ran = []
      let isDown = true
      const work = (job) => (isDown ? Promise.reject(new Error('the API is down')) : ran.push(job))
      const start = (gyre, node) =>
        node.run(async () => {
          const member = { cluster: 'shop', id: node.id, bind: node.endpoint, unencrypted: 'allow' }
          const cluster = await gyre.joinCluster({ ...member, seeds: [world.node(0).endpoint] })
          const options = { store: { ...node.store.entities, shared: true }, ring: { slots: 16 } }
          return {
            cluster: cluster.on('fault', () => {}),
            jobs: gyre.queue(cluster, 'jobs', work, options),
          }
        })
      for (const index of [0, 1]) if (!world.node(index).up) world.start(index)
      const hosts = [await start(current, world.node(0)), await start(previous, world.node(1))]
      const run = (name, request = {}): Promise<any> =>
        world.node(0).run(() => runOperation(hosts[0].cluster, 'jobs', name, request))
      await world.sleep(10_000)
      const [own, other] = hosts.map(({ jobs }) => keyOn(jobs))
      const add = (key, job) => world.node(0).run(() => hosts[0].jobs.get(key).add(job))
      const id = await add(own, 'set aside')
      await Promise.all([add(own, 'failing'), add(other, 'old')])
      await world.sleep(10_000)

      t.match(countsOf(await run('figures')), {
        waiting: 1,
        failing: 1,
        gaps: [/node-1 .*earlier release/],
      })
      t.match(await run('queues.keys'), { keys: [{ key: own }], silent: ['node-1'] })
      const refusal = { code: 'NO_HANDLER', message: /"node-1" .* earlier release/ }
      await t.rejects(run('queues.jobs', { key: other }), refusal)
      await t.rejects(run('queues.change', { key: other, action: 'clear' }), refusal)

      t.same(await run('queues.change', { key: own, action: 'set-aside', job: id }), { changed: 1 })
      await world.sleep(5_000)
      t.same(await run('queues.change', { key: own, action: 'replay' }), { changed: 1 })
      await world.node(0).run(() => hosts[0].cluster.leave())
      isDown = false
      await world.sleep(60_000)
      t.same(
        ran.filter((job) => job !== 'old'),
        ['failing', 'set aside'],
        'a rollback continues',
      )
    })
  },
)
