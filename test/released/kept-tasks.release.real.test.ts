import t from 'tap'
// @ts-expect-error -- The benchmarks have no type declarations.
import { loadBuild } from '../../bench/entities/build.js'
import { emptyRecord, rowOf } from '../../lib/entities/records/entity-record.js'
import { keep } from '../../lib/entities/records/kept-tasks.js'
import { newTask } from '../../lib/entities/records/stored-tasks.js'
import { SharedStore } from '../support/accounts.js'
import { until } from '../support/until.js'
import { built } from './releases.js'

/** The last release that does not keep failed tasks. */
const RELEASE = '2b62722'
const KEYS = Array.from({ length: 30 }, (_, at) => `job-${at}`)

await t.test(`${RELEASE} retains kept tasks without a wake or a problem`, async (t) => {
  const { simulate, Entity, entities } = await loadBuild(built(RELEASE), ['./sim', './entities'])
  class Job extends Entity {
    state = 0
    touch(): void {
      this.state++
    }
  }
  await simulate({ nodes: 1, seed: 1 }, async (world: any) => {
    const [[cluster], store] = [await world.joinAll(), new SharedStore()]
    const record = { ...emptyRecord(), state: '0' }
    keep(record, 'brief', newTask(['"brief input"'], 0), Date.now(), 60_000)
    keep(record, 'long', newTask(['"long input"'], 0), Date.now(), 86_400_000)
    store.rows('jobs').set('job', rowOf(record, 'etag', 'job')!)
    const jobs = world.node(0).run(() => entities(cluster, 'jobs', Job, { store }))
    await jobs.get('job').touch()
    let loads = 0
    store.before = (operation) => (loads += Number(operation === 'load'))
    await world.sleep(900_000)
    const { data, wakeAt } = store.rows('jobs').get('job')!
    t.same([/brief input/.test(data), /long input/.test(data)], [false, true])
    t.ok(wakeAt! > Date.now() + 80_000_000, 'the row keeps a wake time')
    t.ok(loads <= 2, `${loads} loads`)
    t.same(cluster.status().troubles, [])
  })
})

for (const kind of ['the memory store', 'a database']) {
  t.test(`kept tasks and rules in ${kind} survive a rollback to ${RELEASE}`, async (t) => {
    const store = kind === 'a database' ? new SharedStore() : undefined
    const [members, callbacks]: [any[], string[]] = [[], []]
    let isDown = true
    const add = async (isOld: boolean): Promise<void> => {
      const gyre = await loadBuild(isOld ? built(RELEASE) : process.cwd())
      const work = (_: unknown, input: string): string => {
        if (isDown) throw new Error('503')
        return input
      }
      class Job extends gyre.Entity {
        state = { touches: 0 }
        run = new gyre.EntityTask(
          this,
          'run',
          work,
          ({ status, result }: any) => callbacks.push(result ?? status),
          isOld ? {} : { keepFailedMs: 3_600_000 },
        )
        submit(input: string): void {
          this.run.start(input)
        }
        touch(): void {
          this.state.touches++
        }
        remove(): void {
          ;(this as any).destroy()
        }
      }
      const seeds = members.map(({ cluster }) => cluster.self.endpoint)
      const cluster = await gyre.joinCluster({ bind: '127.0.0.1:0', seeds })
      cluster.on('fault', () => {})
      t.teardown(() => cluster.close())
      const jobs = gyre.entities(cluster, 'jobs', Job, { store, ring: { slots: 16 } })
      members.push({ cluster, jobs })
      await until(() => cluster.readiness().ready && jobs.ring.owned.length > 0)
    }
    const replaceOne = async (isOld: boolean): Promise<void> => {
      await add(isOld)
      await members.shift().cluster.leave()
    }
    const callAll = (method: string, keys = KEYS): Promise<unknown> =>
      Promise.all(keys.map((key) => members[0].jobs.get(key)[method](key)))

    for (let count = 0; count < 2; count++) await add(false)
    await callAll('submit', [...KEYS, 'destroyed'])
    await until(async () => (await members[0].jobs.tasks.retry({ dryRun: true })).selected === 31)

    await members[0].jobs.tasks.pause({ reason: 'before the rollback' })

    for (let count = 0; count < 2; count++) await replaceOne(true)
    await callAll('touch')
    await callAll('remove', ['destroyed'])
    t.same(
      members
        .flatMap(({ cluster }) => cluster.status().troubles)
        .filter(({ code }) => code.startsWith('TASKS')),
      [],
    )

    for (let count = 0; count < 2; count++) await replaceOne(false)
    await callAll('touch', ['destroyed'])
    t.same(callbacks.splice(0), Array(31).fill('failed'))
    isDown = false
    t.match(await members[0].jobs.tasks.retry(), { selected: 30, changed: 30 })
    // The rules are back after the upgrade, so the retried tasks wait.
    t.match((await members[0].jobs.tasks.rules()).rules, [{ reason: 'before the rollback' }])
    await members[0].jobs.tasks.resume()
    await until(() => callbacks.length === KEYS.length)
    t.same(callbacks.toSorted(), KEYS.toSorted())
  })
}
