import t from 'tap'
import { backupServiceOf } from '../../../../lib/entities/backups/index.js'
import {
  Entity,
  EntityLog,
  EntityTask,
  entities,
  memoryStore,
} from '../../../../lib/entities/index.js'
import type { Cluster, GyreError } from '../../../../lib/index.js'
import { simulate } from '../../../../sim/index.js'
import { type World, errorOf, keyOn, sleep } from '../../members.js'

const LIMIT = 500_000
const SIZE = 5_000

class Doc extends Entity<any> {
  state = ''
  lines = new EntityLog<string>(this, 'lines')
  job = new EntityTask(
    this,
    'job',
    async (_context: any, ms: number, resultLength: number, _padding?: string) => {
      await sleep(ms)
      return '.'.repeat(resultLength)
    },
    function (this: any, { status }: any) {
      this.env.events.push(status)
    },
  )
  put(length: number, character = '.') {
    this.state = character.repeat(length)
  }
  size() {
    return this.state.length
  }
  remove() {
    this.destroy()
  }
  append(length: number) {
    this.lines.append('.'.repeat(length))
  }
  post(key: string, length: number) {
    this.send<Doc>(this.env.docs, key).put(length)
  }
  nest(key: string, length: number) {
    return this.env.docs.get(key).put(length)
  }
  start(ms: number, resultLength: number, padding = '') {
    this.job.start(ms, resultLength, padding)
  }
  remind(ms: number) {
    this.setAlarm(Date.now() + ms)
  }
  alarm() {
    this.state = '.'.repeat(8 * SIZE)
  }
}

/** Hosts of the memory store with small limits. */
class Hosts {
  readonly clusters: Cluster[] = []
  readonly types: any[] = []
  readonly events: string[] = []
  readonly faults: GyreError[] = []
  created = 0
  readonly world: World

  constructor(world: World) {
    this.world = world
  }

  get docs() {
    return this.types[0]
  }

  async start(index: number, maxMemoryBytes: number): Promise<void> {
    const { world, events } = this
    const cluster = await world.join(index, { maxMemoryBytes, seeds: [world.node(0).endpoint] })
    const env: any = { events }
    cluster.on('fault', (error) => void this.faults.push(error))
    const options = { store: memoryStore(), env, ring: { slots: 64 }, timeoutMs: 4_000 }
    this.clusters[index] = cluster
    this.types[index] = env.docs = world
      .node(index)
      .run(() => entities(cluster, 'docs', Doc, options))
  }

  problem(code: string, index = 0) {
    return this.clusters[index].status().troubles.find((one) => one.code === code)
  }

  /** The highest share of its limit that a running host stores. */
  get share(): number {
    const running = this.clusters.filter((_, index) => this.world.node(index).up)
    return Math.max(...running.map(({ memory }) => memory.storedBytes / memory.limitBytes))
  }

  /** Creates entities until `isDone` or a refusal, and returns the refusal. */
  async fill(isDone = () => false, method = 'put'): Promise<any> {
    while (!isDone()) {
      const error = await errorOf(this.docs.get(`k${this.created}`)[method](SIZE))
      if (error) return error
      this.created++
    }
  }

  async removeAll(): Promise<void> {
    while (this.created > 0) await this.docs.get(`k${--this.created}`).remove()
  }

  async countIntact(): Promise<number> {
    const sizes = Array.from({ length: this.created }, (_, n) => this.docs.get(`k${n}`).size())
    return (await Promise.all(sizes)).filter((size) => size === SIZE).length
  }

  async leave(index: number): Promise<number> {
    const { world, clusters } = this
    const { now } = world
    await world.node(index).run(() => clusters[index].leave())
    world.kill(index)
    return world.now - now
  }
}

async function withHosts(limits: number[], body: (hosts: Hosts, world: World) => Promise<void>) {
  await simulate({ nodes: limits.length + 2, seed: 1, checks: false }, async (world) => {
    const hosts = new Hosts(world)
    for (const [index, limit] of limits.entries()) await hosts.start(index, limit)
    await world.sleep(3_000)
    await body(hosts, world)
  })
}

t.test('a full store refuses only growth, and resumes after deletions', async (t) => {
  await withHosts([LIMIT, LIMIT], async (hosts) => {
    const { docs } = hosts
    await hosts.fill(() => hosts.problem('MEMORY_LOW') !== undefined)
    t.ok(hosts.share >= 0.7 && hosts.share < 0.73, 'two hosts warn at 70 %')
    t.match(hosts.problem('MEMORY_LOW'), { urgent: false, alert: 'GyreMemoryLow' })
    t.match(await hosts.fill(), {
      code: 'BUSY',
      message: /put\(\) was rolled back.*"docs" is full: member "node-\d".*0\.5 MiB; add members/,
    })
    t.ok(hosts.share >= 1 && hosts.share < 1.02)
    t.match(hosts.problem('MEMORY_FULL', 1), { urgent: true, alert: 'GyreMemoryFull' })
    t.ok(hosts.clusters.every((cluster) => cluster.readiness().ready))
    const doc = docs.get('k0')
    const growths = [
      doc.put(SIZE + 1),
      doc.put(SIZE, '€'),
      doc.append(1),
      doc.post('k1', 0),
      doc.start(1, 1),
    ]
    for (const error of await Promise.all(growths.map(errorOf))) t.equal(error?.code, 'BUSY')
    t.match(await docs.inspect('k0'), { state: '.'.repeat(SIZE), tasks: { length: 0 } })
    t.equal(await docs.get('absent').size(), 0)
    await doc.put(SIZE, '-')
    await doc.remind(3_600_000)
    await docs.repair('k1', { action: 'replace', overwrite: true, state: '.'.repeat(SIZE + 9) })
    const backups = backupServiceOf(hosts.clusters[0], 'docs')
    const [saved] = (await backups.read({ format: 2 })).entities
    await t.rejects(backups.write({ entities: [{ ...saved, key: 'new' }], mode: 'create' }), {
      code: 'BUSY',
      message: /cannot import docs\("new"\).*is full/,
    })
    const range = { log: 'lines', id: 'abcdefgh', from: 0, to: 1 }
    const pages = [{ key: 'k0', log: 'lines', first: 0, entries: ['1'] }]
    await t.rejects(backups.pages({ action: 'write', key: 'k0', range, pages }), /is full/)
    await hosts.removeAll()
    t.equal(await hosts.fill(() => hosts.created === 5), undefined)
    t.notOk(hosts.problem('MEMORY_LOW') ?? hosts.problem('MEMORY_FULL'))
  })
})

t.test('a burst of writes neither overshoots a small backup nor is refused early', async (t) => {
  await withHosts([100 * LIMIT, LIMIT], async (hosts) => {
    const keys = Array.from({ length: 150 }, (_, n) => keyOn(hosts.docs, `k${n}-`))
    const errors = await Promise.all(keys.map((key) => errorOf(hosts.docs.get(key).put(SIZE))))
    t.same(new Set(errors.map((error) => error?.code)), new Set([undefined, 'BUSY']))
    t.ok(hosts.share >= 1 && hosts.share < 1.1, `the backup is at ${hosts.share}`)
  })
})

t.test('work without a waiting caller waits for room, and nothing fails', async (t) => {
  await withHosts([LIMIT, LIMIT], async (hosts, world) => {
    const { docs, events } = hosts
    await docs.get('task').start(30_000, 3 * SIZE)
    await docs.get('sleeper').remind(20_000)
    await docs.get('outer').put(1)
    for (const n of [1, 2, 3]) await docs.get(`sender${n}`).put(SIZE)
    await hosts.fill()
    t.match(await errorOf(docs.get('outer').nest('inner', 1)), { code: 'BUSY' })
    await world.sleep(4_000)
    await docs.repair('filler', {
      action: 'replace',
      overwrite: true,
      state: '.'.repeat(0.06 * LIMIT),
    })
    await world.sleep(40_000)
    t.same([events, await docs.get('sleeper').size()], [[], 0], 'the reserve is exhausted')
    t.notOk(hosts.problem('ALARMS_FAILING'))
    await hosts.removeAll()
    await world.sleep(70_000)
    t.same([events, await docs.get('sleeper').size()], [['completed'], 8 * SIZE])
    t.match(hosts.clusters[0].status().adapters![0].counters, { alarmsFailed: 0, tasksFailed: 0 })
  })
})

t.test('messages stop at the end of the reserve, and are delivered later', async (t) => {
  await withHosts([LIMIT, LIMIT], async (hosts, world) => {
    const { docs } = hosts
    await hosts.fill(() => hosts.share > 0.8)
    const keys = Array.from({ length: 40 }, (_, n) => `receiver${n}`)
    await Promise.all(keys.map((key) => docs.get('sender').post(key, SIZE)))
    await world.sleep(10_000)
    t.ok(hosts.share > 1.05 && hosts.share < 1.1, `the hosts are at ${hosts.share}`)
    await hosts.removeAll()
    await world.sleep(30_000)
    t.same(await Promise.all(keys.map((key) => docs.get(key).size())), Array(40).fill(SIZE))
  })
})

t.test('a store that a backlog of tasks has filled drains by itself', async (t) => {
  await withHosts([LIMIT, LIMIT], async (hosts, world) => {
    let started = 0
    const start = () => hosts.docs.get(`k${started}`).start(5_000, 2_000, '.'.repeat(SIZE))
    while ((await errorOf(start())) === undefined) started++
    await world.sleep(20_000)
    t.same(hosts.events, Array(started).fill('completed'))
    t.equal(await errorOf(start()), undefined)
  })
})

t.test('the pages of logs are charged, and end with their entity', async (t) => {
  await withHosts([LIMIT, LIMIT], async (hosts, world) => {
    while ((await errorOf(hosts.docs.get('chat').append(SIZE))) === undefined);
    await world.sleep(1_000)
    t.ok(hosts.share > 0.9 && hosts.share < 1.1, `the hosts are at ${hosts.share}`)
    await hosts.docs.get('chat').remove()
    await world.until(() => hosts.share < 0.01, 5_000)
  })
})

t.test('three hosts warn once two could not hold all copies', async (t) => {
  await withHosts([LIMIT, LIMIT, LIMIT], async (hosts, world) => {
    await hosts.fill(() => hosts.problem('MEMORY_LOW') !== undefined)
    const share = (hosts.created * (SIZE + 270)) / LIMIT
    t.ok(share > 0.92 && share < 1, `one copy takes ${share} of a limit`)
    t.match(hosts.problem('MEMORY_LOW')?.message, /after the loss of one host/)
    await hosts.start(3, LIMIT)
    await world.until(() => hosts.problem('MEMORY_LOW') === undefined, 10_000)
  })
})

t.test(
  'a leave does not wait for backups without room, and a small successor stops the rollout',
  async (t) => {
    await withHosts([LIMIT, LIMIT, LIMIT], async (hosts, world) => {
      await hosts.fill(() => hosts.share > 0.9)
      t.ok((await hosts.leave(2)) < 3_000)
      await world.sleep(2_000)
      t.ok(hosts.share < 0.97, `the hosts are at ${hosts.share}`)
      t.match(hosts.problem('BACKUPS_MISSING')?.message, /"node-0", "node-1" have no room/)
      t.equal(await hosts.countIntact(), hosts.created)
      await hosts.start(3, LIMIT / 5)
      await world.sleep(10_000)
      t.match(hosts.clusters[3].readiness(), { ready: false, reasons: [/no room for them/] })
      await hosts.start(4, LIMIT)
      await world.until(() => [3, 4].every((one) => hosts.clusters[one].readiness().ready), 10_000)
      await world.until(
        () => [0, 1, 3, 4].every((one) => !hosts.problem('BACKUPS_MISSING', one)),
        5_000,
      )
      t.equal(await hosts.countIntact(), hosts.created)
      t.same(hosts.faults, [])
    })
  },
)

t.test('writes resume when a host joins', async (t) => {
  await withHosts([LIMIT, LIMIT], async (hosts, world) => {
    await hosts.fill()
    await hosts.start(2, LIMIT)
    await world.sleep(5_000)
    const goal = hosts.created + 10
    t.equal(await hosts.fill(() => hosts.created === goal), undefined)
  })
})

t.test('without a limit, the store neither warns nor refuses', async (t) => {
  await withHosts([Infinity, Infinity], async (hosts) => {
    t.equal(await hosts.fill(() => hosts.created === 20), undefined)
    t.same(hosts.clusters[0].status().troubles, [])
    t.notOk('memoryLimitBytes' in hosts.clusters[0].status().adapters![0].gauges!)
  })
})

t.test('the import route rejects a record that is too deep or too large', async (t) => {
  await withHosts([Infinity, Infinity], async ({ clusters }) => {
    const backups = backupServiceOf(clusters[0], 'docs')
    for (const [state, message] of [
      ['['.repeat(5_000) + ']'.repeat(5_000), /levels deep/],
      [`[${'{},'.repeat(530_000)}{}]`, /too many arrays and objects/],
    ] as const) {
      const data = `{"format":2,"version":1,"receipts":[],"state":${state}}`
      const write = backups.write({ entities: [{ key: 'ann', data }], mode: 'overwrite' })
      await t.rejects(write, { code: 'BAD_OPTION', message })
    }
    const reserve = {
      action: 'reserve',
      key: 'ann',
      data: '['.repeat(5_000),
      mode: 'create',
    } as const
    await t.rejects(backups.pages(reserve), /levels deep/)
  })
})
