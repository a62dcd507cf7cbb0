import type { Cluster, ClusterOptions } from '../../../lib/cluster/index.js'
import { NetworkDiagnosis } from '../../../lib/cluster/diagnostics/network-diagnosis.js'
import type { Endpoint } from '../../../lib/membership/core/index.js'
import { simulate, type SimulatedWorld } from '../../../sim/index.js'
import { ownAddresses } from '../../../lib/runtime/index.js'
import { syncBuiltinESMExports } from 'node:module'
import os from 'node:os'
import t from 'tap'

// These tests check which faults members report when the network is partly broken.

type World = SimulatedWorld

/**
 * Starts a cluster, waits until every member sees all others, and runs `main`. `odd` can alter the
 * simulated processes before they join, and `optionsOf` returns the options of each member by
 * index.
 */
function among(
  nodes: number,
  odd: (world: World) => void,
  main: (world: World, clusters: readonly Cluster[]) => Promise<void>,
  optionsOf: (index: number) => ClusterOptions = () => ({}),
): Promise<void> {
  return simulate({ nodes, profile: 'lan', checks: false }, async (world) => {
    odd(world)
    const indexes = Array.from({ length: nodes }, (_, i) => i)
    const clusters = await Promise.all(indexes.map((i) => world.join(i, optionsOf(i))))
    await world.until(() => clusters.every(({ members }) => members.length === nodes), 20_000)
    await main(world, clusters)
  })
}

/** Drops all datagrams to and from a node while `isClosed` returns true. */
function withoutDatagrams(world: World, index: number, isClosed: () => boolean): void {
  const guest = world.processAt(index)
  const send = guest.send.bind(guest)
  const deliver = guest.deliver.bind(guest)
  Object.assign(guest, {
    send: (...sent: Parameters<typeof send>) => isClosed() || send(...sent),
    deliver: (...came: Parameters<typeof deliver>) => isClosed() || deliver(...came),
  })
}

/** Makes a node's outbound connections fail for each endpoint that `isClosedTo` selects. */
function withoutStreams(world: World, index: number, isClosedTo: (to: Endpoint) => boolean): void {
  const guest = world.processAt(index)
  const connect = guest.connect.bind(guest)
  guest.connect = (to, timeoutMs) => {
    return isClosedTo(to) ? Promise.reject(new Error('no way')) : connect(to, timeoutMs)
  }
}

const codes = ({ faults }: Cluster): string[] =>
  faults.map(({ code, member }) => `${code} ${member}`)
const sentences = ({ faults }: Cluster): string[] => faults.map(({ sentence }) => sentence)

t.test(
  'a member with a closed UDP port is reported, and still receives state and messages',
  async (t) => {
    let isClosed = true
    const told: string[] = []
    await among(
      4,
      (world) => withoutDatagrams(world, 3, () => isClosed),
      async (world, clusters) => {
        for (const one of clusters)
          one.on('fault', ({ code }) => void told.push(`${one.id} ${code}`))
        const news: string[] = []
        for (const topic of ['all', 'one']) {
          clusters[3].handle(topic, ({ body }) => void news.push(String(Buffer.from(body))))
        }
        await world.until(() => clusters.every(({ faults }) => faults.length > 0), 40_000)
        await world.sleep(20_000)
        const { endpoint } = clusters[3].self
        const port = endpoint.split(':')[1]
        for (const one of clusters.slice(0, 3)) {
          t.same(sentences(one), [`node-3 responds over TCP only; open its port ${port} for UDP`])
        }
        t.same(sentences(clusters[3]), [
          `other members can reach this member over TCP only; open its port ${port} for UDP`,
        ])
        t.same(
          told.toSorted(),
          clusters.map(({ id }) => `${id} NO_DATAGRAMS`),
          'each member reports the fault once',
        )
        clusters[0].state.set('colour', Buffer.from('blue'))
        clusters[1].broadcast('all', Buffer.from('hello'))
        await clusters[1].send('node-3', 'one', Buffer.from('you'), { reliable: false })
        await world.until(() => clusters[3].state.get('colour', 'node-0') !== undefined, 5_000)
        await world.until(() => news.length === 2, 5_000)
        isClosed = false
        await world.until(() => clusters.every(({ faults }) => faults.length === 0), 60_000)
        t.equal(told.length, 4)
      },
    )
  },
)

t.test('a broken link is reported together with the relay that requests use', async (t) => {
  let isBroken = true
  await among(
    4,
    (world) => {
      const [one, other] = [world.processAt(0).endpoint, world.processAt(1).endpoint]
      withoutStreams(world, 0, (to) => isBroken && to === other)
      withoutStreams(world, 1, (to) => isBroken && to === one)
    },
    async (world, clusters) => {
      clusters[1].handle('ask', () => Buffer.from('yes'))
      t.same(String(await clusters[0].request('node-1', 'ask', Buffer.of())), 'yes')
      await world.until(() => clusters[0].faults.length > 0, 20_000)
      const port = clusters[1].self.endpoint.split(':')[1]
      const [sentence] = sentences(clusters[0])
      t.match(
        sentence,
        /^node-1 does not accept TCP connections from this member, so requests are relayed through (other members|node-[23]); open/,
      )
      t.match(sentence, `open its port ${port} for TCP`)
      t.same(codes(clusters[2]), [])
      isBroken = false
      await world.until(() => clusters[0].faults.length === 0, 60_000)
      for (const gone of [2, 3]) {
        world.kill(gone)
        const asked = clusters[0].request(`node-${gone}`, 'ask', Buffer.of())
        await t.rejects(asked, { code: 'UNREACHABLE' })
        await world.sleep(40_000)
        t.same(codes(clusters[0]), [], 'a member that has exited is not a network fault')
      }
    },
  )
})

t.test('every member reports a member that is unreachable at its advertised address', async (t) => {
  const lines: string[] = []
  const info = (_fields: object, sentence: string): void => void lines.push(sentence)
  const logger = { info, warn: info, error: info }
  await among(
    3,
    () => {},
    async (world, clusters) => {
      await world.until(() => clusters.every(({ faults }) => faults.length > 0), 60_000)
      for (const one of clusters) t.same(codes(one), ['NOT_REACHED node-2'])
      t.match(sentences(clusters[2]), [
        /^other members cannot reach this member at 10\.99\.0\.1:7946; correct the adv/,
      ])
      t.match(sentences(clusters[0]), [
        /^no member can reach node-2 at 10\.99\.0\.1:7946; correct that member's adv/,
      ])
      t.equal(lines.filter((line) => line.includes('other members cannot reach')).length, 1)
    },
    (index) => (index === 2 ? { advertise: '10.99.0.1:7946', logger } : {}),
  )
})

t.test('a member detects by itself that its TCP port has been closed', async (t) => {
  let isClosed = false
  await among(
    4,
    (world) => {
      const own = world.processAt(3).endpoint
      for (const i of [0, 1, 2]) withoutStreams(world, i, (to) => isClosed && to === own)
      withoutStreams(world, 3, () => isClosed)
    },
    async (world, clusters) => {
      await world.sleep(10_000)
      t.same(clusters.flatMap(codes), [])
      isClosed = true
      await world.until(() => clusters[3].faults.length > 0, 180_000)
      t.match(sentences(clusters[3]), [
        /^other members can reach this member over UDP only; open its port \d+ for TCP$/,
      ])
      await t.rejects(clusters[0].request('node-3', 'ask', Buffer.of()), { code: 'UNREACHABLE' })
      await world.until(() => clusters[0].faults.length > 0, 20_000)
      t.same(codes(clusters[0]), ['NO_STREAMS node-3'])
      world.kill(3)
      await world.until(() => clusters[0].faults.length === 0, 60_000)
    },
  )
})

t.test('a mismatch between IPv4 and IPv6 is reported as the cause of a fault', async (t) => {
  const faults: string[] = []
  const member = (id: string, ip: string): object => ({
    id,
    endpoint: `${ip}:7946`,
    state: 'alive',
  })
  const judge = async (own: string, reached: object): Promise<string[]> => {
    let now = 20_000
    const counters = { probesRelayed: 0, probesFailed: 0 }
    const self = { table: { endpoint: () => `${own}:7946` }, self: 0, counters }
    const others = [member('b', '10.0.0.2'), member('c', '[fd00::3]')].slice(
      0,
      own.includes('.') ? 2 : 1,
    )
    const paths = {
      budget: { take: () => () => {} },
      hasStandby: () => false,
      isDoubtful: () => false,
      examine: async () => ({ datagrams: false, streams: true }),
    }
    const judged = new NetworkDiagnosis({
      id: 'a',
      runtime: { now: () => now, epochSeconds: () => 1 },
      driver: { node: self },
      roster: { live: () => others, since: () => 0 },
      rings: { refusers: [] },
      dialer: paths,
      messenger: { detoured: (id: string) => (id === 'c' ? 5 : 0) },
      reachability: { reached, clocks: new Map(), isSure: true, doubt: () => {} },
      notifier: {
        fault: ({ message }: Error) => void faults.push(message),
        isHeard: true,
        log: () => {},
      },
    } as unknown as ConstructorParameters<typeof NetworkDiagnosis>[0])
    for (let i = 0; i < 2; i++) {
      judged.poll(now)
      await new Promise(setImmediate)
      now += 10_000
    }
    judged.poll(now)
    judged.poll(now)
    return judged.present.map(({ sentence }) => sentence)
  }
  t.same(await judge('[fd00::1]', { datagrams: false, streams: true }), [
    'other members can reach this member over TCP only, because they use IPv4; bind this member to an IPv4 address',
  ])
  t.same(await judge('10.0.0.1', { datagrams: true, streams: true }), [
    'c responds over TCP only; it uses IPv6 and this member uses IPv4, so bind both to the same IP version',
  ])
  t.equal(faults.length, 2)
})

t.test('a member reports that its clock is wrong until the clock is corrected', async (t) => {
  const step = (atMs: number, hours: number) => {
    return { kind: 'step', nodes: [0], atMs, with: { seconds: 3_600 * hours } } as const
  }
  const faults = [step(20_000, 30), step(40_000, -30), step(60_000, -1), step(80_000, 1)]
  const options = { nodes: 3, profile: 'lan', checks: false, durationMs: 100_000, faults } as const
  await simulate(options, async (world) => {
    const clusters = await world.joinAll()
    for (const apart of ['30 hours ahead of', '60 minutes behind']) {
      await world.until(() => clusters[0].faults.length > 0, 35_000)
      t.match(sentences(clusters[0]).join(), `the clock of this member is ${apart} the clocks of `)
      t.match(
        sentences(clusters[0]).join(),
        /node-[12] and node-[12]; correct this member's clock$/,
      )
      await world.until(() => clusters[0].faults.length === 0, 35_000)
    }
    t.same(clusters.slice(1).flatMap(codes), [])
  })
})

t.test(
  'clock skew that causes datagrams to be dropped is not reported as a closed port',
  async (t) => {
    // With encryption, members drop datagrams whose timestamp is off by more than 12 hours. The test
    // imitates that by blocking UDP.
    let isOff = false
    await among(
      3,
      (world) => withoutDatagrams(world, 2, () => isOff),
      async (world, clusters) => {
        const told = new Set<string>()
        for (const one of clusters)
          one.on('fault', ({ code }) => void told.add(`${one.id} ${code}`))
        isOff = true
        world.stepClock(2, 30 * 3_600)
        await world.sleep(150_000)
        t.same(clusters.map(codes), [[], [], ['CLOCK_SKEW node-2']])
        t.same([...told], ['node-2 CLOCK_SKEW'])
      },
    )
  },
)

t.test(
  'older members, which do not send their time, neither cause nor clear CLOCK_SKEW',
  async (t) => {
    await simulate({ nodes: 3, profile: 'lan', checks: false }, async (world) => {
      const clusters = await world.joinAll()
      const [one] = clusters
      const silence = (index: number): void => {
        Object.assign(world.processAt(index), { epochSeconds: () => 0 })
      }
      world.stepClock(0, 3_600)
      await world.until(() => one.faults.length > 0, 20_000)
      silence(1)
      await world.sleep(20_000)
      t.same(codes(one), ['CLOCK_SKEW node-0'], 'a single response does not clear the fault')
      world.stepClock(0, -3_600)
      await world.until(() => one.faults.length === 0, 20_000)
      silence(2)
      world.stepClock(0, 3_600)
      await world.sleep(20_000)
      t.same(codes(one), [])
    })
  },
)

t.test('in a cluster of two, both members report clock skew', async (t) => {
  const step = { kind: 'step', nodes: [0], atMs: 20_000, with: { seconds: -100 } } as const
  await simulate({ nodes: 2, profile: 'lan', checks: false, faults: [step] }, async (world) => {
    const clusters = await world.joinAll()
    await world.until(() => clusters.every(({ faults }) => faults.length > 0), 180_000)
    t.same(clusters.flatMap(sentences), [
      'the clock of this member is 100 seconds behind the clock of node-1; check both clocks',
      'the clock of this member is 100 seconds ahead of the clock of node-0; check both clocks',
    ])
    world.kill(1)
    await world.until(() => clusters[0].faults.length === 0, 20_000)
  })
})

t.test(
  'a lost address is reported only if the machine has another one of the same IP version',
  async (t) => {
    let addresses: readonly string[] = []
    await among(
      2,
      (world) => {
        const guest = world.processAt(1)
        const [ip] = guest.endpoint.split(':')
        addresses = [ip]
        Object.assign(guest, { addresses: () => addresses })
      },
      async (world, clusters) => {
        const [, two] = clusters
        const [old] = addresses
        addresses = ['fd00::1']
        await world.sleep(20_000)
        t.same(codes(two), [], 'a machine without another address reports nothing')
        addresses = ['10.1.1.1']
        await world.until(() => two.faults.length > 0, 20_000)
        t.same(sentences(two), [
          `this machine no longer has its advertised address ${old}; restart this member`,
        ])
        await clusters[0].leave()
        await world.sleep(20_000)
        t.same(
          codes(two),
          ['ADDRESS_LOST node-1'],
          'an isolated member also reports its lost address',
        )
        addresses = [old]
        await world.until(() => two.faults.length === 0, 20_000)
      },
    )
  },
)

t.test('ownAddresses() returns an empty list if the OS cannot list its interfaces', async (t) => {
  t.ok(Array.isArray(ownAddresses()))
  const { networkInterfaces } = os
  const forbid = (): never => {
    throw new Error('EAFNOSUPPORT')
  }
  Object.assign(os, { networkInterfaces: forbid })
  syncBuiltinESMExports()
  t.same(ownAddresses(), [])
  Object.assign(os, { networkInterfaces })
  syncBuiltinESMExports()
})

t.test('NOT_REACHED clears when the advertised address works again', async (t) => {
  const fault = { kind: 'address', nodes: [2], atMs: 5_000, forMs: 30_000 } as const
  await simulate({ nodes: 3, profile: 'lan', checks: false, faults: [fault] }, async (world) => {
    const clusters = await world.joinAll()
    await world.until(() => clusters.every(({ faults }) => faults.length > 0), 35_000)
    t.same(codes(clusters[0]), ['NOT_REACHED node-2'])
    await world.until(() => clusters.every(({ faults }) => faults.length === 0), 60_000)
  })
})

t.test('two members that advertise the same address are reported by id', async (t) => {
  await among(
    3,
    () => {},
    async (world, clusters) => {
      const hasFault = ({ faults }: Cluster): boolean =>
        faults.some(({ code }) => code === 'ADDRESS_SHARED')
      await world.until(() => clusters.some(hasFault), 60_000)
      const one = clusters.find(hasFault) as Cluster
      t.match(
        sentences(one).join(),
        /two members advertise the same address 10\.99\.0\.1:7946 \(node-1 and node-2\); give each/,
      )
    },
    (index) => (index > 0 ? { advertise: '10.99.0.1:7946' } : {}),
  )
})
