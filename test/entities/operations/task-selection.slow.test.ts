import t from 'tap'
import { runOperation } from '../../../lib/entities/backups/index.js'
import { memoryStore } from '../../../lib/entities/index.js'
import { CLEANUP_INTERVAL_MS } from '../../../lib/entities/records/entity-record.js'
import { rounds } from '../../support/rounds.js'
import { type Members, type World, withMembers } from '../members.js'
import { Job, KEEP_MS, Site, keysOf } from '../../support/failing-jobs.js'

const FAILED = { status: 'failed' } as const
const named = (prefix: string, count: number): string[] =>
  Array.from({ length: count }, (_, at) => `${prefix}${at}`).toSorted()

async function open(members: Members, world: World, options: object = {}) {
  const site = new Site()
  const all = { env: site, taskGroup: (key: string) => key[0], ...options }
  const [jobs] = await members.open('jobs', Job, all)
  const submit = async (...keys: string[]): Promise<void> => {
    await Promise.all(keys.map((key) => jobs.get(key).submit()))
    await world.sleep(3_000)
  }
  return { jobs, site, submit, options: all }
}

for (const store of ['memory', 'database']) {
  t.test(`failed tasks in the ${store} store are retried after a rolling restart`, async (t) => {
    await withMembers(3, async (members, world) => {
      const { site, submit, options } = await open(members, world, {
        ...(store === 'memory' && { store: memoryStore() }),
      })
      const keys = [...named('a', 120), ...named('b-alarm', 20)]
      await submit(...keys)
      let jobs!: ReturnType<typeof members.openOn<Job>>
      for (const index of [0, 1, 2]) {
        await members.clusters[index].leave()
        world.kill(index)
        members.clusters[index] = await world.join(index)
        jobs = members.openOn(index, 'jobs', Job, options)
        await world.sleep(5_000)
      }
      t.same(await keysOf(jobs.tasks.list()), keys)
      t.same(await keysOf(jobs.tasks.list({ group: 'b', name: 'run' })), named('b-alarm', 20))
      t.same(await keysOf(jobs.tasks.list({ name: 'other' })), [])
      t.same(await keysOf(jobs.tasks.list({ status: 'active' })), [])
      t.match((await jobs.tasks.list({ prefix: 'a99' }).next()).value, {
        key: 'a99',
        name: 'run',
        group: 'a',
        status: 'failed',
        attempt: 1,
        error: '503 for a99',
      })

      site.isDown = false
      t.match(await jobs.tasks.retry({ dryRun: true }), { selected: 140, changed: 0 })
      const interruption = new AbortController()
      const onProgress = ({ finished }: { finished: number }) =>
        void (finished > 0 && interruption.abort(new Error('interrupted')))
      await t.rejects(jobs.tasks.retry({ onProgress, signal: interruption.signal }), /interrupted/)
      const result = { selected: 40, changed: 40, continued: [], pending: [], errors: [] }
      t.strictSame(await jobs.tasks.retry(), result)
      await world.sleep(3_000)
      t.same(site.runs.toSorted(), keys.flatMap((key) => [`${key} input`, `${key} input`]).sort())
      t.equal(site.callbacks.filter((one) => one.endsWith('completed')).length, keys.length)
      t.same(await keysOf(jobs.tasks.list()), [])
    })
  })
}

for (let seed = 1; seed <= rounds(32, 2); seed++) {
  t.test(`operations are complete although hosts crash and join, with seed ${seed}`, async (t) => {
    await withMembers(
      3,
      async (members, world) => {
        const site = new Site()
        const openOn = (index: number) => {
          const store = seed % 2 === 0 ? memoryStore() : world.node(index).store.entities
          return members.openOn(index, 'jobs', Job, { store, env: site, maxTasks: 5 })
        }
        const [jobs] = [0, 1, 2].map(openOn)
        const keys = named('job', 220)
        await world.sleep(5_000)
        await Promise.all(keys.map((key) => jobs.get(key).submit()))
        await world.sleep(10_000)
        /** Replaces a host while the operation is in flight. */
        const disturbed = async <T>(operation: () => Promise<T>): Promise<T> => {
          const index = 1 + Math.floor(2 * Math.random())
          const [result] = await Promise.all([
            operation(),
            world.sleep(Math.floor(30 * Math.random())).then(async () => {
              if (Math.random() < 0.3) await members.clusters[index].leave()
              world.kill(index)
              await world.sleep(Math.floor(3_000 * Math.random()))
              members.clusters[index] = await world.join(index)
              openOn(index)
            }),
          ])
          await world.sleep(8_000)
          return result
        }
        t.same(await disturbed(() => keysOf(jobs.tasks.list(FAILED))), keys)
        site.hangs = true
        const result = { selected: 220, changed: 220, continued: [], pending: [], errors: [] }
        t.strictSame(await disturbed(() => jobs.tasks.retry()), result)
        t.strictSame(await disturbed(() => jobs.tasks.cancel()), result)
        const states = await Promise.all(keys.map(async (key) => (await jobs.inspect(key)).state))
        t.same([...new Set(states.map((state: any) => `${state.ends}`))], ['failed,stopped'])
      },
      seed,
    )
  })
}

t.test('a kept task is removed by a start, by the end of its entity, and by time', async (t) => {
  await withMembers(1, async (members, world) => {
    const { jobs, site, submit } = await open(members, world)
    await submit('expires', 'started', 'removed', 'deleted', 'destroy', 'restart')
    await jobs.get('expires').submitOther()
    t.equal(site.callbacks.filter((one) => one === 'restart failed').length, 2)
    const kept = ['deleted', 'expires', 'removed', 'restart', 'started']
    t.same(await keysOf(jobs.tasks.list(FAILED)), kept)
    t.match(await jobs.inspect('expires'), { failedTasks: [{ name: 'run', args: ['"input"'] }] })
    t.same(await jobs.repair('expires', { action: 'retry' }), { changed: false })

    site.isDown = false
    await submit('started')
    await jobs.get('removed').remove()
    await jobs.repair('deleted', { action: 'delete' })
    for (const key of ['started', 'removed', 'deleted', 'destroy'])
      t.notMatch((await members.row('jobs', key))?.data, '503', key)

    await world.sleep(2 * CLEANUP_INTERVAL_MS)
    let loads = 0
    members.intercept.load = (real, key) => ((loads += Number(key === 'expires')), real())
    await world.sleep(KEEP_MS - 2 * CLEANUP_INTERVAL_MS - 60_000)
    t.equal(loads, 0, 'a kept task causes no wake')
    t.same(await keysOf(jobs.tasks.list()), ['expires', 'restart'])
    await world.sleep(60_000)
    t.same(await keysOf(jobs.tasks.list()), [])
    await world.sleep(CLEANUP_INTERVAL_MS + 5_000)
    t.notMatch((await members.row('jobs', 'expires'))?.data, '503')
  })
})

t.test('a kept task is part of a backup', async (t) => {
  await withMembers(1, async (members, world) => {
    const { jobs, submit } = await open(members, world)
    await submit('job')
    const { entities } = (await runOperation(members.clusters[0], 'jobs', 'read', {})) as any
    await jobs.repair('job', { action: 'delete' })
    await runOperation(members.clusters[0], 'jobs', 'write', { entities, mode: 'create' })
    t.match(await jobs.tasks.retry(), { changed: 1 })
  })
})

t.test('cancel stops what it has selected, and reports what the callbacks have done', async (t) => {
  await withMembers(3, async (members, world) => {
    const { jobs, site, submit } = await open(members, world, { maxTasks: 2 })
    site.hangs = true
    const special = ['b/alarm', 'b/destroy', 'b/restart', 'b/stuck']
    await submit('good', ...named('b/', 150), ...special)
    t.equal((await keysOf(jobs.tasks.list({ status: 'running' }))).length, 6)
    t.equal((await keysOf(jobs.tasks.list({ status: 'waiting' }))).length, 149)
    const { continued, ...result } = await jobs.tasks.cancel({ prefix: 'b/' })
    t.match(result, { selected: 154, changed: 154, pending: [{ key: 'b/stuck' }] })
    t.same([result.pending.length, result.errors], [1, []])
    t.same(continued.map(({ key }) => key).sort(), ['b/alarm', 'b/restart'])
    t.same(await keysOf(jobs.tasks.list({ status: 'active' })), ['b/restart', 'good'])
    t.same(await keysOf(jobs.tasks.list({ status: 'ending' })), ['b/stuck'])
    for (const key of ['b/0', 'b/149']) t.equal(await jobs.get(key).status(), 'stopped')
    const callbacks = site.callbacks.filter((one) => !one.includes('stuck'))
    t.same([callbacks.length, new Set(callbacks).size], [153, 153])
  })
})

t.test('a change that is committed without a response is counted, and made once', async (t) => {
  await withMembers(1, async (members, world) => {
    const { jobs, site, submit } = await open(members, world)
    const loseNextResponse = (): void => {
      members.intercept.commit = async (real) => {
        members.intercept = {}
        await real()
        throw new Error('the connection was reset')
      }
    }
    await submit('job')
    site.hangs = true
    loseNextResponse()
    t.match(await jobs.tasks.retry(), { changed: 1 })
    await world.sleep(3_000)
    loseNextResponse()
    t.match(await jobs.tasks.cancel(), { changed: 1 })
    t.same([site.runs.length, site.callbacks], [2, ['job failed', 'job stopped']])
  })
})

t.test('a task that is replaced after its selection is left alone', async (t) => {
  await withMembers(1, async (members, world) => {
    const { jobs, site, submit } = await open(members, world)
    await submit('job')
    site.hangs = true
    for (const verb of ['retry', 'cancel'] as const) {
      members.intercept.load = async (real) => {
        members.intercept = {}
        const row = await real()
        await submit('job')
        return row
      }
      t.match(await jobs.tasks[verb](), { selected: 1, changed: 0 })
      t.same(await keysOf(jobs.tasks.list({ status: 'running' })), ['job'])
    }
  })
})

t.test('a listing loads only candidates, and names what it cannot do', async (t) => {
  await withMembers(1, async (members, world) => {
    const { jobs, submit } = await open(members, world)
    const idle = '{"format":1,"version":1,"receipts":[],"state":{}}'
    for (const key of named('idle', 50)) await members.put('jobs', key, idle)
    await members.put('jobs', 'damaged', '{"tasks":', Date.now() + KEEP_MS)
    await jobs.get('large').submit('x'.repeat(300_000))
    await submit('small')
    const loaded: string[] = []
    members.intercept.load = (real, key) => (loaded.push(key), real())
    await t.rejects(keysOf(jobs.tasks.list()), { code: 'BAD_VALUE', message: /"damaged"/ })
    t.same(loaded.toSorted(), ['damaged', 'large', 'small'])
    t.match(await jobs.tasks.retry(), {
      changed: 1,
      errors: [{ key: 'damaged' }, { key: 'large', error: /too large to be kept/ }],
    })
  })
})

t.test('a custom store that keeps wake times as dates lists its failed tasks', async (t) => {
  await withMembers(1, async (members, world) => {
    const { jobs, submit } = await open(members, world)
    await submit('job')
    members.intercept.due = async (real, now) =>
      new Date(now) >= new Date(0) ? real() : { keys: [] }
    t.same(await keysOf(jobs.tasks.list(FAILED)), ['job'])
  })
})

t.test('a change ends early if the store accepts no commit', async (t) => {
  await withMembers(1, async (members, world) => {
    const { jobs, submit } = await open(members, world)
    await submit(...named('a', 110))
    members.intercept.commit = () => Promise.reject(new Error('the disk is full'))
    await t.rejects(jobs.tasks.retry(), { code: 'DEADLINE', message: /the disk is full/ })
  })
})

t.test('invalid options select nothing', async (t) => {
  await withMembers(1, async (members, world) => {
    const { jobs } = await open(members, world)
    const mistakes = [{ grup: 'a' }, { name: 1 }, { group: null }, { prefix: [] }, null]
    for (const options of [...mistakes, { status: 'done' }])
      t.throws(() => jobs.tasks.list(options as never), { code: 'BAD_OPTION' })
    for (const options of [...mistakes, { dryRun: 'yes' }, { signal: 1 }, { onProgress: 1 }])
      await t.rejects(jobs.tasks.cancel(options as never), { code: 'BAD_OPTION' })
  })
})
