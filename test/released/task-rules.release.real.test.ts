import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import t from 'tap'
// @ts-expect-error -- The benchmarks have no type declarations.
import { loadBuild } from '../../bench/entities/build.js'
import { SharedStore } from '../support/accounts.js'
import { until } from '../support/until.js'
import { built } from './releases.js'

/** The last release that has no rules for tasks. */
const RELEASE = '2b62722'

for (const kind of ['the memory store', 'a database']) {
  t.test(`a rollback to ${RELEASE} with rules in ${kind} loses nothing`, async (t) => {
    const store = kind === 'a database' ? new SharedStore() : undefined
    const [members, ends, faults]: [any[], string[], unknown[]] = [[], [], []]
    const add = async (isOld: boolean): Promise<void> => {
      const gyre = await loadBuild(isOld ? built(RELEASE) : process.cwd())
      class Job extends gyre.Entity {
        state = {}
        run = new gyre.EntityTask(
          this,
          'run',
          () => {},
          () => ends.push((this as any).key),
        )
        submit(): void {
          this.run.start()
        }
      }
      const seeds = members.map(({ cluster }) => cluster.self.endpoint)
      const cluster = await gyre.joinCluster({ bind: '127.0.0.1:0', seeds })
      cluster.on('fault', (error: unknown) => faults.push(error))
      t.teardown(() => cluster.close())
      const jobs = gyre.entities(cluster, 'jobs', Job, { store, ring: { slots: 16 } })
      members.push({ gyre, cluster, jobs })
      await until(() => cluster.readiness().ready && jobs.ring.owned.length > 0)
    }
    const submit = async (prefix: string): Promise<string[]> => {
      const keys = Array.from({ length: 30 }, (_, at) => prefix + at)
      await Promise.all(keys.map((key) => members[0].jobs.get(key).submit()))
      return keys
    }

    for (let count = 0; count < 2; count++) await add(false)
    await members[0].jobs.tasks.limit({ running: 2 })
    await members[0].jobs.tasks.pause({ reason: 'a rollback' })
    const keys = await submit('early-')
    await add(true)
    const message = new RegExp(`"${members[2].cluster.id}" runs an older release`)
    await t.rejects(members[0].jobs.tasks.pause(), { code: 'UNREACHABLE', message })
    await members.shift().cluster.leave()
    await add(true)
    await members.shift().cluster.leave()
    await until(() => new Set(ends).size === keys.length)
    const [{ gyre, cluster, jobs }] = members
    const listed = new Set<string>()
    for await (const key of jobs.keys()) listed.add(key)
    const file = join(t.testdir(), 'jobs.jsonl')
    t.same(listed, new Set(keys), 'the earlier release lists no rule')
    t.has(await gyre.exportEntities(cluster, 'jobs', file), { exported: keys.length })

    for (let count = 0; count < 2; count++)
      await add(false).then(() => members.shift().cluster.leave())
    const { rules } = await members[0].jobs.tasks.rules()
    t.has(rules, [{ running: 2 }, { paused: true, reason: 'a rollback' }], 'the rules apply again')
    const later = await submit('late-')
    await sleep(300)
    t.equal(new Set(ends).size, keys.length)
    t.same((await members[0].jobs.tasks.resume()).unconfirmed, [])
    await until(() => new Set(ends).size === keys.length + later.length)
    t.same(faults, [])
  })
}

t.test('hosts of 5b6cc5bc and of this build share their limits, and none starves', async (t) => {
  const [store, hosts, faults] = [new SharedStore(), [] as any[], [] as unknown[]]
  const starts = { paced: [] as number[], placed: [] as number[] }
  let [running, peak] = [0, 0]
  for (let host = 0; host < 4; host++) {
    const gyre = await loadBuild(host % 2 ? built('5b6cc5b') : process.cwd())
    class Job extends gyre.Entity {
      state = {}
      paced = new gyre.EntityTask(this, 'paced', () => void starts.paced.push(host))
      placed = new gyre.EntityTask(this, 'placed', async () => {
        starts.placed.push(host)
        peak = Math.max(peak, ++running)
        await sleep(100)
        running--
      })
      submit(): void {
        this.paced.start()
        this.placed.start()
      }
    }
    const seeds = hosts.map(({ cluster }) => cluster.self.endpoint)
    const cluster = await gyre.joinCluster({ bind: '127.0.0.1:0', seeds })
    cluster.on('fault', (error: unknown) => faults.push(error))
    t.teardown(() => cluster.close())
    const taskLimits = [
      { name: 'paced', rate: 3 },
      { name: 'placed', running: 2 },
    ]
    const options = { store, taskLimits, taskGroup: () => 'ann' }
    hosts.push({ cluster, jobs: gyre.entities(cluster, 'jobs', Job, options) })
  }
  const [{ jobs }] = hosts
  const keys = Array.from({ length: 300 }, (_, at) => `${at}`)
  const ownersOf = (host: any) => keys.map((key) => host.jobs.ring.owner(key)?.member.id).join()
  await until(() =>
    hosts.every((one) => one.jobs.ring.owned.length > 0 && ownersOf(one) === ownersOf(hosts[0])),
  )
  const from = performance.now()
  for (const key of keys) await jobs.get(key).submit()
  const hasAllHosts = (list: number[]) =>
    hosts.every((_, host) => list.filter((one) => one === host).length >= 4)
  await until(() => Object.values(starts).every(hasAllHosts), 60_000)
  const allowed = (3.3 * (performance.now() - from)) / 1_000 + hosts.length
  t.ok(starts.paced.length <= allowed, `${starts.paced.length} starts, of at most ${allowed}`)
  t.ok(starts.paced.length < 60, 'no host has waited for the backlog to end')
  t.same([peak, faults], [2, []])
})
