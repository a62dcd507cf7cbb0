import { setTimeout as sleep } from 'node:timers/promises'
import t from 'tap'
// @ts-expect-error -- The benchmarks have no type declarations.
import { SHARED_KEYS, loadBuild } from '../../bench/entities/build.js'
import { until } from '../support/until.js'
import { built, nameOf, PREVIOUS_RELEASE } from './releases.js'

// Replaces three members one at a time, while tasks with `runOn: 'any'` are running and waiting. The
// builds therefore run each other's tasks, and adopt each other's runs.

const MEMBERS = 3
const MAX_TASKS = 2
const TASKS = MEMBERS * MAX_TASKS + 3

const runs: { key: string; attempt: number; isRemote: boolean }[] = []
/** The keys whose functions must keep running. */
const held = new Set<string>()

async function work({ self, key, env, attempt, signal }: any): Promise<number> {
  runs.push({ key, attempt, isRemote: !env.owns(key) })
  do {
    await self.save(await self.count())
    await sleep(100, undefined, { signal })
  } while (held.has(key))
  return attempt
}

async function join(folder: string, seeds: string[]) {
  const gyre = await loadBuild(folder)
  class Job extends gyre.Entity {
    state = { count: 0, misplaced: 0, ends: [] as unknown[] }
    task = new gyre.EntityTask(this, 'task', work, (end: any) => this.#end(end), { runOn: 'any' })
    start(): void {
      this.task.start()
    }
    count(): number {
      return this.state.count
    }
    save(position: number): void {
      if (position !== this.state.count++) this.state.misplaced++
    }
    read(): object {
      return { misplaced: this.state.misplaced, ends: this.state.ends }
    }
    #end({ result, error }: any): void {
      this.state.ends.push(result ?? error?.message)
    }
  }
  const cluster = await gyre.joinCluster({ bind: '127.0.0.1:0', keys: SHARED_KEYS, seeds })
  cluster.on('fault', ({ message }: Error) => t.comment(message))
  const owns = (key: string): boolean => jobs.ring.owned.includes(jobs.ring.slotOf(key))
  const options = {
    store: gyre.memoryStore(),
    env: { owns },
    maxTasks: MAX_TASKS,
    ring: { slots: 16, drainMs: 1_000 },
  }
  const jobs = gyre.entities(cluster, 'jobs', Job, options)
  return { cluster, jobs, owns }
}

t.test(`tasks end once in an update from ${nameOf(PREVIOUS_RELEASE)} and a rollback`, async (t) => {
  const [old, now] = [built(PREVIOUS_RELEASE), process.cwd()]
  const members: Awaited<ReturnType<typeof join>>[] = []
  const isSettled = ({ cluster }: any): boolean => {
    const [{ settled, moving, unowned, shares }] = cluster.status().rings
    const owners = shares.filter(({ owned }: any) => owned > 0).length
    return (
      cluster.readiness().ready && settled && moving + unowned === 0 && owners === members.length
    )
  }
  const add = async (folder: string): Promise<void> => {
    const seeds = members.map(({ cluster }) => cluster.self.endpoint)
    const member = await join(folder, seeds)
    t.teardown(() => member.cluster.close())
    members.push(member)
    await until(() => members.every(isSettled))
  }

  while (members.length < MEMBERS) await add(old)
  for (const [step, folder] of [now, now, now, old, old, old].entries()) {
    // All keys belong to the member that leaves next, so all of them move.
    const [{ cluster, jobs, owns }] = members
    const candidates = Array.from({ length: 1_000 }, (_, at) => `${step}-${at}`)
    const keys = candidates.filter(owns).slice(0, TASKS)
    const started = () => runs.filter(({ key }) => keys.includes(key))
    const places = MAX_TASKS * MEMBERS
    for (const key of keys) held.add(key)
    await Promise.all(keys.map((key) => jobs.get(key).start()))
    await until(() => started().length >= places)
    const remote = (): number => started().filter(({ isRemote }) => isRemote).length
    t.equal(remote(), places - MAX_TASKS, `step ${step}: the hosts of both builds share the tasks`)

    await add(folder)
    await cluster.leave()
    members.shift()
    await until(() => members.every(isSettled))
    held.clear()
    for (const key of keys) {
      const type = members[0].jobs
      await until(async () => (await type.inspect(key)).tasks.length === 0)
      const { attempt } = runs.findLast((run) => run.key === key)!
      t.strictSame(await type.get(key).read(), { misplaced: 0, ends: [attempt] }, key)
    }
  }
})
