import t from 'tap'
import { Entity, entities, memoryStore } from '../../../../lib/entities/index.js'
import { simulate } from '../../../../sim/index.js'
import { blockUdp, reject } from '../../../../sim/network/rules.js'
import { errorOf } from '../../members.js'
import { keysUpTo, type Tables, withTables } from './memory-tables.js'

const ROW = { etag: '2', data: 'data' }

/** Increments eight counters on a node. `stop` resolves with the problems and the longest wait. */
function increment(tables: Tables, index: number) {
  const node = tables.world.node(index)
  const problems: string[] = []
  const stopped = new AbortController()
  let slowestMs = 0
  const run = (key: string) => {
    return tables.on(index, async (table) => {
      for (let count = Number((await table.load(key))?.etag); !stopped.signal.aborted; count++) {
        const startedAt = node.now()
        const row = { etag: `${count + 1}`, data: '' }
        const result = await table.commit(key, `${count}`, row).catch(String)
        if (result !== true) problems.push(`${key}: ${result}`)
        slowestMs = Math.max(slowestMs, node.now() - startedAt)
        await node.sleep(40)
      }
    })
  }
  const done = Promise.all(keysUpTo(8).map(run))
  return async () => {
    stopped.abort()
    await done
    return { problems, slowestMs }
  }
}

t.test('memoryStore rejects invalid options', async (t) => {
  const invalid = [
    { backups: -1 },
    { minMembers: 0 },
    { lossAfterMs: 5 },
    { quorumWaitMs: 5 },
    { backup: 1 },
  ]
  for (const options of invalid) t.throws(() => memoryStore(options), { code: 'BAD_OPTION' })
})

for (const [nodes, victim] of [
  [2, 0],
  [2, 1],
  [3, 0],
  [4, 2],
]) {
  t.test(`killing member ${victim} of ${nodes} loses no write and fails no commit`, async (t) => {
    await withTables({ nodes }, async (tables, world) => {
      const survivor = (victim + 1) % nodes
      await tables.fill(0, 8)
      const stop = increment(tables, survivor)
      await world.sleep(200)
      world.kill(victim)
      await world.sleep(1_000)
      const { problems, slowestMs } = await stop()
      t.same([problems, tables.faults], [[], []])
      t.ok(
        slowestMs < (nodes === 2 ? 700 : 300),
        `the longest commit took ${slowestMs} ms of virtual time`,
      )
    })
  })
}

t.test('a lost host and a blocked member are replaced without a loss', async (t) => {
  await withTables({ nodes: 4 }, async (tables, world) => {
    await tables.fill(0, 50)
    world.crash(3)
    await world.until(() => tables.hosts[0].cluster.members.length === 3, 30_000)
    await tables.settled()
    world.stall(2, 20_000)
    await world.sleep(10_000)
    t.same(await tables.survey(0, 50), { 1: 50 })
    await world.sleep(20_000)
    t.same(await tables.survey(2, 50), { 1: 50 })
    t.same(tables.losses, [])
  })
})

for (const how of ['leave', 'kill'] as const) {
  t.test(`a rolling restart by ${how} that waits for readiness loses nothing`, async (t) => {
    await withTables({ nodes: 3, started: 2 }, async (tables, world) => {
      await tables.fill(0, 100, 'x'.repeat(10_000))
      await tables.start(2, { weight: 0 })
      const stop = increment(tables, 2)
      for (const [round, index] of [0, 1, 0, 1].entries()) {
        if (how === 'leave') await tables.hosts[index].cluster.leave()
        world.kill(index)
        await world.sleep(50)
        // The last two processes have new ids, as after a reload by a process manager.
        const { cluster } = await tables.start(index, round < 2 ? {} : { id: `random-${round}` })
        t.equal(cluster.readiness().ready, false, 'a member without its copies is not ready')
        await world.until(() => cluster.readiness().ready, 30_000)
        await world.sleep(300)
      }
      t.same((await stop()).problems, [])
      t.equal((await tables.survey(0, 100))[1], 92)
      t.same(tables.losses, [])
      t.ok(tables.hosts[2].cluster.readiness().ready, 'a member without weight needs no copies')
    })
  })
}

t.test('leave() waits until the copies are elsewhere, even without backups', async (t) => {
  await withTables({ nodes: 3, backups: 0 }, async (tables) => {
    await tables.fill(0, 200, 'x'.repeat(10_000))
    await Promise.all([0, 1].map((index) => tables.hosts[index].cluster.leave()))
    t.same(await tables.survey(2, 200), { 1: 200 })
    t.same(tables.faults, [])
  })
})

t.test('members that all leave together do not wait for each other', async (t) => {
  await withTables({ nodes: 3 }, async (tables, world) => {
    await tables.fill(0, 10)
    const startedAt = world.node(0).now()
    await Promise.all(tables.hosts.map(({ cluster }) => cluster.leave()))
    t.ok(world.node(0).now() - startedAt < 5_000)
    t.same(tables.faults, [])
  })
})

t.test('a leaving member gives its last copies to a drained member', async (t) => {
  await withTables({ nodes: 2 }, async (tables) => {
    await tables.fill(0, 10)
    tables.hosts[1].cluster.setTraits({ weight: 0 })
    await tables.world.sleep(3_000)
    await tables.hosts[0].cluster.leave()
    tables.hosts[1].cluster.setTraits({ weight: 1 })
    await tables.world.sleep(2_000)
    t.same(await tables.survey(1, 10), { 1: 10 })
    t.same(tables.losses, [])
  })
})

for (const nodes of [2, 4]) {
  t.test(`the last of ${nodes} hosts receives all copies although it has withdrawn`, async (t) => {
    await withTables({ nodes }, async (tables, world) => {
      const [last, ...others] = tables.hosts.toReversed()
      await tables.fill(0, 50)
      last.ring.setWithdrawn(true)
      await world.sleep(5_000)
      await Promise.all(others.map(({ cluster }) => cluster.leave()))
      await world.sleep(5_000)
      last.ring.setWithdrawn(false)
      await world.sleep(3_000)
      t.same(await tables.survey(nodes - 1, 50), { 1: 50 })
      t.same(tables.losses, [])
    })
  })
}

t.test('overlapping leaves never leave a slot without its backup', async (t) => {
  for (const gapMs of [40, 60, 80, 100]) {
    await withTables({ nodes: 8, ring: { slots: 64 }, checks: false }, async (tables, world) => {
      await tables.fill(0, 200)
      await tables.settled()
      const [staying, leaving] = [tables.hosts.slice(0, 4), tables.hosts.slice(4)]
      const leaves = leaving.map(({ cluster }, at) => {
        return world.sleep(at * gapMs).then(() => cluster.leave())
      })
      let exposed = 0
      for (let ms = 0; ms < 4 * gapMs; ms += 2) {
        await world.sleep(2)
        const counts = staying.map((host) => tables.status(host).gauges.slotsWithoutBackup)
        exposed = Math.max(exposed, ...counts)
      }
      await Promise.all(leaves)
      t.equal(exposed, 0, `${gapMs} ms apart`)
    })
  }
})

for (const [end, agoMs, rows, waitMs] of [
  ['crash', 10_000, 10, 17_000],
  ['crash', 10_000, 0, 0],
  ['crash', 40_000, 10, 0],
  ['kill', 10_000, 10, 0],
] as const) {
  t.test(`a leave with ${rows} rows waits ${waitMs} ms, ${agoMs} ms after a ${end}`, async (t) => {
    await withTables({ nodes: 2 }, async (tables, world) => {
      await tables.fill(0, rows)
      world[end](1)
      await world.sleep(agoMs)
      const startedAt = world.now
      await tables.hosts[0].cluster.leave()
      t.ok(Math.abs(world.now - startedAt - waitMs) < 2_500, `${world.now - startedAt} ms`)
    })
  })
}

t.test('the last member logs that its entities are discarded when it leaves', async (t) => {
  await withTables({ nodes: 2 }, async (tables) => {
    await tables.fill(0, 10)
    await tables.hosts[0].cluster.leave()
    t.notMatch(tables.logs.join(), /last copy/)
    await tables.hosts[1].cluster.leave()
    t.match(tables.logs.join(), /last copy of 10 entities of "carts"/)
    t.match(await errorOf(tables.hosts[1].table.load('k0')), { code: 'CLOSED' })
  })
})

t.test('a new store waits for minMembers, reports why, and then continues alone', async (t) => {
  await withTables({ nodes: 3, started: 1, minMembers: 3 }, async (tables, world) => {
    const [first] = tables.hosts
    const error = await errorOf(tables.on(0, (table) => table.load('k0')))
    t.match(error, { code: 'UNOWNED', message: /needs 3 members \(minMembers\), but found 1/ })
    t.equal(tables.logs.filter((line) => line.includes('(minMembers)')).length, 1)
    t.match(tables.status(first), { gauges: { slotsWaiting: 16 } })
    t.ok(first.cluster.status().troubles.some(({ code }) => code === 'SLOTS_WAITING'))
    t.same(await tables.on(0, (table) => table.due(0, { limit: 1 })), { keys: [] })
    t.ok(first.cluster.readiness().ready, 'a member that is alone is ready')
    const second = await tables.start(1)
    const early = errorOf(tables.on(1, (table) => table.keys({ limit: 1 })))
    await world.until(() => second.cluster.readiness().ready, 5_000)
    await early
    await tables.start(2)
    await tables.settled()
    await tables.fill(0, 10)
    t.match(tables.logs.join(), /no longer waiting/)
    for (const index of [2, 1]) await tables.hosts[index].cluster.leave()
    t.same(await tables.survey(0, 10), { 1: 10 })
    t.ok(first.cluster.status().troubles.some(({ code }) => code === 'BACKUPS_MISSING'))
    t.ok(first.cluster.readiness().ready, 'missing backups do not make a member unready')
  })
})

for (const drained of [0, 1]) {
  t.test(`a new store opens if member ${drained} of two is drained immediately`, async (t) => {
    await withTables({ nodes: 2, started: 0 }, async (tables, world) => {
      const clusters = await world.joinAll()
      clusters.forEach((cluster, index) => tables.open(index, cluster))
      clusters[drained].setTraits({ weight: 0 })
      await world.sleep(2_000)
      await tables.fill(1 - drained, 10)
      t.same(await tables.survey(1 - drained, 10), { 1: 10 })
    })
  })
}

t.test('a member that starts with the weight 0 does not count for minMembers', async (t) => {
  await withTables({ nodes: 2, started: 1 }, async (tables) => {
    await tables.start(1, { weight: 0 })
    const error = await errorOf(tables.on(0, (table) => table.load('k0')))
    t.match(error, { message: /needs 2 members \(minMembers\), but found 1/ })
  })
})

t.test('a new store gives other members time to open the type before it warns', async (t) => {
  await withTables({ nodes: 2, started: 0 }, async (tables, world) => {
    await Promise.all([world.join(1), tables.start(0)])
    await world.sleep(3_000)
    t.notMatch(tables.logs.join(), /minMembers/)
    await world.sleep(3_000)
    t.match(tables.logs.join(), /needs 2 members \(minMembers\), but found 1/)
  })
})

t.test('a call that times out while the store waits names minMembers', async (t) => {
  class Counter extends Entity {
    state = 0
    add(): number {
      return ++this.state
    }
  }
  await simulate({ nodes: 2, seed: 1 }, async (world) => {
    const open = async (index: number) => {
      const cluster = await world.join(index)
      const options = { store: memoryStore(), timeoutMs: 8_000, ring: { slots: 4 } }
      return world.node(index).run(() => entities(cluster, 'counters', Counter, options))
    }
    const counters = await open(0)
    const add = () => world.node(0).run(() => counters.get('a').add())
    t.match(await errorOf(add()), { code: 'DEADLINE', message: /minMembers/ })
    await open(1)
    t.equal(await add(), 1, 'the memory store is the default')
  })
})

t.test('behind a rejecting firewall only one half acknowledges writes', async (t) => {
  await withTables({ nodes: 2 }, async (tables, world) => {
    await tables.fill(0, 1)
    const heal = world.rule(reject({ from: [0], to: [1], ways: 'both' }))
    const stranded = errorOf(tables.on(1, (table) => table.commit('k0', '1', ROW)))
    await world.sleep(15_000)
    t.ok(await stranded)
    t.match(await errorOf(tables.on(1, (table) => table.commit('k0', '1', ROW))), {
      code: 'UNOWNED',
      message: `no quorum, because the members "${world.node(0).id}" cannot be reached`,
    })
    t.ok(await tables.on(0, (table) => table.commit('k0', '1', { etag: '3', data: '' })))
    heal()
    await tables.settled()
    t.same([await tables.survey(1, 1), tables.losses], [{ 3: 1 }, []])
    t.notMatch(tables.logs.join(), /continues without/)
  })
})

t.test('a partition alone never erases data', async (t) => {
  await withTables({ nodes: 5 }, async (tables, world) => {
    await tables.fill(0, 100)
    const heal = world.partition([
      [0, 1, 2],
      [3, 4],
    ])
    await world.sleep(40_000)
    t.same(Object.keys(await tables.survey(0, 100)), ['1', 'UNOWNED'])
    t.match(tables.logs.join(), /no copy is available, because the members ".*", ".*" cannot/)
    const listings = [0, 1, 2].map((index) => tables.on(index, (one) => one.keys({ limit: 9 })))
    t.ok((await Promise.all(listings.map(errorOf))).some(Boolean), 'keys() skips no slot')
    heal()
    await tables.settled()
    t.same([await tables.survey(0, 100), tables.losses], [{ 1: 100 }, []])
  })
})

for (const cause of ['exit', 'forget', 'lossAfterMs'] as const) {
  t.test(`slots without a copy restart empty after ${cause}, and are reported`, async (t) => {
    const lossAfterMs = cause === 'lossAfterMs' ? 5_000 : undefined
    await withTables({ nodes: 3, backups: 0, lossAfterMs }, async (tables, world) => {
      const [{ cluster, ring }] = tables.hosts
      await tables.fill(0, 100)
      if (cause === 'exit') world.kill(2)
      else world.crash(2)
      await world.until(() => cluster.members.length === 2, 30_000)
      await world.sleep(2_000)
      t.equal(tables.losses.length > 0, cause === 'exit')
      if (cause === 'forget') cluster.forget(world.node(2).id)
      await world.until(() => tables.losses.length === 2, 10_000)
      const slots = tables.losses[0].slots ?? []
      const missing = keysUpTo(100).filter((key) => slots.includes(ring.slotOf(key))).length
      t.same(await tables.survey(0, 100), { 1: 100 - missing, missing })
      t.match(tables.status(tables.hosts[0]), { counters: { slotsLost: slots.length } })
      t.ok(cluster.status().troubles.some(({ code }) => code === 'ENTITIES_LOST'))
    })
  })
}

t.test('two backups survive two simultaneous crashes', async (t) => {
  await withTables({ nodes: 3, backups: 2 }, async (tables, world) => {
    await tables.fill(0, 50)
    world.kill(0)
    world.kill(1)
    t.same([await tables.survey(2, 50), tables.faults], [{ 1: 50 }, []])
  })
})

t.test('processes that restart in isolation lose their writes, and report it', async (t) => {
  await withTables({ nodes: 5, started: 3 }, async (tables, world) => {
    await tables.fill(0, 10)
    const heal = world.partition([
      [0, 1, 2],
      [3, 4],
    ])
    await tables.start(3)
    await tables.start(4, { seeds: [world.node(3).endpoint] })
    await world.until(() => tables.hosts[3].cluster.members.length === 2, 60_000)
    await tables.settled()
    t.ok(await tables.on(3, (table) => table.commit('k0', undefined, ROW)))
    heal()
    await world.until(() => tables.losses.length === 2, 120_000)
    t.match(
      tables.losses[0].message,
      /1 of 16 slots: this member served them while it was separated/,
    )
    t.same(await tables.survey(3, 10), { 1: 10 })
  })
})

t.test('a proxy that restarts lets both sides continue, and the loss is reported', async (t) => {
  await withTables({ nodes: 2 }, async (tables, world) => {
    await tables.fill(0, 1)
    const unblock = world.rule(blockUdp({ ways: 'both' }))
    // Each proxy closes its connections cleanly and refuses new ones, as an exiting process does.
    const processes = [0, 1].map((index) => world.processAt(index))
    world.noteFault('refuse', [0, 1], true)
    for (const one of processes) one.refuses = true
    for (const end of processes.flatMap((one) => [...one.ends])) end['finish']()
    await world.sleep(10_000)
    for (const index of [0, 1]) {
      const row = { etag: `on ${index}`, data: '' }
      t.ok(await tables.on(index, (table) => table.commit('k0', '1', row)))
    }
    unblock()
    for (const one of processes) one.refuses = false
    await world.until(() => tables.losses.length > 0, 120_000)
    t.same(await tables.survey(0, 1), await tables.survey(1, 1))
  })
})

t.test('a proxy that switches an address to another member lets both sides continue', async (t) => {
  // The protocol checks identify members by address, and here two members share one.
  await withTables({ nodes: 3, started: 2, checks: false }, async (tables, world) => {
    await tables.fill(0, 1)
    const { endpoint } = world.node(0)
    // The proxy closes its connections cleanly, and then forwards nothing to the old process.
    for (const end of world.processAt(1).ends) end['finish']()
    world.partition([[0], [1, 2]])
    world.processAt(0)['addressTable'].move(endpoint, 2)
    await tables.start(2, { advertise: endpoint, seeds: [world.node(1).endpoint] })
    await world.sleep(10_000)
    for (const index of [0, 1]) {
      const row = { etag: `on ${index}`, data: '' }
      t.ok(await tables.on(index, (table) => table.commit('k0', '1', row)))
    }
  })
})

t.test('a table that is closed and reopened is not mistaken for its predecessor', async (t) => {
  await withTables({ nodes: 2 }, async (tables, world) => {
    await tables.fill(0, 50)
    await tables.hosts[0].table.close?.()
    await tables.hosts[0].ring.leave()
    await world.sleep(1_000)
    t.same(await tables.survey(1, 50), { 1: 50 }, 'the member with the higher id continues')
    tables.open(0, tables.hosts[0].cluster)
    await tables.settled()
    await tables.hosts[0].table.close?.()
    tables.open(0, tables.hosts[0].cluster)
    await tables.settled()
    world.kill(1)
    t.same([await tables.survey(0, 50), tables.losses], [{ 1: 50 }, []])
  })
})
