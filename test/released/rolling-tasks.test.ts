import { setTimeout as sleep } from 'node:timers/promises'
import t from 'tap'
// @ts-expect-error -- The benchmarks have no type declarations.
import { SHARED_KEYS, loadBuild } from '../../bench/entities/build.js'
import { until } from '../support/until.js'
import { built, nameOf, PREVIOUS_RELEASE } from './releases.js'

// Replaces three members one at a time, while tasks append to logs in the memory store. The claims of
// the tasks and the pages of the logs therefore move between the builds in both directions.

const MEMBERS = 3
const KEYS = ['a', 'b', 'c', 'd', 'e', 'f']
const APPEND_MS = 100
/** Three entries fill a page. */
const entryAt = (position: number): string => `${position}`.padEnd(3_000)

async function write({ self, signal }: any): Promise<void> {
  for (let position = await self.count(); ; position++) {
    await self.append(entryAt(position))
    await sleep(APPEND_MS, undefined, { signal })
  }
}

async function join(folder: string, seeds: string[], faults: string[]) {
  const gyre = await loadBuild(folder)
  class Writer extends gyre.Entity {
    state = { count: 0, ends: [] as string[] }
    entries = new gyre.EntityLog(this, 'entries')
    job = new gyre.EntityTask(this, 'job', write, ({ status }: any) => this.state.ends.push(status))
    start(): void {
      this.job.start()
    }
    stop(): void {
      this.job.stop()
    }
    count(): number {
      return this.state.count
    }
    append(entry: string): void {
      this.entries.append(entry)
      this.state.count++
    }
    async read(): Promise<object> {
      const entries = await this.entries.read({ from: 0, limit: 10_000 })
      const misplaced = entries.filter(({ value }: any, at: number) => value !== entryAt(at))
      return { ends: this.state.ends, missing: this.state.count - entries.length, misplaced }
    }
  }
  const cluster = await gyre.joinCluster({ bind: '127.0.0.1:0', keys: SHARED_KEYS, seeds })
  cluster.on('fault', ({ code, message }: any) => faults.push(`${code}: ${message}`))
  return {
    cluster,
    writers: gyre.entities(cluster, 'writers', Writer, {
      store: gyre.memoryStore(),
      ring: { slots: 16 },
    }),
  }
}

t.test(
  `tasks and logs survive an update from ${nameOf(PREVIOUS_RELEASE)} and a rollback`,
  async (t) => {
    const [old, now] = [built(PREVIOUS_RELEASE), process.cwd()]
    const members: Awaited<ReturnType<typeof join>>[] = []
    const faults: string[] = []
    const add = async (folder: string): Promise<void> => {
      const seeds = members.map(({ cluster }) => cluster.self.endpoint)
      const member = await join(folder, seeds, faults)
      t.teardown(() => member.cluster.close())
      members.push(member)
      await until(() => member.cluster.readiness().ready && member.writers.ring.owned.length > 0)
    }
    const callAll = (method: string): Promise<any[]> => {
      return Promise.all(KEYS.map((key) => members[0].writers.get(key)[method]()))
    }

    while (members.length < MEMBERS) await add(old)
    await callAll('start')
    for (const folder of [now, now, now, old, old, old]) {
      const before = await callAll('count')
      await members.shift()!.cluster.leave()
      await add(folder)
      // Every task continues, and fills another page.
      await until(async () => {
        await sleep(APPEND_MS)
        return (await callAll('count')).every((count, at) => count >= before[at] + 3)
      })
    }
    await callAll('stop')
    await until(async () => (await callAll('read')).every(({ ends }) => ends.length > 0))
    const intact = KEYS.map(() => ({ ends: ['stopped'], missing: 0, misplaced: [] }))
    t.strictSame(await callAll('read'), intact)
    t.same(faults, [])
  },
)
