import t from 'tap'
import { Pool } from '../../../lib/entities/work/pool.js'
import { Entity } from '../../../lib/entities/index.js'
import { type Members, sleep, withMembers } from '../members.js'

let [running, peak] = [0, 0]
const startedAt = new Map<string, number[]>()
class Job extends Entity {
  state = 0
  schedule(ms: number) {
    this.setAlarm(Date.now() + ms)
  }
  count() {
    return this.state
  }
  async alarm() {
    startedAt.set(this.key, [...(startedAt.get(this.key) ?? []), Date.now()])
    peak = Math.max(peak, ++running)
    await sleep(this.key.startsWith('slow') ? 20_000 : 1_000)
    running--
    this.state++
  }
}
t.beforeEach(() => {
  running = peak = 0
  startedAt.clear()
})
const putAlarm = (members: Members, key: string, alarm: object) => {
  const data = JSON.stringify({ format: 1, version: 1, receipts: [], alarm })
  return members.put('jobs', key, data, 0)
}

t.test('maxAlarms limits the running alarms, and a waiting alarm blocks no call', async (t) => {
  await withMembers(1, async (members, world) => {
    const [jobs] = await members.open('jobs', Job, { maxAlarms: 2 })
    const keys = [...'abcdefgh']
    for (const key of keys) await jobs.get(key).schedule(100)
    await world.sleep(500)
    const before = Date.now()
    t.equal(await jobs.get('h').count(), 0)
    t.ok(Date.now() - before < 50)
    await jobs.get('g').schedule(60_000)
    await world.sleep(5_000)
    t.same([peak, [...startedAt.keys()].join('')], [2, 'abcdefh'])
  })
})

t.test('alarms that find their pool crowded do not wait for a sweep', async (t) => {
  const original = Object.getOwnPropertyDescriptor(Pool.prototype, 'isCrowded')!
  t.teardown(() => void Object.defineProperty(Pool.prototype, 'isCrowded', original))
  // The real limit is 100,000 waiting alarms.
  Object.defineProperty(Pool.prototype, 'isCrowded', { get: () => running > 0 })
  await withMembers(1, async (members, world) => {
    const [jobs] = await members.open('jobs', Job)
    await world.sleep(7_000)
    await jobs.get('slow').schedule(0)
    await world.sleep(100)
    await jobs.get('surplus').schedule(0)
    await world.sleep(19_000)
    t.notOk(startedAt.has('surplus'))
    await world.sleep(3_000)
    t.ok(startedAt.has('surplus'))
  })
})

t.test('slow retries fill only their own pool, and do not delay a healthy alarm', async (t) => {
  await withMembers(1, async (members, world) => {
    const [jobs] = await members.open('jobs', Job)
    const alarm = { at: Date.now(), failures: 1 }
    await Promise.all(
      Array.from({ length: 1_600 }, (_, i) => putAlarm(members, `slow ${i}`, alarm)),
    )
    await world.sleep(2_000)
    const dueAt = Date.now() + 4_000
    await jobs.get('healthy').schedule(4_000)
    await world.sleep(5_000)
    t.ok(startedAt.get('healthy')![0] - dueAt < 100)
    t.equal(peak, 1_025)
  })
})

t.test('alarms with an unfinished attempt are reported, and run one at a time', async (t) => {
  await withMembers(1, async (members, world) => {
    const [jobs] = await members.open('jobs', Job)
    const at = Date.now() + 8_000
    for (const key of 'abc') await putAlarm(members, key, { at, attempts: 1 })
    await world.sleep(6_000)
    t.equal(members.faults.length, 3)
    t.match(members.faults[0].message, /\.alarm\(\) was running when a member stopped/)
    t.match(members.clusters[0].status().troubles, [{ code: 'ALARMS_FAILING' }])
    t.equal(startedAt.size, 0)
    await world.sleep(6_000)
    t.same([peak, startedAt.size, await jobs.get('c').count()], [1, 3, 1])
  })
})

t.test('an ordinary alarm costs one commit, and an inherited alarm is counted first', async (t) => {
  await withMembers(2, async (members, world) => {
    const jobs = await members.open('jobs', Job)
    await jobs[0].get('a').schedule(3_000)
    members.writes = 0
    await world.sleep(5_000)
    t.equal(members.writes, 1)
    await jobs[0].get('a').schedule(0)
    await world.sleep(500)
    world.kill(jobs.findIndex(({ ring }) => ring.owns('a')))
    await world.until(() => startedAt.get('a')?.length === 3, 3_000)
    t.match(JSON.parse((await members.row('jobs', 'a'))!.data).alarm, { attempts: 1 })
    await world.sleep(1_500)
    t.equal(JSON.parse((await members.row('jobs', 'a'))!.data).alarm, undefined)
  })
})

t.test('the number of waiting alarms is bounded', async (t) => {
  const pool = new Pool(1)
  for (let i = 0; i < 100_000; i++) pool.request()
  t.same([pool.isCrowded, pool.request().isGranted, pool.isCrowded], [false, false, true])
})
