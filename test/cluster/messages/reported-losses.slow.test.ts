import t from 'tap'
import { simulate } from '../../../sim/index.js'

const range = (length) => Array.from({ length }, (_, index) => index)
const bytes = (value) => Buffer.from(`${value}`)

function watch(cluster) {
  const member = { cluster, handled: [], reports: [] }
  cluster.handle('news', ({ body }) => void member.handled.push(Number(Buffer.from(body))))
  cluster.on('fault', ({ code, message }) => /LOST/.test(code) && member.reports.push(message))
  return member
}

function inCluster(test) {
  return simulate({ nodes: 4, seed: 1 }, async (world) => {
    const clusters = await Promise.all(range(3).map((index) => world.join(index)))
    const members = clusters.map(watch)
    await world.sleep(40_000)
    await test(world, members, clusters[0])
  })
}

const lostCount = ({ reports }) => reports.reduce((sum, text) => sum + Number.parseInt(text), 0)

t.test('send delivers each message once despite packet loss', (t) =>
  inCluster(async (world, [sender, receiver], cluster) => {
    world.lose(0.05)
    for (const index of range(300)) {
      await cluster.send('node-1', 'news', bytes(index))
      await world.sleep(10)
    }
    await world.sleep(10_000)
    t.same([receiver.handled, sender.reports], [range(300), []])
  }),
)

t.test('send neither waits for a handler nor rejects for one', (t) =>
  inCluster(async (world, [sender, { cluster: receiver }], cluster) => {
    receiver.handle('hangs', () => new Promise(() => {}))
    receiver.handle('throws', () => Promise.reject(new Error('no')))
    const startedAt = world.now
    for (const topic of ['hangs', 'throws', 'unknown'])
      await cluster.send('node-1', topic, bytes(1))
    t.equal(world.now, startedAt)
    await world.sleep(60_000)
    t.same([sender.reports, receiver.stats.messagesUnhandled], [[], 1])
  }),
)

const FAULTS = {
  'the receiver crashes': (world) => world.crash(1),
  'the receiver is cut off': (world) => world.partition([[0, 2, 3], [1]]),
  'the sender closes': (_world, cluster) => queueMicrotask(() => cluster.close()),
}
for (const [name, inject] of Object.entries(FAULTS)) {
  t.test(`the sender reports every message if ${name}`, (t) =>
    inCluster(async (world, [sender], cluster) => {
      inject(world, cluster)
      await Promise.all(range(3_000).map((index) => cluster.send('node-1', 'news', bytes(index))))
      await world.sleep(60_000)
      t.equal(lostCount(sender), 3_000)
      t.ok(sender.reports.length < 4)
      t.match(sender.reports[0], /messages to "node-1" may not have arrived: /)
    }),
  )
}

t.test('a leave delivers the queued messages, and a new member can send immediately', (t) =>
  inCluster(async (world, members) => {
    const sender = watch(await world.join(3))
    for (const index of range(5_000))
      void sender.cluster.send(`node-${index % 3}`, 'news', bytes(index))
    await sender.cluster.leave()
    t.same([members.flatMap(({ handled }) => handled).length, sender.reports], [5_000, []])
  }),
)

t.test('messages have their own limit in bytes, and leave room for requests', (t) =>
  inCluster(async (world, [sender, { cluster: receiver }], cluster) => {
    let handled = 0
    receiver.handle('large', () => void handled++)
    const body = Buffer.alloc(1_024 * 1_024)
    for (const _ of range(70)) void cluster.send('node-1', 'large', body)
    await Promise.all(range(1_000).map(() => cluster.request('node-1', 'news', bytes(1))))
    await world.sleep(10_000)
    t.same([handled, lostCount(sender)], [64, 6])
    for (const _ of range(70)) await cluster.send('node-1', 'large', body)
    await world.sleep(10_000)
    t.same([handled, lostCount(sender)], [134, 6], 'a sender that awaits its calls loses nothing')
  }),
)

const OUTAGES = {
  partition(world, ms) {
    setTimeout(world.partition([[0, 1, 3], [2]]), ms)
  },
  suspension: (world, ms) => world.suspend(2, ms),
}
/** The seconds at which a broadcast is sent, if the outage lasts from 1 to 61. */
const SCHEDULES = {
  'its first broadcasts': [5, 6, 50, 70],
  'its last broadcast': [0, 5],
  'its only broadcast': [5],
  'broadcasts in between': [0, 5, 70],
}
async function play(world, cluster, outage, seconds) {
  for (const second of range(120)) {
    if (second === 1) outage()
    if (seconds.includes(second)) await cluster.broadcast('news', bytes(second))
    await world.sleep(1_000)
  }
}
for (const [name, seconds] of Object.entries(SCHEDULES)) {
  t.test(`a member reports once that a sender's ${name.replace('its ', '')} got lost`, (t) =>
    inCluster(async (world, members, cluster) => {
      await play(world, cluster, () => OUTAGES.partition(world, 60_000), seconds)
      t.notOk(members[2].handled.includes(5))
      await play(world, cluster, () => OUTAGES.partition(world, 20_000), [])
      t.same(
        members.map(({ reports }) => reports.length),
        [0, 0, 1],
      )
      t.match(members[2].reports[0], 'some broadcasts from "node-0" did not arrive in time')
    }),
  )
}

t.test('a suspended member reports the last broadcast of a sender that has left', (t) =>
  inCluster(async (world, members, cluster) => {
    OUTAGES.suspension(world, 60_000)
    await world.sleep(15_000)
    await cluster.broadcast('news', bytes(1))
    await cluster.leave()
    await world.sleep(90_000)
    t.match(members[2], { handled: { length: 0 }, reports: { length: 1 } })
  }),
)

t.test('a gap is reported even if no member was declared faulty', (t) =>
  inCluster(async (world, members, cluster) => {
    await cluster.broadcast('news', bytes(1))
    await world.sleep(1_000)
    cluster.components.disseminator.broadcasts.create('news', bytes(2))
    await cluster.broadcast('news', bytes(3))
    await world.sleep(30_000)
    t.same(
      members.map(({ reports }) => reports.length),
      [0, 1, 1],
    )
  }),
)

t.test('repaired broadcasts, and those from before a join, are not reported', (t) =>
  inCluster(async (world, members, cluster) => {
    await play(world, cluster, () => {}, [0, 1])
    members.push(watch(await world.join(3)))
    await world.sleep(5_000)
    const outage = () =>
      setTimeout(
        world.partition([
          [0, 1],
          [2, 3],
        ]),
        15_000,
      )
    await play(world, cluster, outage, [5, 10, 30])
    t.same(members[3].handled.toSorted(), [10, 30, 5])
    t.same(
      members.flatMap(({ reports }) => reports),
      [],
    )
  }),
)
