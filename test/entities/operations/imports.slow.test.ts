import t from 'tap'
import { type WriteMode, backupServiceOf } from '../../../lib/entities/backups/index.js'
import {
  type Entities,
  Entity,
  EntityTask,
  type TaskContext,
  memoryStore,
} from '../../../lib/entities/index.js'
import { type Members, keyOn, never, sleep, withMembers } from '../members.js'

const events: string[] = []

class Counter extends Entity<{ counters: Entities<Counter> }> {
  state = 0
  job = new EntityTask(this, 'job', work, () => {})

  add(): number {
    return ++this.state
  }

  read(): number {
    return this.state
  }

  async hold(): Promise<void> {
    events.push('held')
    await sleep(2_000)
  }

  post(key: string): void {
    this.send(this.env.counters, key).add()
  }

  start(): void {
    this.job.start()
    this.setAlarm(Date.now() + 500)
  }

  async alarm(): Promise<void> {
    events.push('alarm')
    await sleep(5_000)
  }
}

function work({ signal }: TaskContext<Counter>): Promise<void> {
  events.push('started')
  signal.addEventListener('abort', () => events.push('aborted'))
  return never()
}

const recordOf = (state: number, others: object = {}): string => {
  return JSON.stringify({ format: 1, version: 1, receipts: [], ...others, state })
}

/** Runs one pass of an import, and resolves with the number of stored entities. */
async function write(
  members: Members,
  mode: WriteMode,
  key: string,
  ...records: string[]
): Promise<number> {
  const entities = records.map((data) => ({ key, data, wakeAt: 0 }))
  const service = backupServiceOf(members.clusters[0], 'counters')
  return (await members.world.node(0).run(() => service.write({ entities, mode }))).stored
}

t.test('a request that TCP delivers after its retry undoes nothing', async (t) => {
  await withMembers(3, async (members, world) => {
    const [counters, , remote] = await members.open('counters', Counter, { store: memoryStore() })
    await sleep(8_000)
    const steps = {
      add: (key: string) => counters.get(key).add(),
      delete: (key: string) => counters.repair(key, { action: 'delete' }),
      create: (key: string) => write(members, 'create', key, recordOf(10)),
      overwrite: (key: string) => write(members, 'overwrite', key, recordOf(20)),
      restore: (key: string) => write(members, 'overwrite', key, recordOf(30)),
    }
    const cases = [
      ['delete', 'add', 1],
      ['delete', 'create', 10],
      ['delete', 'restore', 30],
      ['overwrite', 'add', 21],
      ['overwrite', 'restore', 30],
      ['add', 'restore', 30],
      ['create', 'delete', 0],
    ] as const
    const keys = cases.map((one) => keyOn(remote, one.join()))
    await steps.add(keys[6])
    await counters.inspect(keys[0])
    void sleep(7_000).then(world.partition([[2], [0, 1]]))
    await Promise.all(
      cases.map(async ([late, next], at) => {
        await steps[late](keys[at])
        await steps[next](keys[at])
      }),
    )
    await sleep(40_000)
    for (const [at, [late, next, expected]] of cases.entries()) {
      t.equal(await counters.get(keys[at]).read(), expected, `${late}, and then ${next}`)
    }
  })
})

t.test(
  'an attempt that outlives its receipt is rejected, but a slow clock is tolerated',
  async (t) => {
    await withMembers(2, async (members, world) => {
      const [counters, remote] = await members.open('counters', Counter)
      const key = keyOn(remote)
      await counters.get(key).add()
      for (const isRepeated of [false, true]) {
        const repair = { id: 'repair:old', action: 'delete' }
        const body = JSON.stringify({ key, repair, isRepeated, startedAt: Date.now() - 601_000 })
        await counters.ring.peers.request('node-1', 'entities.repair', Buffer.from(body))
        t.equal(await counters.get(key).read(), 1)
      }
      world.stepClock(0, -3_600)
      t.same(await counters.repair(key, { action: 'delete' }), { changed: true })
      t.equal(await write(members, 'create', key, recordOf(5)), 1)
    })
  },
)

t.test('an import aborts the replaced work, and only its last pass starts work', async (t) => {
  await withMembers(1, async (members) => {
    const [counters] = await members.open('counters', Counter)
    const expectEvents = async (...expected: string[]): Promise<void> => {
      await sleep(3_000)
      t.same(events.splice(0).toSorted(), expected)
    }
    await counters.get('a').start()
    const { data } = (await members.row('counters', 'a'))!
    await counters.get('a').add()
    await write(members, 'overwrite', 'a', data)
    await expectEvents('aborted', 'started')
    for (const mode of ['create', 'overwrite'] as const) await write(members, mode, 'a', data)
    await expectEvents()
    await write(members, 'wake', 'a', data)
    await expectEvents('alarm', 'started')
    await write(members, 'overwrite', 'a', recordOf(7, { alarm: { at: 1 } }))
    await expectEvents('aborted')
    await write(members, 'overwrite', 'a', recordOf(0))
    await counters.get('a').start()
    await expectEvents('alarm', 'started')
    members.intercept.commit = async (real) => {
      members.intercept = {}
      await real()
      throw new Error('the response was lost')
    }
    await write(members, 'overwrite', 'a', recordOf(5))
    await expectEvents('aborted')
  })
})

t.test('an imported alarm that is long overdue does not wait for a sweep', async (t) => {
  await withMembers(1, async (members) => {
    await members.open('counters', Counter)
    await sleep(10_000)
    const data = recordOf(7, { alarm: { at: 1_000 } })
    for (const mode of ['create', 'wake'] as const) await write(members, mode, 'a', data)
    await sleep(1_500)
    t.same(events.splice(0), ['alarm'])
  })
})

t.test('a restored receiver accepts the messages of a restored sender again', async (t) => {
  await withMembers(1, async (members) => {
    const [counters] = await members.open('counters', Counter)
    await counters.get('sender').post('receiver')
    const { data } = (await members.row('counters', 'sender'))!
    await sleep(2_000)
    await write(members, 'overwrite', 'receiver', recordOf(10))
    for (const mode of ['overwrite', 'wake'] as const) await write(members, mode, 'sender', data)
    await sleep(3_000)
    t.equal(await counters.get('receiver').read(), 11)
  })
})

t.test('an import neither waits for busy entities nor disturbs those that it skips', async (t) => {
  await withMembers(1, async (members) => {
    const [counters] = await members.open('counters', Counter, { maxActive: 1 })
    const records = [1, 2, 3].map((state) => recordOf(state))
    await write(members, 'create', 'a', ...records)
    t.equal(await counters.get('a').read(), 1, 'the first line of a key wins')
    const holding = counters.get('a').hold()
    await sleep(100)
    t.equal(await write(members, 'create', 'a', recordOf(5)), 0)
    t.equal(await write(members, 'create', 'b', recordOf(5)), 1)
    await sleep(500)
    t.same(events.splice(0), ['held'])
    await write(members, 'overwrite', 'a', ...records)
    await holding
    t.same([events.splice(0), await counters.get('a').read()], [['held'], 3])
    const error = Object.assign(new Error('the row is too large'), { isPermanent: true })
    members.intercept.commit = () => Promise.reject(error)
    await t.rejects(write(members, 'create', 'c', recordOf(1)), { code: 'BAD_STORE' })
  })
})

t.test('a log is imported only under the id that its entity has reserved', async (t) => {
  await withMembers(1, async (members) => {
    const [counters] = await members.open('counters', Counter)
    const service = backupServiceOf(members.clusters[0], 'counters')
    const lines = { id: 'old', from: 0, to: 1, start: 0, firstPageEnd: 1, tailStart: 1 }
    const data = recordOf(1, { format: 2, logs: { lines: { ...lines, tail: [], deletions: [] } } })
    const reserve = () => service.pages({ action: 'reserve', key: 'a', data, mode: 'create' })
    await t.rejects(write(members, 'create', 'a', data), /were not imported/)
    const { entity } = await reserve()
    for (const mode of ['create', 'overwrite'] as const)
      t.equal(await write(members, mode, 'a', entity!.data), 1)
    t.same(await reserve(), {}, 'an entity that is kept reserves nothing')
    t.match((await counters.inspect('a')).logs, [{ name: 'lines', pages: 1 }])
    await write(members, 'overwrite', 'a', recordOf(2))
    t.equal((await counters.inspect('a')).logs, undefined)
  })
})
