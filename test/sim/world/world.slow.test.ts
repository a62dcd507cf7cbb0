import { gyre } from '#proto/gyre'
import {
  ABSENT,
  ALIVE,
  type Endpoint,
  FAULTY,
  LEFT,
  type Standing,
} from '../../../lib/membership/core/index.js'
import { DROP } from '../../../sim/index.js'
import { World } from '../../../sim/world/world.js'
import { endpointAt } from '../../../sim/world/address-table.js'
import t from 'tap'

const everySees = (world: World, count: number): boolean => {
  const up = world.running()
  return up.length === count && up.every((index) => world.engine(index).liveCount === count)
}

interface Change {
  readonly observer: number
  readonly subject: number
  readonly to: Standing
}

function watched(options: ConstructorParameters<typeof World>[0]) {
  const changes: Change[] = []
  const world = new World({
    ...options,
    observers: [
      { changed: (observer, subject, _from, to) => void changes.push({ observer, subject, to }) },
    ],
  })
  return { world, changes }
}

/** Returns a node's current probe target and the sequence number of its last indirect probe. */
function seen(world: World, index: number): { target: number; relayed: number } {
  const { target, relaySequence } = world.engine(index).inside.probe
  return { target, relayed: relaySequence }
}

t.test('a run depends on the seed, but not on the scheduler or the table layout', async (t) => {
  const hash = (options: object): string => {
    const world = new World({ nodes: 20, seed: 5, network: { loss: 0.05 }, ...options })
    world.run(2_000)
    world.crash(3)
    world.at(5_000, () => world.boot(3, 0))
    world.at(4_000, () => world.setMeta(7, Uint8Array.of(1)))
    world.leave(8)
    world.run(20_000)
    return `${world.trace.hash} ${world.story.hash}`
  }
  t.equal(hash({}), hash({}))
  t.equal(hash({ scheduler: 'heap' }), hash({}))
  t.equal(hash({ layout: 'dense' }), hash({}))
  t.not(hash({ seed: 6 }), hash({}))
})

t.test(
  'a crash is detected in clusters of any size, and no other member is suspected',
  async (t) => {
    for (const nodes of [3, 4, 5, 8, 16, 64]) {
      const { world, changes } = watched({ nodes, seed: nodes })
      world.run(2_000)
      world.crash(0)
      world.crash(0)
      t.notOk(world.up(0))
      t.ok(
        world.runUntil(() => world.running().every((i) => world.standing(i, 0) === FAULTY), 30_000),
      )
      t.notOk(world.runUntil(() => false, 100))
      t.ok(changes.every(({ subject, to }) => subject === 0 || to === ALIVE))
      t.ok(world.viewsEqual())
    }
  },
)

t.test('with 10 % packet loss, no healthy member is declared faulty in ten minutes', async (t) => {
  const { world, changes } = watched({ nodes: 32, network: { loss: 0.1 } })
  world.run(600_000)
  t.same(
    changes.filter(({ to }) => to === FAULTY),
    [],
  )
})

t.test(
  'a joining member and the cluster learn of each other, even if its seed is down',
  async (t) => {
    const world = new World({ nodes: 20, start: 'empty' })
    t.notOk(world.up(0))
    world.boot(0)
    for (let i = 1; i < 20; i++) world.at(100 * i, () => world.boot(i, i === 5 ? 19 : 0))
    world.run(50)
    t.equal(world.standing(0, 7), ABSENT)
    t.ok(
      world.runUntil(() => everySees(world, 20), 20_000),
      `at ${world.now} ms`,
    )
    t.ok(world.viewsEqual())
    const fresh = new World({ nodes: 2, start: 'empty' })
    fresh.boot(0, undefined, 'kept')
    fresh.boot(1, undefined, 'stale')
    t.ok(fresh.engine(0).started, 'a member starts even if it has no persisted state')
    const alone = new World({ nodes: 2, start: 'empty' })
    alone.boot(0, 1)
    alone.run(10_000)
    t.ok(alone.engine(0).started, 'a member starts alone if no seed accepts it')
  },
)

t.test(
  'a restarted process rejoins whether its persisted state is current, stale or lost',
  async (t) => {
    for (const memory of ['kept', 'stale', 'lost'] as const) {
      const world = new World({ nodes: 8, seed: 3 })
      world.run(2_000)
      world.setMeta(4, Uint8Array.of(1))
      world.run(2_000)
      world.crash(4)
      world.run(20_000)
      t.equal(world.standing(0, 4), FAULTY)
      world.boot(4, memory === 'kept' ? undefined : 0, memory)
      t.ok(
        world.runUntil(() => everySees(world, 8), 30_000),
        memory,
      )
    }
  },
)

t.test(
  'a process that restarts before its crash is detected is never declared faulty',
  async (t) => {
    const { world, changes } = watched({ nodes: 8, seed: 3 })
    world.run(2_500)
    world.crash(4)
    world.run(1_000)
    world.boot(4, 0)
    world.run(30_000)
    t.ok(everySees(world, 8))
    t.ok(changes.every(({ to }) => to !== FAULTY))
  },
)

t.test('a member that takes over an address is not mistaken for its previous user', async (t) => {
  const world = new World({ nodes: 5 })
  world.run(3_000)
  world.crash(1)
  world.crash(2)
  world.takeOver(1, 2, 0)
  t.equal(world.indexOf(world.endpointOf(2)), 1)
  t.equal(world.indexOf('10.9.9.9:7946' as Endpoint), -1)
  world.run(60_000)
  for (const i of world.running()) t.equal(world.standing(i, 2), FAULTY)
  t.ok(world.running().every((i) => world.engine(i).liveCount === 4))
})

t.test(
  'a short stall is tolerated, and a member that is declared faulty after a long stall recovers',
  async (t) => {
    const { world, changes } = watched({ nodes: 8 })
    world.run(2_000)
    world.stall(1, 1_500)
    world.run(20_000)
    t.ok(changes.every(({ to }) => to !== FAULTY))
    world.stall(1, 30_000)
    world.run(29_000)
    t.equal(world.standing(0, 1), FAULTY)
    t.equal(world.overflowed(1), 0, 'the datagrams of eight members fit in the receive buffer')
    t.ok(world.runUntil(() => everySees(world, 8), 30_000))
  },
)

t.test('a crashed host is detected sooner than a paused process', async (t) => {
  const secondsTo = (end: (world: World) => void): number => {
    const world = new World({ nodes: 32, seed: 5 })
    let known = 0
    world.observe({
      changed: (_by, of, _from, to) => void (known += of === 3 && to === FAULTY ? 1 : 0),
    })
    world.run(2_000)
    const at = world.now
    end(world)
    world.runUntil(() => known === 31, 20_000)
    return (world.now - at) / 1_000
  }
  const gone = secondsTo((world) => world.crash(3))
  const still = secondsTo((world) => world.stall(3, 30_000))
  t.ok(
    still - gone >= 0.7,
    `${gone} s for a crash (4.5 periods), ${still} s for a pause (6 periods)`,
  )
})

t.test('an accuser can crash while its TCP ping is in flight', async (t) => {
  const world = new World({ nodes: 5, seed: 1 })
  world.run(2_000)
  world.crash(0)
  const before = [1, 2, 3, 4].map((index) => seen(world, index).relayed)
  const asking = () =>
    [1, 2, 3, 4].find((index) => seen(world, index).relayed !== before[index - 1])
  world.runUntil(() => asking() !== undefined, 20_000)
  const accuser = asking() ?? 0
  t.equal(seen(world, accuser).target, 0, 'the TCP ping is in flight')
  let unheard = 0
  world.observe({ unheard: (source) => void (unheard += source === accuser ? 1 : 0) })
  world.crash(accuser)
  world.run(5_000)
  t.equal(unheard, 0, 'the crashed accuser gathers no evidence')
  const left = [1, 2, 3, 4].filter((index) => index !== accuser)
  t.same(
    left.map((index) => world.engine(index).liveCount),
    [3, 3, 3],
  )
})

t.test('slow machines, late timers and skewed clocks cause no suspicion', async (t) => {
  const { world, changes } = watched({ nodes: 6 })
  world.slow(1, 5)
  world.jitter(2, 30)
  world.drift(3, 100_000)
  world.stepClock(4, 3_600)
  world.stepClock(5, -30)
  world.run(60_000)
  t.ok(changes.every(({ to }) => to === ALIVE))
  t.equal(world.clockOf(3), 66_000)
  world.crash(4)
  world.stepClock(4, 1)
  world.boot(4, 0)
  world.slow(1, 0)
  t.ok(world.runUntil(() => everySees(world, 6), 20_000))
})

t.test('frequent inputs do not postpone a late timer', async (t) => {
  const { world } = watched({ nodes: 2 })
  world.jitter(0, 50)
  const engine = world.engine(0)
  const before = engine.counters.probes
  for (let ms = 0; ms < 5_000; ms++) {
    world.run(1)
    world.input(world.process(0), 0, () => world['deadlines'][0])
  }
  t.ok(engine.counters.probes - before >= 4, 'the node keeps probing')
})

t.test(
  'a leave is never reported as a failure, even if the process exits soon afterwards',
  async (t) => {
    const world = new World({ nodes: 16, seed: 2 })
    world.run(2_000)
    world.leave(3)
    world.run(1_000)
    world.crash(3)
    world.run(20_000)
    for (const i of world.running()) t.equal(world.standing(i, 3), LEFT)
  },
)

t.test('a member stops because of a duplicate id only if the other process responds', async (t) => {
  for (const answers of [false, true]) {
    const { world, changes } = watched({ nodes: 4 })
    const engine = world.engine(1)
    const { record } = engine
    world.run(5_000)
    let asked = 0
    world.observe({
      sent({ source, target, bytes, length }) {
        const { label, ping } = gyre.Packet.decode(bytes.subarray(0, length))
        if (source !== 1 || target !== 2 || `${Buffer.from(ping?.target ?? [])}` !== 'node-1')
          return
        asked++
        const ack = { label, from: Buffer.from('node-1'), ack: { sequence: ping!.sequence } }
        const answer = gyre.Packet.encode(ack).finish()
        if (answers)
          world.after(1, () => engine.receive(world.now, endpointAt(2), answer, answer.length))
      },
    })
    const { endpoint } = world.engine(2).record
    engine.learn(world.now, [{ ...record, word: record.word + 4, endpoint }])
    world.run(10_000)
    t.same([asked, engine.started], answers ? [1, false] : [4, true])
    const ends = changes.filter(({ observer, to }) => observer === 1 && to === ABSENT)
    t.same(ends, answers ? [{ observer: 1, subject: 1, to: ABSENT }] : [])
  }
})

t.test('an endless loop of events with zero delay throws instead of hanging', async (t) => {
  const world = new World({ nodes: 2 })
  const again = (): void => void world.after(0, again)
  again()
  t.throws(() => world.run(1), { message: /virtual time is not advancing/ })
})

t.test('a process that is killed while paused is not resumed', async (t) => {
  const world = new World({ nodes: 3 })
  world.run(1_000)
  world.stall(1, 2_000)
  world.run(500)
  world.kill(1)
  world.run(5_000)
  t.notOk(world.up(1))
})

t.test('both schedulers produce the same run of a large simulation', async (t) => {
  const [one, other] = (['wheel', 'heap'] as const).map((scheduler) => {
    const world = new World({ nodes: 2_000, scheduler })
    world.at(700, () => world.crash(7))
    world.run(3_000)
    return [world.trace.hash, world.events]
  })
  t.same(one, other)
})

t.test('in a large simulation, the watchers of a killed node are notified', async (t) => {
  const world = new World({ nodes: 300 })
  world.run(2_000)
  const resets = (): number => {
    return world.running().reduce((sum, i) => sum + world.engine(i).counters.resets, 0)
  }
  world.kill(5)
  world.run(100)
  t.equal(resets(), world.protocol.watches)
  const heal = world.network.add({ judge: () => DROP })
  world.refuse(7)
  heal()
  world.run(100)
  t.equal(resets(), world.protocol.watches, 'no watcher is notified while the network is down')
  world.refuse(9)
  const [watcher] = world.running()
  for (const index of world.running().slice(0, 290)) if (index !== watcher) world.crash(index)
  t.doesNotThrow(() => world.run(100), 'watchers that crash before the notification are skipped')
})

t.test('a connection attempt to an unused address has no effect', async (t) => {
  const world = new World({ nodes: 2 })
  const opener = { openMs: 1, waitMs: 1, begin: t.fail, receive: t.fail, failed: t.fail }
  world.streamsOf(0).dial('10.9.9.9:7946' as Endpoint, opener as never)
  world.run(1_000)
  t.equal(world.indexOf('10.9.9.9:7946' as Endpoint), -1)
})

t.test('a connection to a crashed host is reset after the host restarts', async (t) => {
  const world = new World({ nodes: 3, protocol: { watches: 2 } })
  world.run(1_000)
  const open = (): number => world.streamsOf(0).conversations.watches.open
  t.equal(open(), 2)
  world.crash(2)
  world.run(500)
  t.equal(open(), 2, 'a crashed host closes no connection')
  world.boot(2, 0)
  world.run(35_000)
  t.equal(open(), 2, 'the broken connection is detected and reopened')
  t.ok(world.engine(0).counters.resets > 0)
})
