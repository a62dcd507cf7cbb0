import type { Cluster } from '../../../lib/cluster/index.js'
import { PeerDialer } from '../../../lib/cluster/connectivity/peer-dialer.js'
import { systemRuntime } from '../../../lib/runtime/index.js'
import { decodeStream, encodeStream } from '../../../lib/wire/index.js'
import { simulate, type SimulatedWorld } from '../../../sim/index.js'
import { blockTcp } from '../../../sim/network/rules.js'
import { HandStream, turns } from '../../support/hand-stream.js'
import t from 'tap'
import { RelayServer } from '../../../lib/cluster/connectivity/relay-server.js'
import { PeerTimeouts } from '../../../lib/cluster/driver/peer-timeouts.js'
import { rounds } from '../../support/rounds.js'
import { bridge } from '../../support/bridge.js'

const bytes = (text: string): Uint8Array => Buffer.from(text)

/**
 * Starts four simulated members, injects `faults` at `atMs`, and calls `main` at 15 seconds of
 * simulated time. `main` also receives a list that collects the faults that the members emit.
 */
function inNetwork(
  faults: readonly object[],
  main: (world: SimulatedWorld, clusters: Cluster[], told: string[]) => Promise<void>,
  atMs: number = 10_000,
  seed: number = 1,
): Promise<void> {
  const options = {
    nodes: 4,
    seed,
    checks: false,
    faults: faults.map((fault) => ({ ...fault, atMs })),
  }
  return simulate(options as never, async (world) => {
    const clusters = await world.joinAll()
    const told: string[] = []
    for (const cluster of clusters) {
      cluster.on(
        'fault',
        ({ code, message }) => void told.push(`${cluster.id} ${code}: ${message}`),
      )
      cluster.handle('who', () => bytes(cluster.id))
      cluster.handle('back', ({ body }) => body)
    }
    await world.sleep(15_000 - world.now)
    await main(world, clusters, told)
  })
}

/** Sends a request between every pair of members, and returns a description of each failure. */
async function ask(clusters: readonly Cluster[], timeoutMs: number = 3_000): Promise<string[]> {
  const pairs = clusters.flatMap((from) => clusters.map((to) => [from, to] as const))
  const asked = pairs.map(async ([from, to]) => {
    const answer = from.request(to.id, 'who', bytes(''), { timeoutMs })
    return answer.then(
      (body) => (Buffer.from(body).toString() === to.id ? '' : 'another one answers'),
      ({ code }) => `${from.id} → ${to.id} ${code}`,
    )
  })
  return (await Promise.all(asked)).filter((wrong) => wrong !== '')
}

t.test('a member is reached', async (t) => {
  t.test('via a relay if the direct link is cut, even with a large body', async (t) => {
    await inNetwork([{ kind: 'cut', from: [0], to: [3] }], async (world, clusters) => {
      // An idle channel is checked only every five seconds, so wait until the broken link has been
      // detected.
      await world.sleep(2_000)
      t.same(await ask(clusters), [])
      const much = new Uint8Array(3_000_000).fill(7)
      const back = await clusters[0].request('node-3', 'back', much, { timeoutMs: 30_000 })
      t.equal(Buffer.compare(back, much), 0)
      await world.sleep(60_000)
      t.same(await ask(clusters), [], 'the path is discovered again after it has expired')
    })
  })

  t.test('via a relay within three seconds after the direct link has failed', async (t) => {
    await inNetwork([], async (world, clusters) => {
      t.same(await ask(clusters), [])
      bridge(world, [[0], [3]])
      t.same(await ask(clusters, 1_000), ['node-0 → node-3 DEADLINE', 'node-3 → node-0 DEADLINE'])
      await world.sleep(2_000)
      t.same(await ask(clusters), [])
    })
  })

  t.test('via the only one of twenty members that can reach both sides', async (t) => {
    await simulate({ nodes: 21, checks: false }, async (world) => {
      const clusters = await world.joinAll()
      for (const one of clusters) one.handle('who', () => bytes(one.id))
      const halves = [clusters.slice(0, 10), clusters.slice(11)]
      const [left, right] = halves.map((half) => half.map((one) => clusters.indexOf(one)))
      world.cut(left, right)
      world.cut(right, left)
      const asked = halves[1].map(({ id }) => clusters[0].request(id, 'who', bytes('')))
      const answers = await Promise.all(asked)
      t.same(
        answers.map((body) => Buffer.from(body).toString()),
        halves[1].map(({ id }) => id),
      )
    })
  })

  t.test('over a reverse connection if inbound TCP is blocked', async (t) => {
    const fault = { kind: 'notcp', to: [3], with: { open: 'stay' } }
    await inNetwork([fault], async (_world, clusters) => void t.same(await ask(clusters), []))
  })

  t.test('over its standby connection if it advertises a wrong address', async (t) => {
    const fault = { kind: 'address', nodes: [3] }
    await inNetwork([fault], async (world, clusters, told) => {
      await world.sleep(10_000)
      t.same(await ask(clusters), [])
      t.match(told.toSorted(), [
        /^node-0 NOT_REACHED: no member can reach node-3 at/,
        /^node-1 NOT_REACHED: no member can reach node-3 at/,
        /^node-2 NOT_REACHED: no member can reach node-3 at/,
        /^node-3 NOT_REACHED: other members cannot reach this member at .*; correct the advertised address/,
      ])
      const states = clusters.flatMap(({ members }) => members.map(({ state }) => state))
      t.same(new Set(states), new Set(['alive']), 'the member stays alive')
    })
  })

  t.test('by no path after it has crashed, and pending requests fail promptly', async (t) => {
    await inNetwork([], async (world, [a]) => {
      world.kill(3)
      const asked = a.request('node-3', 'who', bytes(''), { timeoutMs: 60_000 })
      await t.rejects(asked, { code: 'UNREACHABLE' })
      t.ok(world.now < 20_000, 'the requests fail before their timeout')
    })
  })
})

t.test('a closed TCP port is detected within three minutes even if nothing uses it', async (t) => {
  await inNetwork([], async (world, _clusters, told) => {
    world.rule(blockTcp({ to: [3], ways: 'one' }, 'stay'))
    await world.until(() => told.length > 0, 180_000)
    t.match(told, [/^node-3 NO_STREAMS: other members can reach this member over UDP only/])
  })
})

t.test('a port is rarely reported as closed under 30 % packet loss', async (t) => {
  const loss = { kind: 'loss', with: { rate: 0.3 } }
  let wrong = 0
  const askSome = async (
    world: SimulatedWorld,
    clusters: Cluster[],
    told: string[],
  ): Promise<void> => {
    for (let i = 0; i < 3; i++) {
      await ask(clusters)
      await world.sleep(10_000)
    }
    wrong += Math.min(1, told.length)
  }
  const count = rounds(50, 10)
  for (let seed = 1; seed <= count; seed++) await inNetwork([loss], askSome, 10_000, seed)
  t.ok(wrong <= rounds(3, 1), `in ${wrong} of ${count} clusters`)
})

t.test('when TCP is blocked', async (t) => {
  const slots = 16
  const notcp = { kind: 'notcp', with: { ways: 'both', open: 'lost' }, forMs: 20_000 }
  const countsOf = (clusters: readonly Cluster[]): number[] => {
    return clusters.map((cluster) => cluster.ring('jobs', { slots }).owned.length)
  }

  t.test(
    'for one member, it reports the fault and gives up its slots until TCP works again',
    async (t) => {
      await inNetwork(
        [{ ...notcp, from: [3], forMs: 40_000 }],
        async (world, clusters, told) => {
          countsOf(clusters)
          const carrier = { release: () => bytes('state'), acquire: () => {} }
          for (const cluster of clusters) cluster.ring('jobs').carry(carrier)
          await world.sleep(4_000)
          t.notOk(countsOf(clusters).includes(0), 'every member owns slots')
          await world.sleep(15_000)
          const [a, b, c, d] = countsOf(clusters)
          t.same([a + b + c, d], [slots, 0])
          const causes = told.filter((fault) => !fault.includes('STATE_LOST'))
          t.match(causes, [/^node-3 NO_STREAMS: this member cannot open or accept TCP connections/])
          t.ok(causes.length < told.length, 'the state of the slots is reported as lost')
          await ask(clusters)
          const isSaid = ({ sentence }: { readonly sentence: string }): boolean =>
            /^node-3 does not accept TCP .*, so other members have taken over its slots/.test(
              sentence,
            )
          await world.until(() => clusters[0].faults.some(isSaid), 30_000)
          await world.sleep(50_000)
          t.notOk(countsOf(clusters).includes(0), 'the member owns slots again')
          t.same(clusters[3].faults, [])
        },
        20_000,
      )
    },
  )

  t.test('between all members, a single member owns all slots', async (t) => {
    await inNetwork(
      [notcp],
      async (world, clusters) => {
        countsOf(clusters)
        await world.sleep(15_000)
        // A crashed member accepts no connections either, which must not change the outcome.
        world.crash(3)
        await world.sleep(5_000)
        t.same(countsOf(clusters.slice(0, 3)), [slots, 0, 0])
      },
      20_000,
    )
  })
})

t.test(
  'only a live member of the same cluster may request a relay or a reverse connection',
  async (t) => {
    const connects: string[] = []
    let far = new HandStream()
    const deps = {
      id: 'us',
      label: 1,
      runtime: systemRuntime,
      roster: {
        endpointOf: (id: string) => (['a', 'b'].includes(id) ? id : undefined),
        get: () => undefined,
        isLive: (id: string) => ['a', 'b', 'us'].includes(id),
        sample: () => [],
      } as never,
      transport: {
        connect: (async (to: string) => (connects.push(to), (far = new HandStream()))) as never,
        send: () => {},
      },
      driver: {
        post: () => {},
        roundTripMs: () => 0,
        serve: () => Promise.resolve(),
        timeouts: new PeerTimeouts({ runtime: systemRuntime, isReal: false } as never),
      },
      pingChannel: () => Promise.resolve(false),
    }
    const paths = new PeerDialer(deps)
    const relayServer = new RelayServer({ ...deps, dialer: paths })
    const relayed = async (label: number, from: string, target: string): Promise<string> => {
      const stream = new HandStream()
      const open = { label, from: bytes(from), target: bytes(target) }
      void relayServer.serve(stream, { relayOpen: open })
      await new Promise(setImmediate)
      const answer = decodeStream(stream.sent[0]) as { relayOpened: { refusal: string } }
      return answer.relayOpened.refusal
    }
    t.equal(
      await relayed(2, 'a', 'b'),
      'a is not known to the relay as a live member',
      'a request from another cluster is rejected',
    )
    t.equal(await relayed(1, 'x', 'b'), 'x is not known to the relay as a live member')
    t.equal(await relayed(1, 'a', 'x'), 'x cannot be reached')
    t.equal(
      await relayed(1, 'a', 'us'),
      'us cannot be reached',
      'the relay does not relay to itself',
    )
    t.same(connects, [], 'rejected requests open no connection')
    for (let i = 0; i < 32; i++) t.equal(await relayed(1, 'a', 'b'), '')
    t.equal(await relayed(1, 'a', 'b'), 'busy')
    t.equal(await relayed(1, 'b', 'a'), '', 'the limit applies to each member separately')
    t.ok(
      await paths.isLinked('a'),
      'a member that cannot relay is not asked for a reverse connection',
    )

    connects.length = 0
    const stream = new HandStream()
    const number = 7
    t.notOk(
      await relayServer.serve(stream, { reversed: { from: bytes('a'), number } }),
      'a reverse connection that was not requested is rejected',
    )
    await relayServer.serve(stream, { standby: { label: 1, from: bytes('x') } })
    await relayServer.serve(stream, { dialBack: { label: 1, from: bytes('x'), number } })
    await relayServer.answerReverse('x', { number })
    t.same([connects, stream.sent], [[], []])
    const standing = relayServer.serve(stream, { standby: { label: 1, from: bytes('a') } })
    await turns()
    far.give(encodeStream({ ack: { sequence: 1 } }))
    await standing
    t.equal(
      paths.fromStandby('a'),
      undefined,
      'no standby connection is kept for a reachable member',
    )
  },
)
