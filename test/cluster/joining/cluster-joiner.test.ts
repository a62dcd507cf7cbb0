import { type Endpoint, parseEndpoint } from '../../../lib/base/endpoint.js'
import { GyreError } from '../../../lib/base/error.js'
import type { SwimNetworkAdapter } from '../../../lib/cluster/driver/swim-network-adapter.js'
import { ClusterJoiner } from '../../../lib/cluster/joining/cluster-joiner.js'
import type { MemberRoster } from '../../../lib/cluster/members/member-roster.js'
import type { Discovery } from '../../../lib/membership/discovery/index.js'
import { type Runtime, systemRuntime } from '../../../lib/runtime/index.js'
import type { Cluster } from '../../../lib/cluster/index.js'
import { simulate } from '../../../sim/index.js'
import t from 'tap'

const seeds = ['10.0.0.1:1', '10.0.0.2:1', '10.0.0.3:1'].map(parseEndpoint)

/** Creates a joiner with a fake driver, and with timers that the test fires manually. */
function joinerWith(answers: (endpoint: Endpoint) => Promise<boolean>, list = seeds, given = list) {
  const timers: { ms: number; callback: () => void }[] = []
  const tried: Endpoint[] = []
  const reported: string[] = []
  const state = { alone: true, known: [] as Endpoint[], arePortsClosed: false }
  const runtime: Runtime = {
    ...systemRuntime,
    random: () => 0,
    after: (ms, callback) => {
      const timer = { ms, callback }
      timers.push(timer)
      return () => void timers.splice(timers.indexOf(timer), 1)
    },
  }
  const discovery: Discovery = { find: async () => ({ endpoints: list, failures: [] }) }
  const joiner = new ClusterJoiner({
    hasSources: true,
    runtime,
    discovery,
    given: { find: async () => ({ endpoints: given, failures: [] }) },
    driver: {
      transport: { endpoint: seeds[0] } as SwimNetworkAdapter['transport'],
      node: {
        get liveCount() {
          return state.alone ? 1 : 2
        },
        started: true,
        self: 0,
        table: { endpoint: () => seeds[0], id: () => 'self' },
      },
      syncWith(endpoint: Endpoint) {
        tried.push(endpoint)
        const failure = state.arePortsClosed ? 'closed' : 'failed'
        return answers(endpoint).then((isAccepted) => (isAccepted ? 'accepted' : failure))
      },
    } as unknown as SwimNetworkAdapter,
    roster: {
      live: () => state.known.map((endpoint) => ({ endpoint })),
    } as unknown as MemberRoster,
    mergeDetector: { stop: () => {} },
    remembered: { expectedAt: () => undefined },
    notifier: { fault: (error) => void reported.push((error as GyreError).code) },
  })
  const turn = async (): Promise<number> => {
    const timer = timers.shift()
    timer?.callback()
    for (let i = 0; i < 20; i++) await Promise.resolve()
    return timer?.ms ?? -1
  }
  return { joiner, discovery, timers, tried, reported, state, turn }
}

t.test('seeds that refuse connections are retried quickly, but only for a while', async (t) => {
  const { joiner, state, timers } = joinerWith(async () => false, seeds.slice(0, 2))
  state.arePortsClosed = true
  await joiner.attempt()
  joiner.keepTrying()
  const delays: number[] = []
  while (delays.length < 130) {
    const [{ ms, callback }] = timers.splice(0)
    delays.push(ms)
    await (callback() as unknown as Promise<void>)
  }
  t.same([delays[0], delays[119], delays[129]], [125, 125, 2_500])
  joiner.stop()
})

t.test('only a rejection by a configured seed fails the join', async (t) => {
  const refuse = async (endpoint: Endpoint): Promise<boolean> => {
    throw new GyreError('JOIN_REFUSED', `${endpoint} is of another cluster`)
  }
  t.equal(
    await joinerWith(refuse, seeds, []).joiner.attempt(),
    false,
    'a rejection by an address from the snapshot does not fail the join',
  )
  await t.rejects(joinerWith(refuse, seeds, [seeds[2]]).joiner.attempt(), {
    message: `${seeds[2]} is of another cluster`,
  })
})

t.test('a rejection by a seed that may be stale is reported and retried', async (t) => {
  let isStale = true
  const { joiner, timers, reported, turn } = joinerWith(async () => {
    if (isStale) throw new GyreError('JOIN_REFUSED', 'another cluster')
    return false
  })
  await t.rejects(joiner.joinFirst(0), { code: 'JOIN_REFUSED' })
  const joined = joiner.joinFirst(30_000)
  while (timers.length === 0) await Promise.resolve()
  isStale = false
  await turn()
  t.equal(await joined, false)
  t.same(reported, ['JOIN_REFUSED'])
})

t.test('every seed except the member itself is tried, and one success is enough', async (t) => {
  const { joiner, tried } = joinerWith(async (endpoint) => {
    if (endpoint === seeds[1]) throw new GyreError('JOIN_REFUSED', 'no')
    return true
  })
  t.equal(await joiner.attempt(), true)
  t.same(tried, seeds.slice(1))
})

t.test('a rejection fails the attempt only if no seed accepts the member', async (t) => {
  const refusing = joinerWith(async (endpoint) => {
    if (endpoint === seeds[1]) throw new GyreError('JOIN_REFUSED', 'no')
    return false
  })
  await t.rejects(refusing.joiner.attempt(), { code: 'JOIN_REFUSED' })
  t.equal(await joinerWith(async () => false).joiner.attempt(), false)
})

t.test('seeds are tried in batches of ten', async (t) => {
  const list = Array.from({ length: 25 }, (_, i) => parseEndpoint(`10.0.1.${i}:1`))
  const { joiner, tried } = joinerWith(async (endpoint) => endpoint === list[12], list)
  t.equal(await joiner.attempt(), true)
  t.equal(tried.length, 20)
})

t.test('a seed that hangs delays neither its own batch nor later batches', async (t) => {
  const hangs = new Promise<boolean>(() => {})
  const beside = joinerWith((endpoint) => (endpoint === seeds[1] ? hangs : Promise.resolve(true)))
  t.equal(await beside.joiner.attempt(), true)
  const list = Array.from({ length: 25 }, (_, i) => parseEndpoint(`10.0.1.${i}:1`))
  const after = joinerWith((endpoint) => {
    return endpoint === list[12] ? Promise.resolve(true) : hangs
  }, list)
  const joined = after.joiner.attempt()
  while (after.timers.length === 0) await Promise.resolve()
  t.equal(after.tried.length, 10)
  t.equal(await after.turn(), 500)
  t.equal(await joined, true)
  t.equal(after.tried.length, 20)
  t.same(after.timers, [])
})

t.test('the joiner retries with backoff for as long as the member is alone', async (t) => {
  const { joiner, timers, state, turn, reported } = joinerWith(async () => {
    throw new GyreError('JOIN_REFUSED', 'no')
  })
  joiner.keepTrying()
  joiner.keepTrying()
  t.equal(timers.length, 1, 'only one retry is scheduled at a time')
  const waits: number[] = []
  for (let i = 0; i < 8; i++) waits.push(await turn())
  t.same(waits, [100, 200, 400, 800, 1_600, 2_500, 2_500, 2_500])
  t.equal(reported.length, 8)
  state.alone = false
  await turn()
  t.equal(timers.length, 0)
  joiner.keepTrying()
  t.equal(timers[0].ms, 100, 'the backoff restarts')
})

t.test('the joiner makes no attempts after stop()', async (t) => {
  const { joiner, timers, tried } = joinerWith(async () => false)
  joiner.keepTrying()
  joiner.stop()
  t.equal(timers.length, 0)
  joiner.keepTrying()
  t.equal(timers.length, 0)
  t.same(tried, [])
})

t.test(
  'the joiner watches for seeds that are not members, and tries one per interval',
  async (t) => {
    const { joiner, timers, tried, state, turn } = joinerWith(async () => {
      throw new GyreError('JOIN_REFUSED', 'no')
    })
    joiner.watch(500)
    await turn()
    t.same(tried, [], 'an isolated member leaves the seeds to the retry loop')
    state.alone = false
    state.known = [seeds[1]]
    t.equal(await turn(), 500)
    t.same(tried, [seeds[2]])
    state.known = [seeds[1], seeds[2]]
    await turn()
    t.equal(tried.length, 1, 'no seed is tried while all seeds are members')
    t.equal(timers.length, 1, 'the next check is scheduled')
    state.known = []
    const last = timers[0].callback
    joiner.stop()
    t.equal(timers.length, 0)
    last()
    for (let i = 0; i < 10; i++) await Promise.resolve()
    t.equal(tried.length, 1)
    t.equal(timers.length, 0)
  },
)

t.test('joinVia() tries the given seed once and reports why it failed', async (t) => {
  const { joiner, tried } = joinerWith(async () => false)
  const lost = {
    find: async () => ({ endpoints: [], failures: [new GyreError('CLOSED', 'gone')] }),
  }
  await t.rejects(joiner.joinVia(lost), {
    code: 'SEED_UNREACHED',
    message: /could not be resolved: gone/,
  })
  await t.rejects(joiner.joinVia(seeds[1]), {
    message: '10.0.0.2:1 did not respond; check the address and that the member is running',
  })
  t.same(tried, [seeds[1]])
})

t.test('a discovery source that throws on unsubscribe does not block shutdown', async (t) => {
  const { joiner, discovery, reported } = joinerWith(async () => false)
  const fail = (code: 'CLOSED' | 'BUSY') => () => {
    throw new GyreError(code, 'no')
  }
  discovery.watch = () => fail('CLOSED')
  discovery.announce = () => fail('BUSY')
  joiner.watch(1_000)
  await joiner.attempt()
  joiner.stop()
  joiner.stop()
  t.same(reported, ['CLOSED', 'BUSY'])
})

t.test('a change of the seed list triggers an immediate attempt', async (t) => {
  const { joiner, discovery, tried, state, reported, timers } = joinerWith(async () => false)
  let ends = 0
  let changed = (): void => {}
  discovery.watch = (callback) => {
    changed = callback
    return () => void ends++
  }
  const turns = async (): Promise<void> => {
    for (let i = 0; i < 20; i++) await Promise.resolve()
  }
  joiner.watch(1_000)
  changed()
  await turns()
  t.same(tried, seeds.slice(1), 'an isolated member tries all seeds')
  state.alone = false
  changed()
  await turns()
  t.equal(tried.length, 3, 'a joined member tries one seed that is not a member')
  state.alone = true
  discovery.find = () => Promise.reject(new GyreError('SEEDS_UNREADABLE', 'gone'))
  changed()
  await turns()
  t.same(reported, ['SEEDS_UNREADABLE'])
  const [heal] = timers.splice(0)
  joiner.stop()
  t.equal(ends, 1)
  heal.callback()
  await turns()
  t.equal(timers.length, 0)
  joiner.watch(1_000)
  t.equal(timers.length, 0)
})

t.test('each member reports once that two clusters have merged through a wrong seed', async (t) => {
  await simulate({ nodes: 6, profile: 'lan' }, async (world) => {
    const faults: string[] = []
    const join = async (index: number, ...seeds: readonly number[]): Promise<Cluster> => {
      const endpoints = seeds.map((one) => world.processAt(one).endpoint)
      const cluster = await world.join(index, { seeds: endpoints })
      cluster.on('fault', ({ code, message }) => void faults.push(`${index} ${code} ${message}`))
      return cluster
    }
    const clusters = await Promise.all([join(0, 1), join(1, 0), join(2, 3), join(3, 2)])
    await world.sleep(35_000)
    t.ok(clusters.every(({ members }) => members.length === 2))
    t.same(faults, [], 'members that start together merge without a fault')
    clusters.push(await join(4, 0, 2))
    await world.until(() => faults.length === 5, 10_000)
    const met =
      /^. CLUSTERS_MERGED .* through seed 10.0.0.[02]:7946 and gained [23] members \(the seed is configured on "node-4"; /
    for (const fault of faults) t.match(fault, met)
    await clusters[0].broadcast('gyre:merged', Buffer.from('10.0.0.2:7946 2'))
    await world.sleep(5_000)
    t.equal(faults.length, 5, 'the merge is reported once, even if several members detect it')
    await world.sleep(35_000)
    clusters.push(await join(5, 0, 2))
    await world.sleep(10_000)
    t.ok(clusters.every(({ members }) => members.length === 6))
    t.equal(faults.length, 5, 'the merged cluster reports nothing further')
  })
})
