import t from 'tap'
import type { MemoryTable } from '../../../../lib/entities/stores/memory/memory-table.js'
import { sleep } from '../../members.js'
import { type Host, withTables } from './memory-tables.js'

/** Makes a member behave as if other rings took all of its time, until its ring is used. */
function holdUpkeep({ ring }: Host) {
  const work = ring.peers.backgroundWork()
  const held = { jobs: [] as (() => void)[], uses: 0, release }
  function release(): void {
    work.run = (job) => job()
    for (const job of held.jobs.splice(0)) job()
  }
  work.run = (job) => void held.jobs.push(job)
  work.noteUse = () => void (held.uses++, release())
  return held
}

t.test("an idle table's join waits for the member, but an operation does not", async (t) => {
  await withTables({ nodes: 3, started: 2 }, async (tables, world) => {
    await tables.fill(0, 32)
    await world.sleep(200)
    const held = holdUpkeep(tables.hosts[1])
    await tables.start(2)
    await world.sleep(400)
    t.ok(held.jobs.length > 0, 'the messages about the join are waiting')
    t.equal(held.uses, 0)
    const startedAt = world.node(0).now()
    t.same(await tables.survey(0, 32), { 1: 32 })
    t.ok(held.uses > 0, 'the operations have marked the table as used')
    t.ok(world.node(0).now() - startedAt < 100)
    await tables.settled()
    t.same(await tables.survey(2, 32), { 1: 32 })
  })
})

t.test('the messages that are waiting when a table closes have no effect', async (t) => {
  await withTables({ nodes: 3, started: 2 }, async (tables, world) => {
    await tables.fill(0, 32)
    await world.sleep(200)
    const held = holdUpkeep(tables.hosts[1])
    await tables.start(2)
    await world.sleep(1_000)
    const { table, ring } = tables.hosts[1]
    const request = ring.peers.request.bind(ring.peers)
    let requests = 0
    ring.peers.request = (...args) => (requests++, request(...args))
    await tables.on(1, async () => (table.close?.(), held.release()))
    await world.sleep(1_000)
    t.equal(requests, 0)
  })
})

t.test('a replica that lags behind is not sent a view again while one is in flight', async (t) => {
  await withTables({ nodes: 3, started: 2 }, async (tables, world) => {
    const { peers } = tables.hosts[0].ring
    const request = peers.request.bind(peers)
    let views = 0
    peers.request = async (id, topic, body, options) => {
      // The joiner keeps reporting that it has no view until the view arrives.
      if (Buffer.from(body).includes('"type":"view"') && ++views === 1) await sleep(1_000)
      return request(id, topic, body, options)
    }
    // The other member would send the view as well.
    const other = tables.hosts[1].ring.peers
    const send = other.request.bind(other)
    other.request = async (...args) => (await sleep(1_500), send(...args))
    await tables.start(2)
    await world.sleep(900)
    t.equal(views, 1)
    other.request = send
    await tables.settled()
  })
})

t.test('a table does not report missing members before its ring has read them', async (t) => {
  await withTables({ nodes: 3, started: 2 }, async (tables, world) => {
    holdUpkeep(await tables.start(2))
    tables.hosts[2].ring.peers.backgroundWork().noteUse = () => {}
    const load = tables.on(2, (table) => table.load('key')).catch(String)
    await world.sleep(1_000)
    t.equal(await Promise.race([load, 'waiting']), 'waiting')
  })
})

t.test('an idle table and its ring need only a few timers of their own', async (t) => {
  await withTables({ nodes: 3 }, async (tables, world) => {
    await world.sleep(60_000)
    const { ring } = tables.hosts[0]
    const work = ring.peers.backgroundWork()
    const { after } = work
    let timers = 0
    work.after = (ms, job) => (timers++, after(ms, job))
    await world.sleep(120_000)
    t.ok(timers >= 4 && timers <= 16, `${timers} timers in two minutes`)
    const key = Array.from({ length: 99 }, (_, i) => `${i}`).find((one) => ring.owns(one))
    t.ok(key, 'the ring does not mistake the quiet time for a stall')
  })
})

t.test('a table rules out due keys only until the earliest wake time of its slots', async (t) => {
  await withTables({ nodes: 2 }, async (tables, world) => {
    const { ring, table } = tables.hosts[0]
    const keyOf = (isOwn: boolean) =>
      Array.from({ length: 99 }, (_, i) => `${i}`).find((one) => ring.owns(one) === isOwn)!
    const dueTimes = () => [100, 200, 300].filter((at) => (table as MemoryTable).mayBeDue(at))
    t.same(dueTimes(), [])
    for (const [key, wakeAt] of [
      [keyOf(true), 300],
      [keyOf(false), 200],
    ] as const) {
      await tables.on(1, (other) => other.commit(key, undefined, { etag: 'a', data: '', wakeAt }))
    }
    t.same(dueTimes(), [300], 'a forwarded commit is noticed')
    await tables.on(1, () => tables.hosts[1].ring.leave())
    await world.sleep(1_000)
    t.same(dueTimes(), [200, 300], 'the rows of an acquired slot are noticed')
  })
})

t.test('a busy table pauses between the phases of a planned view change', async (t) => {
  await withTables({ nodes: 3, started: 2 }, async (tables, world) => {
    const { peers } = tables.hosts[0].ring
    const request = peers.request.bind(peers)
    const sentAt: Record<string, number> = {}
    peers.request = (id, topic, body, options) => {
      const phase = /"type":"(prepare|accept)","ballot":\{"round":[1-9]/.exec(String(body))
      if (phase) sentAt[phase[1]] ??= peers.clock.now()
      return request(id, topic, body, options)
    }
    const joining = tables.start(2)
    while (sentAt.accept === undefined) await Promise.all([tables.survey(0, 8), world.sleep(10)])
    await joining
    t.ok(sentAt.accept - sentAt.prepare >= 20)
  })
})

t.test('a ring that has closed does not start the shared timer', async (t) => {
  await withTables({ nodes: 2 }, async (tables, world) => {
    const ring = await tables.on(0, async () => tables.hosts[0].cluster.ring('plain'))
    await world.sleep(1_000)
    const { ownership } = (ring as any).ringInstance
    const pulses = t.capture(ownership, 'pulse')
    await tables.on(0, () => ring.leave().then(() => void ring.peers.backgroundWork()))
    await world.sleep(2_000)
    t.equal(pulses().length, 0)
  })
})
