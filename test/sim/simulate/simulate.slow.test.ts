import { gyre } from '#proto/gyre'
import t from 'tap'
import { labelOf, type Endpoint, type MemberIndex } from '../../../lib/membership/core/index.js'
import type { Cluster } from '../../../lib/cluster/index.js'
import { PASS, simulate, SimulatedWorld } from '../../../sim/index.js'
import type { SafetyCheckRunner } from '../../../sim/checks/index.js'
import { componentsOf } from '../../support/components.js'
import { injectBug } from '../../self-tests/plants/index.js'
import { bridge } from '../../support/bridge.js'

const sees = (clusters: readonly Cluster[], count: number): boolean => {
  return clusters.every(({ members }) => members.length === count)
}

t.test('real clusters join, partition, heal, crash and rejoin in virtual time', async (t) => {
  const once = (): Promise<{ now: number; hash: string; split: number[]; events: string[] }> => {
    return simulate({ nodes: 5, seed: 7 }, async (world) => {
      const clusters = await world.joinAll()
      await world.until(() => sees(clusters, 5), 10_000)
      const events: string[] = []
      clusters[0].on('member', ({ id, state }) => void events.push(`${id} ${state} ${world.now}`))
      const heal = world.partition([
        [0, 1],
        [2, 3, 4],
      ])
      await world.sleep(30_000)
      const split = clusters.map(({ members }) => members.length)
      heal()
      await world.until(() => sees(clusters, 5), 30_000)
      world.kill(4)
      await world.until(() => sees(clusters.slice(0, 4), 4), 20_000)
      await world.join(4)
      await world.until(() => sees(clusters.slice(0, 4), 5), 20_000)
      await clusters[1].leave()
      return { now: world.now, hash: world.trace.hash, split, events }
    })
  }
  const first = await once()
  t.same(first.split, [2, 2, 3, 3, 3])
  t.ok(first.events.length > 5)
  t.same(await once(), first, 'the same seed gives the same run')
})

t.test('slots move when membership changes, and timers run in virtual time', async (t) => {
  await simulate({ nodes: 3, profile: 'local', network: { loss: 0.02 } }, async (world) => {
    const clusters = await world.joinAll({ cluster: 'jobs' })
    await world.until(() => sees(clusters, 3), 10_000)
    const rings = clusters.map((cluster) => cluster.ring('jobs', { slots: 64 }))
    await world.sleep(1_000)
    t.equal(
      rings.reduce((sum, ring) => sum + ring.owned.length, 0),
      64,
    )
    const fired: number[] = []
    world.node(0).after(500, () => fired.push(world.node(0).now()))
    await world.sleep(600)
    t.equal(fired.length, 1)
    world.kill(2)
    await world.until(() => rings[0].owned.length + rings[1].owned.length === 64, 10_000)
  })
})

t.test('a stalled process runs nothing, and catches up when it resumes', async (t) => {
  await simulate({ nodes: 3, seed: 2 }, async (world) => {
    const clusters = await world.joinAll()
    await world.until(() => sees(clusters, 3), 10_000)
    const ticks: number[] = []
    world.node(1).after(100, () => ticks.push(world.now))
    world.stall(1, 900)
    const from = world.now
    await world.sleep(800)
    t.same(ticks, [])
    await world.sleep(200)
    t.equal(ticks.length, 1)
    t.ok(ticks[0] >= from + 900)
    await world.sleep(2_000)
    t.ok(sees(clusters, 3))
  })
})

t.test('simulated connections retransmit, time out and can be refused', async (t) => {
  await simulate({ nodes: 4, seed: 3 }, async (world) => {
    const heard: string[] = []
    const rules = [world.lose(0.3), world.cut([3], [0])]
    rules.push(
      world.rule({
        judge({ stream }) {
          heard.push(stream ? 's' : 'd')
          return PASS
        },
      }),
    )
    const clusters = await world.joinAll()
    await world.until(() => sees(clusters, 4), 60_000)
    for (const end of rules) end()
    t.ok(heard.includes('s') && heard.includes('d'))
    const [zero, one] = [world.processAt(0), world.processAt(1)]
    await t.rejects(zero.connect('9.9.9.9:1' as never, 100), { message: /no node has/ })
    await t.rejects(zero.connect('10.0.9.9:7946' as never, 100), { message: /no node has/ })
    await clusters[1].close()
    await t.rejects(zero.connect(one.endpoint, 5_000), { message: /refused/ })
    const heal = bridge(world, [[0], [3]])
    await t.rejects(zero.connect(world.processAt(3).endpoint, 500), { message: /timed out/ })
    const cut = bridge(world, [[0], [2]])
    world.kill(2)
    await t.rejects(zero.connect(world.processAt(2).endpoint, 500), { message: /timed out/ })
    heal()
    cut()
    await t.rejects(zero.connect(world.processAt(2).endpoint, 500), { message: /refused/ })
    zero.send('9.9.9.9:1' as never, new Uint8Array(1), 1)
    // Nothing has been sent on this connection, so the peer does not respond and `receive` times
    // out.
    const stream = await zero.connect(world.processAt(3).endpoint, 5_000)
    t.equal(await stream.receive(100), undefined)
    stream.send(new Uint8Array([1]))
    t.equal(await stream.receive(20_000), undefined, 'the other side closed')
    t.equal(await stream.receive(1), undefined)
    stream.close()
    const cutOff = await zero.connect(world.processAt(3).endpoint, 5_000)
    bridge(world, [[0], [3]])
    cutOff.send(new Uint8Array([1]))
    await world.sleep(90_000)
    cutOff.send(new Uint8Array([1]))
    world.kill(0)
    await world.sleep(5_000)
  })
})

t.test('errors and invalid usage in a test reject the simulation', async (t) => {
  const rejects = (main: (world: SimulatedWorld) => Promise<unknown>, message: RegExp) => {
    return t.rejects(simulate({ nodes: 2, limitMs: 60_000 }, main), { message })
  }
  await rejects(async () => Promise.reject(new Error('mine')), /mine/)
  await rejects(() => new Promise(() => {}), /was still waiting at 60000 ms/)
  await rejects(async (world) => world.until(() => false, 100), /still false after 100 ms/)
  await rejects(async (world) => world.join(2), /expected a node index from 0 to 1, got 2/)
  await rejects(async (world) => void world.kill(-1), /got -1/)
  await t.rejects(
    simulate({ nodes: 0 }, async () => {}),
    { message: /nodes: expected an integer/ },
  )
})

t.test('key rotation during a partition behaves the same way in every run', async (t) => {
  const keys = [Buffer.alloc(32, 1), Buffer.alloc(32, 2)]
  const story = (): Promise<string[]> =>
    simulate({ nodes: 5, seed: 4 }, async (world) => {
      const told: string[] = []
      const clusters = await world.joinAll({ keys: [keys[0]] })
      const all = (): boolean => clusters.every(({ members }) => members.length === 5)
      await world.until(all, 20_000)
      const heal = world.partition([[0, 1, 2, 3], [4]])
      const refused = await clusters[0].keys?.rotate(keys[1]).catch((error: Error) => error)
      told.push(String(refused))
      heal()
      await world.until(all, 60_000)
      await clusters[1].keys?.rotate(keys[1])
      await world.sleep(60_000)
      for (const { members, keys: held } of clusters) told.push(`${members.length} ${held?.used}`)
      return told
    })
  const first = await story()
  t.match(first[0], /could not complete the "install" step for key .* \(the member is unreachable/)
  t.equal(new Set(first.slice(1)).size, 1)
  t.match(first[1], /^5 /, 'the partitioned member rejoins with the new key')
  t.same(await story(), first)
})

t.test('a member that joins a large cluster receives the member list in pages', async (t) => {
  await simulate({ nodes: 2 }, async (world) => {
    const first = await world.join(0, { seeds: [] })
    const { driver } = componentsOf(first)
    driver.loop.input((now) => {
      const records = Array.from({ length: 3_000 }, (_, i) => ({
        word: 40,
        id: Buffer.from(`member-${i}`),
        endpoint: Uint8Array.of(10, 1, i >> 8, i & 255, 1, 1),
        meta: new Uint8Array(1_000),
        accuser: 0,
        degraded: false,
        proof: new Uint8Array(0),
      }))
      return driver.node.learn(now, records)
    })
    const second = await world.join(1)
    t.ok(second.members.length > 2_990)
    t.ok(second.stats.syncsOpened > 2)
  })
})

t.test('Two clusters with the same name', async (t) => {
  const foreign = { protocol: { foreignGenesis: 'refuse' as const } }
  const seedOf = (cluster: Cluster): string[] => [cluster.self.endpoint]
  const genesis = (cluster: Cluster): number => {
    const { driver } = componentsOf(cluster)
    return driver.node.genesis
  }

  t.test('merge when a member contacts both', async (t) => {
    await simulate({ nodes: 3 }, async (world) => {
      const one = await world.join(0, { seeds: [] })
      const other = await world.join(1, { seeds: [] })
      t.not(genesis(one), 0)
      t.not(genesis(one), genesis(other))
      const third = await world.join(2, { seeds: [...seedOf(one), ...seedOf(other)] })
      await world.until(() => sees([one, other, third], 3), 60_000)
    })
  })

  t.test('stay separate if they are configured to reject a foreign cluster id', async (t) => {
    await simulate({ nodes: 5 }, async (world) => {
      const one = await world.join(0, { ...foreign, seeds: [] })
      const other = await world.join(1, { ...foreign, seeds: [] })
      const third = await world.join(2, { ...foreign, seeds: seedOf(one) })
      t.equal(genesis(third), genesis(one), 'a joining member adopts the cluster id')
      await world.sleep(1_000)
      const faults: string[] = []
      const lost = await world.join(3, { ...foreign, seeds: seedOf(other) })
      lost.on('fault', ({ message }) => void faults.push(message))
      await world.sleep(30_000)
      t.equal(lost.members.length, 2)
      t.equal(one.members.length, 2)
      const before = one.stats.droppedLabel
      const { driver } = componentsOf(other)
      const { driver: ours } = componentsOf(one)
      await t.rejects(driver.syncWith(one.self.endpoint, false), {
        code: 'JOIN_REFUSED',
        message: /FOREIGN_GENESIS/,
      })
      // A sync request without a cluster id is accepted, but the response carries an id that the
      // other cluster sees as foreign.
      const merging = { ...driver.node.syncOffer(false), genesis: 0 }
      t.equal(ours.node.syncAnswer(0, merging).refusal, '')
      const told = { ...ours.node.syncAnswer(0, merging), genesis: genesis(one) }
      t.ok(driver.node.isForeign(told.genesis))
      // A datagram from the other cluster is dropped because its label does not match.
      const slot = driver.node.table.findId('node-3')
      t.ok(slot >= 0)
      const label = (labelOf('gyre') ^ genesis(other)) >>> 0
      const packet = gyre.Packet.encode({ label, from: Buffer.from('node-1') }).finish()
      world.processAt(1).send(one.self.endpoint, packet, packet.length)
      await world.sleep(10)
      t.equal(one.stats.droppedLabel, before + 1)
      const lax = await world.join(4, { seeds: [] })
      await t.rejects(driver.syncWith(lax.self.endpoint, false), {
        code: 'JOIN_REFUSED',
        message: /refusing to sync with \S+ \(FOREIGN_GENESIS\)/,
      })
    })
  })

  t.test(
    'a member with unreachable seeds does not found a cluster, and joins once they respond',
    async (t) => {
      await simulate({ nodes: 3 }, async (world) => {
        const seeds = [world.processAt(0).endpoint]
        const early = await world.join(1, { ...foreign, seeds })
        const second = await world.join(2, { ...foreign, seeds: [...seeds, early.self.endpoint] })
        t.same([genesis(early), genesis(second)], [0, 0])
        await world.sleep(5_000)
        const founder = await world.join(0, { ...foreign, seeds: [] })
        await world.until(() => sees([founder, early, second], 3), 60_000)
        t.equal(genesis(early), genesis(founder))
        t.equal(genesis(second), genesis(founder))
      })
    },
  )
})

t.test('The safety checks', async (t) => {
  const cutOff = async (world: SimulatedWorld): Promise<number> => {
    await world.joinAll()
    await world.sleep(5_000)
    const heal = world.partition([[0], [1, 2, 3]])
    await world.sleep(10_000)
    heal()
    await world.sleep(10_000)
    return world.now
  }

  t.test('fail a user’s test with the name of the check when the engine has a bug', async (t) => {
    const unplant = injectBug('no-refute')
    t.teardown(unplant)
    await t.rejects(simulate({ nodes: 4, seed: 3 }, cutOff), {
      code: 'UNSAFE',
      message:
        /^S5 \(.* as soon as it learns that it is suspected or declared faulty, .*\) at \d+ ms, node-\d about node-\d: .*; seed 3$/,
    })
    t.ok(
      await simulate({ nodes: 4, seed: 3, checks: false }, cutOff),
      'the test passes if the checks are disabled',
    )
  })

  t.test('work with custom member ids and in encrypted clusters', async (t) => {
    const unplant = injectBug('verdict-without-suspicion')
    t.teardown(unplant)
    const keys = [Buffer.alloc(32, 1)]
    const named = simulate({ nodes: 3 }, async (world) => {
      const joins = ['x', 'y', 'z'].map((id, i) => world.join(i, { id, keys }))
      await Promise.all(joins)
      await world.sleep(2_000)
      world.kill(2)
      await world.sleep(20_000)
    })
    await t.rejects(named, { code: 'UNSAFE', message: /^S\d+ .* ms, [xyz] about [xyz]: / })
  })

  t.test('are disabled once member ids become ambiguous', async () => {
    await simulate({ nodes: 3 }, async (world) => {
      await world.join(0)
      await world.join(1, { id: 'node-0', seeds: [] })
      await world.sleep(5_000)
    })
    await simulate({ nodes: 3 }, async (world) => {
      const first = await world.join(0)
      const second = await world.join(1)
      await second.leave()
      await world.join(1, { id: 'another' })
      await world.until(() => first.members.length === 2, 10_000)
    })
  })

  t.test('run once more after the test function has finished', async (t) => {
    const world = new SimulatedWorld({ nodes: 2 })
    t.same(world.violations(true), [])
    t.equal(world.indexOf('10.9.9.9:7946' as Endpoint), -1)
    const { checks } = world as unknown as { checks: SafetyCheckRunner }
    checks.report('S16', -1, -1, 'so')
    await t.rejects(
      world.play(async () => {}),
      { message: /^S16 \(.*\) at 0 ms: so; seed 1$/ },
    )
    await simulate({ nodes: 1 }, async (one) => {
      const { driver } = componentsOf(await one.join(0, { seeds: [] }))
      const stranger = '9.9.9.9:1' as Endpoint
      driver.loop.input((now) => driver.node.receive(now, stranger, Uint8Array.of(1), 1))
      t.equal(driver.node.counters.droppedMalformed, 1)
    })
    const lying = simulate({ nodes: 3 }, async (one) => {
      const clusters = await one.joinAll()
      await one.sleep(2_000)
      const { driver } = componentsOf(clusters[0])
      // Corrupt the member table without emitting an event, which only the final check can detect.
      driver.node.table.setWord(1 as MemberIndex, driver.node.table.word(1 as MemberIndex) | 2)
    })
    await t.rejects(lying, { code: 'UNSAFE', message: /^S15/ })
  })
})

t.test('simulated fetch follows redirects like fetch in Node.js', async (t) => {
  await simulate({ nodes: 1 }, async (world) => {
    world.node(0).serve(async (request) => {
      const { pathname: path } = new URL(request.url)
      const [, status, to] = /^\/(\d+)(\/.*)$/.exec(path) ?? []
      if (to === undefined) return new Response(`${request.method} ${await request.text()}`)
      return new Response(null, { status: Number(status), headers: { location: to } })
    })
    const ask = async (path: string, init?: RequestInit): Promise<string> => {
      return (await fetch(`http://node-0${path}`, init)).text()
    }
    const post = { method: 'POST', body: 'x' }
    t.same(
      [await ask('/302/end'), await ask('/303/end', post), await ask('/301/307/end', post)],
      ['GET ', 'GET ', 'GET '],
    )
    t.equal(await ask('/308/307/end', post), 'POST x')
    t.equal((await fetch('http://node-0/302/end', { redirect: 'manual' })).status, 302)
    await t.rejects(ask(`${'/302'.repeat(21)}/end`), { cause: { message: /redirect count/ } })
  })
})

t.test('a connection attempt times out after its paused process resumes', async (t) => {
  await simulate({ nodes: 2, checks: false }, async (world) => {
    const [one, other] = [world.processAt(0), world.processAt(1)]
    world.crash(1)
    const connecting = one.connect(other.endpoint, 1_000)
    world.stall(0, 3_000)
    await t.rejects(connecting, { message: 'connection timed out' })
    t.equal(world.now, 3_000)
  })
})
