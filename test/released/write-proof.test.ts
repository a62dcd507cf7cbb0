import { setTimeout as sleep } from 'node:timers/promises'
import t from 'tap'
// @ts-expect-error -- The benchmarks have no type declarations.
import { SHARED_KEYS, loadBuild } from '../../bench/entities/build.js'
import { SharedStore } from '../support/accounts.js'
import { until } from '../support/until.js'
import { built, nameOf, PREVIOUS_RELEASE } from './releases.js'

// Runners of both builds keep writing through `self`, while their entities move between the builds.

const KEYS = Array.from({ length: 12 }, (_, index) => `k${index}`)

async function count({ self, signal, attempt, env }: any): Promise<void> {
  env.starts.push({ runner: env.build, attempt })
  for (;;) {
    await self.add()
    await sleep(20, undefined, { signal })
  }
}

t.test(`no run starts again while owners alternate with ${nameOf(PREVIOUS_RELEASE)}`, async (t) => {
  const [store, seeds, starts] = [new SharedStore(), [] as string[], [] as any[]]
  const join = async (folder: string, build: string) => {
    const gyre = await loadBuild(folder)
    class Counter extends gyre.Entity {
      state = 0
      job = new gyre.EntityTask(this, 'job', count, () => {}, { runOn: 'any' })
      start(): void {
        this.job.start()
      }
      add(): number {
        return ++this.state
      }
      read(): number {
        return this.state
      }
    }
    const cluster = await gyre.joinCluster({
      bind: '127.0.0.1:0',
      keys: SHARED_KEYS,
      seeds: [...seeds],
    })
    t.teardown(() => cluster.close())
    seeds.push(cluster.self.endpoint)
    const options = {
      store,
      env: { starts, build },
      maxTasks: KEYS.length / 2,
      ring: { slots: 16 },
    }
    return { cluster, counters: gyre.entities(cluster, 'counters', Counter, options) }
  }
  const hosts = [await join(built(PREVIOUS_RELEASE), 'old'), await join(process.cwd(), 'new')]
  const callAll = (method: string): Promise<number[]> => {
    return Promise.all(KEYS.map((key) => hosts[0].counters.get(key)[method]()))
  }
  await until(() => hosts.every(({ counters }) => counters.ring.owned.length > 0))
  await Promise.all(hosts.map(({ counters }) => counters.ring.settled()))
  await callAll('start')
  await until(() => starts.length === KEYS.length)
  for (const owner of [1, 0, 1, 0]) {
    hosts[owner].cluster.setTraits({ weight: 1 })
    hosts[1 - owner].cluster.setTraits({ weight: 0 })
    await until(() => hosts[owner].counters.ring.owned.length === 16)
    const before = await callAll('read')
    await until(async () => (await callAll('read')).every((now, at) => now >= before[at] + 5))
  }
  t.same(new Set(starts.map(({ runner }) => runner)), new Set(['old', 'new']))
  t.same(
    starts.map(({ attempt }) => attempt),
    KEYS.map(() => 1),
  )
})
