import { once } from 'node:events'
import { createServer } from 'node:http'
import { createRequire } from 'node:module'
import { buffer } from 'node:stream/consumers'
import t, { type Test } from 'tap'
import { WebSocket } from 'ws'
import { httpOnRing } from '../../../lib/adapters/http/index.js'
import {
  HyperswarmAdapter,
  type SwarmOptions,
  openSwarm,
} from '../../../lib/adapters/hyperswarm/index.js'
import { Entity, entities, memoryStore } from '../../../lib/entities/index.js'
import { entitySockets } from '../../../lib/entities/sockets/server/index.js'
import { joinCluster, newKey, type Cluster, type ClusterOptions } from '../../../lib/index.js'
import { until } from '../../support/until.js'
import { pathOf } from '../../support/web-nodes.js'
import { MockSwarm } from './mock-swarm.js'

const require = createRequire(import.meta.url)

interface Testnet {
  readonly bootstrap: readonly unknown[]
  destroy(): Promise<void>
}

/**
 * Starts a private DHT on loopback, and returns a function that opens swarms on it. `dhts` collects the
 * `HyperDHT` instance of each swarm.
 */
async function testnet(
  t: Test,
  dhts: any[] = [],
): Promise<(options?: Partial<SwarmOptions>) => HyperswarmAdapter> {
  const create = require('hyperdht/testnet.js') as (n: number, options: object) => Promise<Testnet>
  const Dht = require('hyperdht') as new (options: object) => unknown
  const net = await create(4, { host: '127.0.0.1' })
  const swarms: HyperswarmAdapter[] = []
  t.teardown(async () => {
    await Promise.all(swarms.map((swarm) => swarm.close()))
    await net.destroy()
  })
  return (options = {}) => {
    const dht = new Dht({ bootstrap: net.bootstrap, host: '127.0.0.1' })
    const swarm = openSwarm({ topic: 'a test of gyre', dht, ...options })
    dhts.push(dht)
    swarms.push(swarm)
    return swarm
  }
}

t.test('members with and without NAT find each other through a topic', async (t) => {
  const open = await testnet(t)
  const join = async (
    id: string,
    swarm: HyperswarmAdapter,
    more: ClusterOptions = {},
  ): Promise<Cluster> => {
    const { transport, seeds } = swarm
    const protocol = { mtuBytes: 1_000, reconnectMs: 1_000 }
    const cluster = await joinCluster({
      id,
      transport,
      seeds: [seeds],
      protocol,
      unencrypted: 'allow',
      ...more,
    })
    t.teardown(() => cluster.close())
    return cluster
  }
  const swarms = [open(), open({ nat: false }), open({ nat: false }), open()]
  const clusters = await Promise.all(swarms.map((swarm, i) => join(`m${i}`, swarm)))
  await until(() => clusters.every(({ members }) => members.length === 4), 60_000)
  // Gossip can complete the lists while simultaneous dials have left a member with only dead connections.
  for (const { seeds } of swarms)
    await until(async () => (await seeds.find()).endpoints.length === 3, 60_000)
  const [hidden, reached] = clusters
  t.match(hidden.self.endpoint, /^\[fd.*\]:1$/)
  t.equal(hidden.self.endpoint, swarms[0].address)
  t.match(reached.self.endpoint, /^127\.0\.0\.1:\d+$/)
  for (const one of clusters) one.handle('echo', ({ body }) => body)
  for (const to of clusters) {
    const reply = await clusters[3].request(to.id, 'echo', Buffer.from('over and back'))
    t.equal(Buffer.from(reply).toString(), 'over and back')
  }
  const [near, far] = [hidden, clusters[3]].map((one) => one.ring('links', { slots: 4 }).peers)
  far.acceptLinks('echo', (link) => ({ receive: (frame) => link.send(frame), closed() {} }))
  const echoes: number[] = []
  const link = near.openLink('m3', 'echo', {
    receive: ([first]) => echoes.push(first),
    closed() {},
  })
  for (const number of [1, 2, 3, 4]) link.send(Buffer.alloc(400_000, number))
  await until(() => echoes.length === 4, 60_000)
  t.same(echoes, [1, 2, 3, 4], 'a link works between two members behind NAT')
  t.ok(swarms[0].size >= 1)
  // One of the members behind NAT stops without leaving.
  await clusters[3].close()
  await until(() => clusters.slice(0, 3).every(({ members }) => members.length === 3), 60_000)
  t.equal(hidden.stats.socketErrors, 0)
})

t.test('members that only the swarm can reach forward a large POST and a WebSocket', async (t) => {
  class Room extends Entity {
    state = {}
    onConnect() {}
    onMessage(socket, message) {
      socket.send(`echo ${message}`)
    }
  }
  const open = await testnet(t)
  const [keys, keyOf] = [newKey(), ({ url }) => url]
  const start = async (id: string) => {
    const { transport, seeds } = open()
    const protocol = { mtuBytes: 1_000, reconnectMs: 1_000 }
    const cluster = await joinCluster({ id, keys, transport, seeds: [seeds], protocol })
    const [ring, rooms] = [
      cluster.ring('web', { slots: 8 }),
      entities(cluster, 'rooms', Room, { store: memoryStore() }),
    ]
    const server = createServer(
      httpOnRing(ring, { keyOf }, async (request, response) => {
        response.end(`${id} ${(await buffer(request)).length}`)
      }),
    )
    t.teardown(() => cluster.close().then(() => server.close().closeAllConnections()))
    server
      .on('upgrade', entitySockets(rooms, { keyOf, authorize: () => true }))
      .listen(0, '127.0.0.1')
    await once(server, 'listening')
    return { cluster, rings: [ring, rooms.ring], host: `127.0.0.1:${server.address().port}` }
  }
  const members = await Promise.all(['m0', 'm1'].map(start))
  const rings = members.flatMap((member) => member.rings)
  await until(() => rings.every((ring) => ring.loads().size === 2), 60_000)
  await Promise.all(rings.map((ring) => ring.settled()))
  const [{ cluster, host }] = members

  const post = { method: 'POST', body: Buffer.alloc(20e6) }
  const response = await fetch(`http://${host}${pathOf(rings[0], 'm1')}`, post)
  t.equal(await response.text(), 'm1 20000000')
  const client = new WebSocket(`ws://${host}${pathOf(rings[1], 'm1')}`)
  await once(client, 'open')
  client.send('hello')
  t.equal(String((await once(client, 'message'))[0]), 'echo hello')
  client.close(1000)
  t.equal((await once(client, 'close'))[0], 1000)
  t.same(cluster.faults, [], 'a member without a peer port causes no network fault')
})

t.test('when two members use the same key seed, the earlier member shuts down', async (t) => {
  const open = await testnet(t)
  const faults: string[] = []
  const join = async (id: string, seed?: Uint8Array): Promise<Cluster> => {
    const { transport, seeds } = open({ seed })
    const cluster = await joinCluster({
      id,
      transport,
      seeds: [seeds],
      protocol: { mtuBytes: 1_000 },
      unencrypted: 'allow',
    })
    t.teardown(() => cluster.close())
    cluster.on('fault', ({ code, message }) => {
      if (code === 'SUPERSEDED') faults.push(`${id}: ${message}`)
    })
    return cluster
  }
  const seed = new Uint8Array(32).fill(3)
  const observer = await join('observer')
  await join('earlier', seed)
  await until(() => observer.members.length === 2, 30_000)
  await join('later', seed)
  await until(() => faults.length > 0, 60_000)
  t.match(faults, [/^earlier: .*same hyperswarm seed/])
  const ids = (): string => observer.members.map(({ id }) => id).join()
  await until(() => ids() === 'later,observer', 60_000)
  t.equal(faults.length, 1)
})

t.test(
  'a swarm drops datagrams and refuses streams for a peer that is not connected',
  async (t) => {
    const open = await testnet(t)
    const swarm = open({ topic: new Uint8Array(32).fill(1), seed: new Uint8Array(32).fill(2) })
    const again = open({ topic: new Uint8Array(32).fill(1), seed: new Uint8Array(32).fill(2) })
    t.equal(swarm.address, again.address, 'the same seed gives the same address')
    const transport = await swarm.transport('127.0.0.1:0' as never)
    transport.start({ datagram: () => {}, stream: (stream) => stream.close() })
    const nobody = '[fd00:0:0:0:0:0:0:1]:1' as never
    transport.send(nobody, new Uint8Array(3), 3)
    t.equal(transport.failures.sendsDropped, 1)
    await t.rejects(transport.connect(nobody, 100), /no connection/)
    await transport.close()
    await swarm.close()
  },
)

t.test('a swarm that stays alone backs off, and then reports the cause', async (t) => {
  const lookupTimes: number[] = []
  const fake = new MockSwarm()
  fake.refresh = async () => void lookupTimes.push(performance.now())
  const swarm = new HyperswarmAdapter(fake, new Uint8Array(32), true)
  t.teardown(() => swarm.close())
  await until(() => lookupTimes.length >= 1)
  t.same(await swarm.seeds.find(), { endpoints: [], failures: [] })
  await until(() => lookupTimes.length >= 5, 30_000)
  t.ok(lookupTimes[4] - lookupTimes[0] > 1_700, 'four waits of 255 ms take at most 1,530 ms')
  t.match((await swarm.seeds.find()).failures, [{ message: /the DHT is not responding/ }])
})

t.test('a new member reaches a live member before any dial to a dead key has failed', async (t) => {
  const dhts: any[] = []
  const open = await testnet(t, dhts)
  const topic = new Uint8Array(32).fill(4)
  const Dht = require('hyperdht')
  const live = open({ topic })
  const deadKeys = new Set<string>()
  for (let crash = 0; crash < 12; crash++) {
    const keyPair = Dht.keyPair()
    deadKeys.add(keyPair.publicKey.toString('hex'))
    await dhts[0].announce(topic, keyPair).finished()
  }
  const joining = open({ topic })
  // Dials to the dead keys never finish, so the outcome does not depend on any timeout.
  const connect = dhts[1].connect.bind(dhts[1])
  dhts[1].connect = (key: Buffer, options: object) =>
    deadKeys.delete(key.toString('hex'))
      ? { remotePublicKey: key, on() {}, sendKeepAlive() {} }
      : connect(key, options)
  await until(() => joining.size === 1 && live.size === 1 && deadKeys.size === 0, 20_000)
  await joining.close()
  t.ok(dhts[1].destroyed, 'closing the swarm destroys the DHT that the caller supplied')
})

// This test also fails if hyperdht removes the private field on which the remedy relies.
t.test('a local address is tested again after a blocked event loop has failed it', async (t) => {
  const dhts: any[] = []
  const open = await testnet(t, dhts)
  // Timers run next, so the test's timeout fires before its packet is read.
  await new Promise(setImmediate)
  open()
  const validate = () => dhts[0].validateLocalAddresses([{ host: '127.0.0.1' }])
  const first = validate()
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 600)
  t.same(await first, [])
  await until(async () => (await validate()).length === 1, 30_000)
})
