import { VirtualSocket } from '../../../sim/world/virtual-socket.js'
import { type Latency, latencyUs } from '../../../sim/network/latency.js'
import { Network } from '../../../sim/network/network.js'
import { DROP, Packet, PASS, REJECT, type Rule } from '../../../sim/network/packet.js'
import * as Partitions from '../../../sim/network/partitions.js'
import * as Rules from '../../../sim/network/rules.js'
import { World } from '../../../sim/world/world.js'
import type { Endpoint } from '../../../lib/membership/core/index.js'
import t from 'tap'

function judged(rule: Rule, packets: number, of: Partial<Packet> = {}): Packet[] {
  return Array.from({ length: packets }, (_, i) => {
    const packet = new Packet(7)
    Object.assign(packet, { source: 1, target: 2, length: 40, count: i, time: i * 1_000, ...of })
    packet.bytes = new Uint8Array(64)
    const verdict = rule.judge(packet)
    return Object.assign(packet, { verdict })
  })
}

const dropped = (packets: Packet[]): number => {
  return packets.filter((packet) => (packet as unknown as { verdict: number }).verdict === DROP)
    .length
}

t.test('latency samples follow the configured distribution', async (t) => {
  const uniform = (i: number): number => (i + 0.5) / 10_000
  const mean = (latency: Latency): number => {
    let sum = 0
    for (let i = 0; i < 10_000; i++)
      sum += latencyUs(latency, uniform(i), uniform((i * 7) % 10_000))
    return sum / 1e7
  }
  t.equal(mean({ kind: 'constant', ms: 3 }), 3)
  t.ok(Math.abs(mean({ kind: 'uniform', minMs: 2, maxMs: 6 }) - 4) < 0.01)
  t.ok(Math.abs(mean({ kind: 'exponential', minMs: 1, meanMs: 5 }) - 6) < 0.05)
  const lognormal = { kind: 'lognormal', medianMs: 4, sigma: 0.5 } as const
  const values = Array.from({ length: 9_999 }, (_, i) => latencyUs(lognormal, uniform(i), 0.1))
  t.ok(values.every((value) => value > 0))
})

t.test(
  'rules drop, delay, duplicate, reorder and modify only the packets that they match',
  async (t) => {
    t.ok(Math.abs(dropped(judged(Rules.lose(0.3), 2_000)) - 600) < 100)
    t.equal(dropped(judged(Rules.lose(1, { from: [3] }), 10)), 0)
    t.equal(dropped(judged(Rules.lose(1, { from: [1], to: [2] }), 10)), 10)
    t.equal(dropped(judged(Rules.cut({ to: [2] }), 10)), 10)
    const bursts = judged(Rules.loseInBursts({ perSecond: 1, burstMs: 500, rate: 1 }), 5_000)
    const runs = bursts.filter((packet, i) => {
      return dropped([packet]) === 1 && (i === 0 || dropped([bursts[i - 1]]) === 0)
    })
    t.ok(
      dropped(bursts) > 300 && runs.length < 30,
      `${dropped(bursts)} lost in ${runs.length} bursts`,
    )
    t.equal(
      dropped(judged(Rules.loseInBursts({ perSecond: 1, burstMs: 1, rate: 1 }, { to: [9] }), 9)),
      0,
    )
    const slow = judged(Rules.slowDown({ kind: 'constant', ms: 3 }), 2)
    t.ok(slow.every(({ delayUs }) => delayUs === 3_000))
    t.equal(judged(Rules.slowDown({ kind: 'constant', ms: 3 }, { to: [9] }), 1)[0].delayUs, 0)
    t.ok(judged(Rules.duplicate(1, 10), 5).every(({ copies }) => copies.length === 1))
    t.ok(
      judged(Rules.duplicate(1, 10), 5, { stream: true }).every(
        ({ copies }) => copies.length === 0,
      ),
    )
    t.ok(judged(Rules.reorder(1, 10), 5).every(({ held }) => held))
    t.equal(dropped(judged(Rules.corrupt(1, true), 5)), 5)
    const flipped = judged(Rules.corrupt(1, false), 5)
    t.ok(flipped.every(({ bytes }) => bytes.filter((byte) => byte !== 0).length === 1))
    t.ok(judged(Rules.truncate(1), 5).every(({ length }) => length < 40))
    t.ok(judged(Rules.replayOld(1, 9_000), 5).some(({ copies }) => copies[0] > 1_000_000))
    const lost = judged(Rules.single(3, 'lost'), 5)
    t.same(
      lost.map((packet) => dropped([packet])),
      [0, 0, 1, 0, 0],
    )
    t.equal(judged(Rules.single(1, 'doubled'), 1)[0].copies.length, 1)
    t.equal(judged(Rules.single(1, 'late'), 1)[0].delayUs, 2_000_000)
    t.equal(judged(Rules.hold([2], 5_000), 1)[0].delayUs, 5_000)
    t.equal(judged(Rules.hold([7], 5_000), 1)[0].delayUs, 0)
  },
)

t.test('a bandwidth limit enforces its rate, its queue size and its MTU', async (t) => {
  const rule = Rules.limit({ bytesPerSecond: 1_000, queueBytes: 100, mtuBytes: 50 })
  const burst = judged(rule, 4, { time: 0 })
  t.equal(burst[0].delayUs, 40_000)
  t.equal(burst[1].delayUs, 80_000)
  t.equal(dropped(burst), 2)
  t.equal(dropped(judged(rule, 1, { time: 1e6, length: 60 })), 1)
  t.equal(dropped(judged(Rules.limit({ bytesPerSecond: 1, queueBytes: 9 }, { to: [9] }), 3)), 0)
})

t.test('partition rules allow exactly the expected links', async (t) => {
  const reach = (rule: Rule, source: number, target: number, time = 0): boolean => {
    const packet = Object.assign(new Packet(1), { source, target, time })
    return rule.judge(packet) === PASS
  }
  const sides = Partitions.partition([[0, 1], [2]])
  t.same([reach(sides, 0, 1), reach(sides, 1, 2), reach(sides, 2, 5)], [true, false, true])
  const bridge = Partitions.bridge([0, 1, 2, 3, 4], 2)
  t.same([reach(bridge, 0, 4), reach(bridge, 0, 2), reach(bridge, 2, 4)], [false, true, true])
  const ring = Partitions.ringOfMajorities([0, 1, 2, 3, 4, 5])
  for (let i = 0; i < 6; i++) {
    const seen = [0, 1, 2, 3, 4, 5].filter((j) => reach(ring, i, j))
    t.ok(seen.length > 3 && seen.length < 6, `${i} sees ${seen}`)
  }
  t.ok(reach(ring, 9, 0))
  const both = Partitions.isolate(1, 'both')
  t.same([reach(both, 1, 0), reach(both, 0, 1), reach(both, 0, 2)], [false, false, true])
  const inward = Partitions.isolate(1, 'in')
  t.same([reach(inward, 1, 0), reach(inward, 0, 1)], [true, false])
  const outward = Partitions.isolate(1, 'out')
  t.same([reach(outward, 1, 0), reach(outward, 0, 1)], [false, true])
  const full = Partitions.nat([1], 'full-cone', 10)
  t.notOk(reach(full, 0, 1), 'the NAT blocks traffic before anything has been sent')
  reach(full, 1, 5)
  t.ok(reach(full, 0, 1), 'a full-cone mapping admits any sender')
  t.notOk(reach(full, 0, 1, 11_000), 'the mapping has expired')
  const strict = Partitions.nat([1], 'port-restricted', 10)
  reach(strict, 1, 5)
  t.same([reach(strict, 5, 1), reach(strict, 0, 1)], [true, false])
})

t.test('firewall rules', async (t) => {
  const [one, both] = (['one', 'both'] as const).map((ways) => ({ from: [1], to: [2], ways }))
  /** Returns how the network treats a datagram, a TCP segment and a SYN, in both directions. */
  const fates = (rule: Rule): number[] => {
    const kinds = [{ stream: false }, { stream: true }, { stream: true, opens: true }]
    const links = [
      { source: 1, target: 2 },
      { source: 2, target: 1 },
    ]
    return links.flatMap((link) => {
      return kinds.map((kind) => rule.judge(Object.assign(new Packet(7), link, kind)))
    })
  }
  const opens = (rule: Rule): boolean[] => {
    const network = new Network(4, 3)
    network.add(rule)
    return [network.opens(1, 2), network.opens(2, 1), network.opens(1, 3)]
  }

  t.test('drop UDP, drop TCP, or reject both, in one or both directions', async (t) => {
    t.same(fates(Rules.blockUdp(one)), [DROP, PASS, PASS, PASS, PASS, PASS])
    t.same(fates(Rules.blockUdp(both)), [DROP, PASS, PASS, DROP, PASS, PASS])
    t.same(fates(Rules.blockTcp(one, 'lost')), [PASS, DROP, DROP, PASS, PASS, PASS])
    t.same(fates(Rules.blockTcp(one, 'stay')), [PASS, PASS, DROP, PASS, PASS, PASS])
    t.same(fates(Rules.reject(one)), [REJECT, REJECT, REJECT, PASS, PASS, PASS])
  })

  t.test('report which connections can be opened', async (t) => {
    t.same(opens(Rules.blockUdp(both)), [true, true, true])
    t.same(
      opens(Rules.blockTcp(one, 'lost')),
      [false, false, true],
      'no connection opens if the responses are lost',
    )
    t.same(opens(Rules.blockTcp(one, 'stay')), [false, true, true])
    t.same(opens(Rules.reject(one)), [false, false, true])
    t.same(opens(Rules.cut(one)), [false, false, true])
    t.same(opens(Rules.lose(0.5)), [true, true, true])
    const network = new Network(4, 3)
    network.add(Rules.blockUdp(one))
    t.same(
      [network.parts(1, 2), network.connects(1, 2), network.connects(2, 1)],
      [false, false, true],
    )
  })
})

/** Opens a connection from node 0 to node 1, and appends the events of both sockets to `heard`. */
function streamTo(world: World, heard: string[]): VirtualSocket[] {
  const ends: VirtualSocket[] = []
  const far = world.streamsOf(1)
  const user = (name: string) => ({
    onData: () => void heard.push(`${name} heard`),
    onClose: () => void heard.push(`${name} ended`),
  })
  far.accept = (end) => {
    heard.push('accepted')
    end.listener = user('far')
    ends[1] = end
  }
  VirtualSocket.open(world, world.streamsOf(0), far, 2_000, {
    refused: () => void heard.push('refused'),
    unanswered: () => void heard.push('unanswered'),
    opened: (end) => {
      heard.push('opened')
      end.listener = user('near')
      ends[0] = end
    },
  })
  return ends
}

t.test(
  'a connection over a link that is broken in one direction opens at neither end',
  async (t) => {
    for (const from of [0, 1]) {
      const world = new World({ nodes: 2, protocol: { watches: 0, periodMs: 60_000 } })
      world.network.add(Rules.cut({ from: [from], to: [1 - from] }))
      const heard: string[] = []
      streamTo(world, heard)
      world.run(40_000)
      t.same(heard, ['unanswered'])
    }
  },
)

t.test(
  'a rejecting firewall leaves idle connections alone, and resets them when they are used',
  async (t) => {
    const world = new World({ nodes: 2, protocol: { watches: 0, periodMs: 60_000 } })
    const heard: string[] = []
    const [near, far] = [0, 1].map((i) => () => ends[i])
    const ends = streamTo(world, heard)
    world.run(10)
    const end = world.network.add(Rules.reject({ from: [0], to: [1], ways: 'both' }))
    world.run(10_000)
    t.same(heard.splice(0), ['accepted', 'opened'])
    streamTo(world, heard)
    world.run(10)
    t.same(heard.splice(0), ['refused'])
    near().send(new Uint8Array(1))
    world.run(10)
    t.same(heard.splice(0), ['near ended'], 'the other end does not notice the reset')
    end()
    far().send(new Uint8Array(1))
    world.run(10)
    t.same(heard.splice(0), ['far ended'], 'the other end is reset when it uses the connection')
  },
)

t.test(
  'a node that advertises a wrong address can reach other nodes and receives their responses',
  async (t) => {
    const world = new World({ nodes: 3, protocol: { watches: 0 } })
    world.hide(1)
    const dialled: string[] = []
    const opener = { openMs: 500, waitMs: 1, begin: t.fail, receive: t.fail }
    const failed = (): void => void dialled.push('unanswered')
    world.streamsOf(0).dial(world.endpointOf(1), { ...opener, failed } as never)
    t.equal(world.indexOf(world.endpointOf(1)), -1)
    const sources: string[] = []
    const { receive } = world.engine(0)
    world.engine(0).receive = function (now, from: Endpoint, ...datagram) {
      sources.push(from)
      return receive.call(this, now, from, ...datagram)
    }
    world.run(10_000)
    t.same(dialled, ['unanswered'])
    const own = sources.find(
      (from) => ![1, 2].some((i) => from === world.endpointOf(i)),
    ) as Endpoint
    t.equal(world.indexOf(own), 1)
    world.show(1)
    t.equal(world.indexOf(world.endpointOf(1)), 1)
    t.ok(
      world.runUntil(() => world.running().every((i) => world.engine(i).liveCount === 3), 60_000),
    )
  },
)

t.test('removing one rule does not change the random numbers of the other rules', async (t) => {
  const lost = (rules: Rule[]): number[] => {
    const network = new Network(4, 3)
    for (const rule of rules) network.add(rule)
    return Array.from({ length: 500 }, (_, i) => i).filter(() => {
      Object.assign(network.packet, { source: 1, target: 2, time: 0, length: 10 })
      return !network.judge(network.packet)
    })
  }
  const one = Rules.lose(0.2, {}, 1)
  const other = Rules.lose(0.2, {}, 2)
  const both = lost([one, other])
  for (const i of lost([one])) t.ok(both.includes(i))
  for (const i of lost([other])) t.ok(both.includes(i))
  const network = new Network(4, 3, { loss: 1 })
  const end = network.add(one)
  end()
  end()
  t.notOk(network.judge(network.packet))
  network.heal()
  t.ok(network.judge(network.packet))
  t.equal(network.dropped, 1)
})

t.test('latency depends on the sites and on the direction of a link', async (t) => {
  const network = new Network(4, 3, {
    latency: { kind: 'constant', ms: 1 },
    siteLatency: { kind: 'constant', ms: 30 },
    sites: 2,
    asymmetry: 2,
  })
  const delay = (source: number, target: number): number => {
    Object.assign(network.packet, { source, target })
    network.judge(network.packet)
    return network.packet.delayUs
  }
  t.same([delay(2, 0), delay(0, 2), delay(1, 0), delay(0, 1)], [1_000, 2_000, 30_000, 60_000])
  const wide = new Network(2, 3, { latency: { kind: 'lognormal', medianMs: 5, sigma: 1 } })
  t.ok(wide.judge(wide.packet) && wide.packet.delayUs > 0)
})

t.test(
  'a message to an exited process closes the connection only if the host is still running',
  async (t) => {
    for (const how of ['kill', 'crash'] as const) {
      const world = new World({ nodes: 2, protocol: { watches: 0, periodMs: 60_000 } })
      const heard: string[] = []
      const events = { refused: t.fail, unanswered: t.fail }
      VirtualSocket.open(world, world.streamsOf(0), world.streamsOf(1), 1_000, {
        ...events,
        opened: (end) => {
          end.listener = {
            onData: () => void heard.push('bytes'),
            onClose: () => void heard.push('ended'),
          }
          // The message is sent before the sender can learn that the process has exited.
          world[how](1)
          end.send(new Uint8Array(10))
        },
      })
      world.run(100)
      t.same(heard, how === 'kill' ? ['ended'] : [], how)
    }
  },
)
