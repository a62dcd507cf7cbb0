import { RpcChannel } from '../../../lib/cluster/messages/rpc-channel.js'
import { PeerDialer } from '../../../lib/cluster/connectivity/peer-dialer.js'
import { systemRuntime } from '../../../lib/runtime/index.js'
import { simulate } from '../../../sim/index.js'
import { encodeStream } from '../../../lib/wire/index.js'
import { componentsOf } from '../../support/components.js'
import { HandStream, turns } from '../../support/hand-stream.js'
import t from 'tap'
import { RelayServer } from '../../../lib/cluster/connectivity/relay-server.js'
import { PeerTimeouts } from '../../../lib/cluster/driver/peer-timeouts.js'
import { bridge } from '../../support/bridge.js'

const bytes = (text: string): Uint8Array => Buffer.from(text)

t.test(
  'a relay applies backpressure until the slower side has read the forwarded data',
  async (t) => {
    let take!: () => void
    const taken = new Promise<void>((resolve) => void (take = resolve))
    const far = Object.assign(new HandStream(), { taken: () => taken })
    const live = ['a', 'b']
    const deps = {
      id: 'us',
      label: 1,
      runtime: systemRuntime,
      roster: {
        endpointOf: (id: string) => (live.includes(id) ? id : undefined),
        get: () => undefined,
        isLive: (id: string) => live.includes(id),
        sample: () => [],
      } as never,
      transport: { connect: async () => far, send: () => {} } as never,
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
    const near = new HandStream()
    const ended = relayServer.serve(near, {
      relayOpen: { label: 1, from: bytes('a'), target: bytes('b') },
    })
    await turns()
    near.give(encodeStream({ watching: {} }))
    near.give(encodeStream({ watching: {} }))
    await turns()
    t.equal(far.sent.length, 1, 'the second message waits')
    take()
    await turns()
    t.equal(far.sent.length, 2)
    near.give(undefined)
    await ended
    t.ok(far.closed && near.closed)
  },
)

t.test('a relay path expires after a while and is discovered again', async (t) => {
  await simulate({ nodes: 4, checks: false }, async (world) => {
    const clusters = await world.joinAll()
    for (const one of clusters) one.handle('who', () => bytes(one.id))
    await world.sleep(10_000)
    bridge(world, [[0], [2, 3]])
    const ask = (id: string): Promise<Uint8Array> => clusters[0].request(id, 'who', bytes(''))
    await world.sleep(5_000)
    for (const id of ['node-2', 'node-3', 'node-2']) {
      t.equal(Buffer.from(await ask(id)).toString(), id)
      // Wait long enough for the fallback path to expire and for the idle channel to close.
      await world.sleep(150_000)
    }
  })
})

t.test(
  'an oversized broadcast is not gossiped, and dropping a member clears its flap history',
  async (t) => {
    await simulate({ nodes: 2, checks: false }, async (world) => {
      const [a] = await world.joinAll()
      await world.until(() => a.members.length === 2, 20_000)
      const { disseminator, driver } = componentsOf(a)
      const inside = disseminator as never as {
        broadcasts: { waiting?: boolean }
        gossip(broadcast: object): void
      }
      const sentBefore = a.stats.datagramsSent
      const long = {
        origin: 'node-0',
        run: 1,
        sequence: 99,
        topic: 'news',
        body: new Uint8Array(9_000),
      }
      inside.gossip(long)
      t.equal(a.stats.datagramsSent, sentBefore)
      const { membership, table } = driver.node as never as {
        membership: { flapDamper: object | undefined; drop(member: number): void }
        table: { findId(id: string): number }
      }
      const forgotten: number[] = []
      membership.flapDamper = { forget: (member: number) => void forgotten.push(member) }
      const member = table.findId('node-1')
      membership.drop(member)
      t.same(forgotten, [member])
      membership.flapDamper = undefined
      t.equal(a.members.length, 1)
    })
  },
)

t.test('an unreachable member closes its standby connections when it shuts down', async (t) => {
  const faults = [{ kind: 'address', nodes: [3], atMs: 5_000 }] as never
  await simulate({ nodes: 4, checks: false, faults }, async (world) => {
    const clusters = await world.joinAll()
    await world.sleep(8_000)
    // node-3 also loses its link to node-0, so one of its standby connections cannot work.
    bridge(world, [[3], [0]])
    await world.sleep(20_000)
    const { standbys } = componentsOf(clusters[3]).reachability as never as {
      standbys: Map<string, object>
    }
    t.ok(standbys.size > 0, [...standbys.keys()].join())
    await clusters[3].close()
    await world.sleep(1_000)
    t.equal(standbys.size, 0)
  })
})

t.test('a channel ignores responses to calls that have already finished', async (t) => {
  const stream = new HandStream()
  const channel = new RpcChannel(stream, systemRuntime, 'b')
  const running = channel.run()
  const late = { id: 7, reason: 'late', body: bytes('') }
  for (const failure of ['BUSY', 'A_CODE_OF_A_LATER_RELEASE'])
    stream.give(encodeStream({ reply: { ...late, failure } }))
  stream.give(encodeStream({ reply: { ...late, failure: '' } }))
  await turns()
  t.notOk(stream.closed)
  stream.give(undefined)
  await running
  t.ok(stream.closed)
})
