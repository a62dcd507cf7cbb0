import { randomBytes } from 'node:crypto'
import { createRequire } from 'node:module'
import { setTimeout as sleep } from 'node:timers/promises'
import t, { type Test } from 'tap'
// @ts-expect-error -- The benchmarks have no type declarations.
import { loadBuild } from '../../bench/entities/build.js'
import { newKey } from '../../lib/index.js'
import { freePort } from '../support/free-port.js'
import { until } from '../support/until.js'
import { built, nameOf, PREVIOUS_RELEASE } from './releases.js'

// Each connection negotiates whether it encrypts whole writes, so encrypted traffic must work on
// every path between the current build and a release.

const require = createRequire(import.meta.url)
const BUILDS = { current: process.cwd(), previous: built(PREVIOUS_RELEASE) }
const ENTITY_KEYS = Array.from({ length: 40 }, (_, index) => `k${index}`)
/** The sizes surround the limits at which a batch is written, and at which a message is not batched. */
const SIZES = [4, 100, 100, 100, 8_190, 16_350, 16_390, 100, 100, 100_000]

/** Starts a member with each build, and joins them through the last one after `prepare` has run. */
async function startCluster(
  t: Test,
  folders: string[],
  optionsOf: (gyre, index: number) => object,
  prepare?: (clusters: any[]) => void,
) {
  const members: any[] = []
  for (const [index, folder] of folders.entries()) {
    const gyre = await loadBuild(folder, ['.', './entities', './hyperswarm'])
    // Other tests keep contacting the ephemeral ports of their dead members, which would count as drops.
    const bind = `127.0.0.1:${await freePort()}`
    const options = { id: `m${index}`, bind, ...optionsOf(gyre, index) }
    const cluster = await gyre.joinCluster(options)
    t.teardown(() => cluster.close())
    // A relay and a store with one host are reported as faults.
    cluster.on('fault', () => {})
    cluster.handle('echo', ({ body }) => body)
    members.push({ gyre, cluster })
  }
  const clusters = members.map(({ cluster }) => cluster)
  prepare?.(clusters)
  const seed = clusters.at(-1).self.endpoint
  // The members of a swarm find each other through their topic.
  if (seed.startsWith('127.')) for (const one of clusters.slice(0, -1)) await one.join(seed)
  await until(() => clusters.every((one) => one.members.length === folders.length))
  return members
}

/** Makes the direct connections between the first two members fail, as a firewall would. */
function blockDirectPath(clusters: any[]): void {
  for (const index of [0, 1]) {
    const { transport } = clusters[index].components.dialer.deps
    const connect = transport.connect.bind(transport)
    transport.connect = (to: string, ...rest: unknown[]) => {
      const isBlocked = to === clusters[1 - index].self.endpoint
      return isBlocked ? Promise.reject(new Error('blocked')) : connect(to, ...rest)
    }
  }
}

/** Sends concurrent requests between all members, and returns the number of wrong responses. */
async function exchangeRequests(members: any[]): Promise<number> {
  const pairs = members.flatMap((from) => members.map((to) => [from.cluster, to.cluster]))
  const requests = pairs.flatMap(([from, to]) => {
    return (from === to ? [] : SIZES).map(async (size) => {
      const body = randomBytes(size)
      return body.equals(await from.request(to.id, 'echo', body, { timeoutMs: 60_000 }))
    })
  })
  return (await Promise.all(requests)).filter((isRight) => !isRight).length
}

/** Opens a ring whose only slot moves to the member that has the ring open. */
function openCarrier({ cluster }, name: string) {
  const ring = cluster.ring(name, { slots: 1 })
  const carrier = { ring, state: undefined as Buffer | undefined }
  ring.carry({
    release: () => carrier.state,
    acquire: (_, state) => void (carrier.state = state ? Buffer.from(state) : randomBytes(200_000)),
  })
  return carrier
}

async function checkStateTransfer(t: Test, from, to): Promise<void> {
  const name = `${from.cluster.id}-${to.cluster.id}`
  const sender = openCarrier(from, name)
  await until(() => sender.state !== undefined)
  const state = sender.state!
  const receiver = openCarrier(to, name)
  await until(() => [sender, receiver].every(({ ring }) => ring.loads().size === 2))
  await Promise.all([sender.ring.settled(), receiver.ring.settled()])
  await sender.ring.leave()
  await until(() => receiver.state !== undefined)
  t.ok(state.equals(receiver.state!), `the state of ${name} is transferred`)
}

async function checkEntityCalls(t: Test, host, caller): Promise<void> {
  const name = `counters-of-${host.cluster.id}`
  const open = ({ gyre, cluster }, options: object) => {
    class Counter extends gyre.Entity {
      state = 0
      add(): number {
        return ++this.state
      }
    }
    return gyre.entities(cluster, name, Counter, {
      store: gyre.memoryStore(),
      timeoutMs: 60_000,
      ...options,
    })
  }
  open(host, { ring: { slots: 4 }, store: host.gyre.memoryStore({ minMembers: 1 }) })
  const counters = open(caller, { host: false })
  const counts = await Promise.all(ENTITY_KEYS.map((key) => counters.get(key).add()))
  t.same(new Set(counts), new Set([1]), `${name} are called`)
}

/** Checks requests among all members, and state transfers and entity calls between the first two. */
async function checkTraffic(t: Test, members: any[]): Promise<void> {
  const [first, second] = members
  t.equal(await exchangeRequests(members), 0, 'every response is intact')
  await Promise.all(
    [checkStateTransfer, checkEntityCalls].flatMap((check) => [
      check(t, first, second),
      check(t, second, first),
    ]),
  )
}

const dropsOf = (members: any[]): number[] =>
  members.map(({ cluster }) => cluster.stats.droppedKey + cluster.stats.droppedUnsealed)

// The trials mostly wait for handoffs, so they run at the same time.
t.jobs = 4
const keys = newKey()
const { current, previous } = BUILDS

const commit = PREVIOUS_RELEASE
t.test(`encrypted requests reach ${nameOf(commit)} and return from it`, async (t) => {
  const members = await startCluster(t, [current, built(commit), current], () => ({ keys }))
  t.equal(await exchangeRequests(members), 0)
  t.same(dropsOf(members), [0, 0, 0])
})

for (const [name, relay] of Object.entries(BUILDS)) {
  t.test(`encrypted traffic passes through a relay of the ${name} version`, async (t) => {
    const members = await startCluster(
      t,
      [current, previous, relay],
      () => ({ keys }),
      blockDirectPath,
    )
    await checkTraffic(t, members)
    const { relaying } = members[2].cluster.components.relayServer
    t.same([...relaying.keys()].toSorted(), ['m0', 'm1'], 'both members have used the relay')
    t.same(dropsOf(members), [0, 0, 0])
  })

  t.test(`traffic continues while a member of the ${name} version rotates the key`, async (t) => {
    const members = await startCluster(t, [current, previous, relay], () => ({ keys }))
    const traffic = checkTraffic(t, members)
    const rotations = (async () => {
      for (let count = 0; count < 3; count++) await members[2].cluster.keys.rotate(newKey())
      return 'finished'
    })()
    do t.equal(await exchangeRequests(members), 0)
    while ((await Promise.race([rotations, sleep(100, 'running')])) === 'running')
    await traffic
    t.equal(new Set(members.flatMap(({ cluster }) => cluster.keys.ids)).size, 1)
  })

  t.test(`mixed mode works beside a member of the ${name} version without keys`, async (t) => {
    const members = await startCluster(t, [current, previous, relay, current], (_, index) => {
      return index === 2 ? { unencrypted: 'allow' } : { keys, unencrypted: 'allow' }
    })
    const [first, second, plain] = members
    await checkTraffic(t, members)
    await Promise.all([checkStateTransfer(t, first, plain), checkStateTransfer(t, plain, second)])
    await checkEntityCalls(t, plain, first)
  })
}

t.test('encrypted traffic works over hyperswarm', async (t) => {
  const net = await require('hyperdht/testnet.js')(4, { host: '127.0.0.1' })
  const Dht = require('hyperdht')
  t.teardown(() => net.destroy())
  const members = await startCluster(t, [current, previous], (gyre) => {
    const dht = new Dht({ bootstrap: net.bootstrap, host: '127.0.0.1' })
    const { transport, seeds } = gyre.openSwarm({ topic: 'a test of gyre', dht })
    return { keys, transport, seeds: [seeds], protocol: { mtuBytes: 1_000, reconnectMs: 1_000 } }
  })
  for (const { cluster } of members) t.match(cluster.self.endpoint, /^\[fd/, 'a swarm address')
  await checkTraffic(t, members)
})
