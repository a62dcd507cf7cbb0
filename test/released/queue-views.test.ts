import t from 'tap'
// @ts-expect-error -- The benchmarks have no type declarations.
import { CURRENT_BUILD, SHARED_KEYS, loadBuild } from '../../bench/entities/build.js'
import { countsOf } from '../../lib/base/status/queue-view.js'
import { runOperation } from '../../lib/entities/backups/index.js'
import { keyOn } from '../entities/members.js'
import { SharedStore } from '../support/accounts.js'
import { until } from '../support/until.js'
import { built, nameOf, PREVIOUS_RELEASE } from './releases.js'

t.test(
  `a view of a queue lacks the share of ${nameOf(PREVIOUS_RELEASE)}, and says so`,
  async (t) => {
    const [store, hosts, ran] = [new SharedStore(), [], []]
    let isDown = true
    const work = (job) => (isDown ? Promise.reject(new Error('the API is down')) : ran.push(job))
    for (const [id, folder] of Object.entries({
      new: CURRENT_BUILD,
      old: built(PREVIOUS_RELEASE),
    })) {
      const gyre = await loadBuild(folder, ['.', './entities'])
      const seeds = hosts.map(({ cluster }) => cluster.self.endpoint)
      const cluster = await gyre.joinCluster({ id, bind: '127.0.0.1:0', keys: SHARED_KEYS, seeds })
      t.teardown(() => cluster.close())
      cluster.on('fault', () => {})
      hosts.push({
        cluster,
        jobs: gyre.queue(cluster, 'jobs', work, { store, ring: { slots: 16 } }),
      })
    }
    await until(() =>
      hosts.every(({ jobs: { ring } }) => ring.status.settled && ring.owned.length > 0),
    )
    const [{ cluster, jobs }] = hosts
    const run = (name, request = {}): Promise<any> => runOperation(cluster, 'jobs', name, request)
    const [own, other] = hosts.map((host) => keyOn(host.jobs))
    const id = await jobs.get(own).add('set aside')
    await Promise.all([jobs.get(own).add('failing'), jobs.get(other).add('old')])
    await until(async () => countsOf(await run('figures')).failing > 0)

    t.match(countsOf(await run('figures')), {
      waiting: 1,
      failing: 1,
      gaps: [/old .*earlier release/],
    })
    t.match(await run('queues.keys'), { keys: [{ key: own }], silent: ['old'] })
    const refusal = { code: 'NO_HANDLER', message: /"old" .* earlier release/ }
    await t.rejects(run('queues.jobs', { key: other }), refusal)
    await t.rejects(run('queues.change', { key: other, action: 'clear' }), refusal)

    t.same(await run('queues.change', { key: own, action: 'set-aside', job: id }), { changed: 1 })
    await until(async () => (await run('queues.jobs', { key: own })).setAside.total === 1)
    t.same(await run('queues.change', { key: own, action: 'replay' }), { changed: 1 })
    await cluster.leave()
    isDown = false
    await until(() => ran.includes('set aside'))
    t.same(
      ran.filter((job) => job !== 'old'),
      ['failing', 'set aside'],
      'the jobs outlast a rollback',
    )
  },
)
