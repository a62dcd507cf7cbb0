import t from 'tap'
import { Entity, type RegisteredEntities } from '../../../lib/entities/index.js'
import { clockLeadMs } from '../../../lib/entities/internal.js'
import { type Members, type World, keyOn, withMembers } from '../members.js'

const HOUR_S = 3_600

class Session extends Entity<{ fired: string[]; failures: number }> {
  state = {}
  expireIn(ms: number) {
    this.setAlarm(Date.now() + ms)
  }
  expireAt(time: number) {
    this.setAlarm(time)
  }
  keepAlarm() {
    this.setAlarm(this.alarmAt)
  }
  alarm() {
    if (this.env.failures-- > 0) throw new Error('not yet')
    this.env.fired.push(this.key)
  }
}

interface Scene {
  readonly members: Members
  readonly world: World
  readonly env: Session['env']
  readonly newcomer: RegisteredEntities<Session>
}

/** Sets twelve alarms for `dueMs` later on the other hosts. Node 0 then starts with this lead. */
function withNewcomer(
  hosts: number,
  leadSeconds: number,
  body: (scene: Scene) => Promise<void>,
  prepare: (members: Members, world: World) => void = () => {},
  dueMs = 100_000,
): Promise<void> {
  return withMembers(hosts, async (members, world) => {
    const env = { fired: [], failures: 0 }
    const open = (index: number) => members.openOn(index, 'sessions', Session, { env })
    const others = Array.from({ length: hosts - 1 }, (_, at) => open(at + 1))
    await Promise.all(others.map(({ ring }) => ring.settled()))
    for (let at = 0; at < 12; at++) await others[0].get(`old ${at}`).expireIn(dueMs)
    await world.sleep(11_000)
    world.stepClock(0, leadSeconds)
    prepare(members, world)
    const newcomer = open(0)
    await newcomer.ring.settled()
    await body({ members, world, env, newcomer })
  })
}

/** Keeps the hosts from the index `first` onwards from reporting their time. */
function silenceFrom(first: number) {
  return ({ clusters }: Members): void => {
    for (const cluster of clusters.slice(first))
      cluster.ring('sessions').peers.handle('entities.clock', () => new Promise(() => {}))
  }
}

t.test('a host with a fast clock runs inherited alarms by the clocks of its peers', async (t) => {
  await withNewcomer(3, 2 * HOUR_S, async ({ world, env, newcomer }) => {
    const keys = Array.from({ length: 12 }, (_, at) => `old ${at}`)
    const inherited = keys.filter((key) => newcomer.ring.owns(key))
    t.ok(inherited.length > 1)
    await newcomer.get(inherited[0]).keepAlarm()
    await world.sleep(85_000)
    t.same(env.fired, [])
    await world.sleep(6_000)
    t.equal(env.fired.length, 12)
  })
})

t.test('its own alarms and their retries follow its own clock', async (t) => {
  await withNewcomer(3, 2 * HOUR_S, async ({ world, env, newcomer }) => {
    const key = keyOn(newcomer, 'new')
    env.failures = 1
    await newcomer.get(key).expireIn(3_000)
    await world.sleep(6_000)
    t.same(env.fired, [key])
  })
})

t.test('the alarms are due once the peers have been corrected', async (t) => {
  await withNewcomer(3, 2 * HOUR_S, async ({ world, env }) => {
    for (const node of [1, 2]) world.stepClock(node, 2 * HOUR_S)
    await world.sleep(22_000)
    t.equal(env.fired.length, 12)
  })
})

t.test('a host that loses its peers keeps following their clocks', async (t) => {
  await withNewcomer(3, 2 * HOUR_S, async ({ members, world, env }) => {
    members.clusters[1].ring('sessions').peers.handle('entities.clock', () => new Promise(() => {}))
    await world.sleep(15_000)
    await members.clusters[1].leave()
    await world.sleep(60_000)
    t.same(env.fired, [])
  })
})

t.test('a host trusts its clock without a majority of samples against it', async (t) => {
  const silence = ({ clusters }: Members): void => {
    clusters[1].ring('sessions').peers.handle('entities.clock', () => new Promise(() => {}))
  }
  for (const [hosts, prepare] of [[2], [3, silence]] as const) {
    const check = async ({ world, env }: Scene): Promise<void> => {
      await world.sleep(5_000)
      t.ok(env.fired.length > 0, `${hosts} hosts`)
    }
    await withNewcomer(hosts, 2 * HOUR_S, check, prepare)
  }
  await withNewcomer(3, 50, async ({ world, env }) => {
    await world.sleep(42_000)
    t.ok(env.fired.length > 0, 'a lead of less than a minute')
  })
})

t.test('two hosts that respond suffice, however many others are silent', async (t) => {
  const check = async ({ world, env }: Scene): Promise<void> => {
    await world.sleep(80_000)
    t.same(env.fired, [])
    await world.sleep(11_000)
    t.equal(env.fired.length, 12)
  }
  await withNewcomer(5, 2 * HOUR_S, check, silenceFrom(3))
})

t.test('a few fast hosts with adjacent ids do not outvote the other hosts', async (t) => {
  const reportFastClocks = ({ clusters }: Members): void => {
    const fastTime = () => Buffer.from(String(Date.now() + 2_000 * HOUR_S))
    for (const cluster of clusters.slice(1, 4))
      cluster.ring('sessions').peers.handle('entities.clock', fastTime)
  }
  const check = async ({ world, env, newcomer }: Scene): Promise<void> => {
    t.ok(Array.from({ length: 12 }).some((_, at) => newcomer.ring.owns(`old ${at}`)))
    await world.sleep(60_000)
    t.same(env.fired, [])
  }
  await withNewcomer(10, 2 * HOUR_S, check, reportFastClocks)
})

t.test('a host that blocks its event loop as it starts still compares the clocks', async (t) => {
  for (const blockMs of [3_500, 11_000]) {
    const block = (_: Members, world: World): void => queueMicrotask(() => world.stall(0, blockMs))
    const check = async ({ world, env }: Scene): Promise<void> => {
      await world.sleep(60_000)
      t.same(env.fired, [], `${blockMs} ms`)
      await world.sleep(30_000)
      t.equal(env.fired.length, 12)
    }
    await withNewcomer(3, 2 * HOUR_S, check, block)
  }
})

t.test('inherited alarms wait for at most two rounds of samples', async (t) => {
  const check = async ({ world, env }: Scene): Promise<void> => {
    await world.sleep(7_000)
    t.ok(env.fired.length > 0)
  }
  await withNewcomer(3, 2 * HOUR_S, check, silenceFrom(1))
})

t.test('the correction of a fast clock runs no waiting alarm early', async (t) => {
  const check = async ({ world, env }: Scene): Promise<void> => {
    // A new owner wakes these entities until it may delete their receipts, which also stops their workers.
    await world.sleep(300_000)
    world.stepClock(0, -2 * HOUR_S)
    await world.sleep(85_000)
    t.same(env.fired, [])
    await world.sleep(6_000)
    t.equal(env.fired.length, 12)
  }
  await withNewcomer(3, 2 * HOUR_S, check, undefined, 400_000)
})

/** The ways in which the clock of node 0 gets ahead after its start. */
const JUMPS: Record<string, (world: World) => unknown> = {
  'a jump': (world) => world.stepClock(0, 2 * HOUR_S),
  'a jump while the samples of an earlier jump are in flight': async (world) => {
    for (const node of [0, 1, 2]) world.stepClock(node, -HOUR_S)
    await world.sleep(2_000)
    for (const node of [0, 1, 2]) world.stepClock(node, HOUR_S)
    world.node(0).run(() => clockLeadMs(world.node(0).cluster!, 'sessions'))
    world.stepClock(0, 2 * HOUR_S)
  },
}

for (const [name, jump] of Object.entries(JUMPS)) {
  t.test(`${name} runs no alarm early`, async (t) => {
    await withNewcomer(3, 0, async ({ world, env }) => {
      await world.sleep(5_000)
      await jump(world)
      await world.sleep(78_000)
      t.same(env.fired, [])
      await world.sleep(8_000)
      t.equal(env.fired.length, 12)
    })
  })
}

t.test('a jump is noticed after all clocks have been set back', async (t) => {
  await withNewcomer(3, 0, async ({ world, env }) => {
    await world.sleep(5_000)
    for (const node of [0, 1, 2]) world.stepClock(node, -HOUR_S)
    await world.sleep(2_000)
    world.stepClock(0, HOUR_S)
    await world.sleep(100_000)
    t.same(env.fired, [])
  })
})

t.test('an alarm that is set after a jump follows the clock that has produced it', async (t) => {
  await withNewcomer(3, 0, async ({ world, env, newcomer }) => {
    const [relative, absolute] = ['relative', 'absolute'].map((name) => keyOn(newcomer, name))
    await world.sleep(5_000)
    const time = Date.now() + 20_000
    world.stepClock(0, 2 * HOUR_S)
    await newcomer.get(relative).expireIn(3_000)
    await newcomer.get(absolute).expireAt(time)
    await world.sleep(19_000)
    t.same(env.fired, [relative])
    await world.sleep(2_000)
    t.same(env.fired, [relative, absolute])
  })
})

t.test('a further jump does not run the alarms that a fast host has set itself', async (t) => {
  await withNewcomer(3, 2 * HOUR_S, async ({ world, env, newcomer }) => {
    await newcomer.get(keyOn(newcomer, 'new')).expireIn(60_000)
    world.stepClock(0, HOUR_S)
    await world.sleep(50_000)
    t.same(env.fired, [])
  })
})

t.test('a jump of all clocks, or of one of two, runs the alarms without a delay', async (t) => {
  for (const [hosts, nodes] of [
    [3, [0, 1, 2]],
    [2, [0]],
  ] as const) {
    await withNewcomer(hosts, 0, async ({ world, env, newcomer }) => {
      await world.sleep(12_000)
      for (const node of nodes) world.stepClock(node, HOUR_S)
      await world.sleep(2_000)
      t.ok(
        env.fired.some((key) => newcomer.ring.owns(key)),
        `${hosts} hosts`,
      )
    })
  }
})
