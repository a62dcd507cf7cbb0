import t from 'tap'
import { FLAG } from '../../../lib/entities/calls/call.js'
import { Entity, memoryStore } from '../../../lib/entities/index.js'
import type { Cluster, RingPeers } from '../../../lib/index.js'
import { keyOn, withMembers } from '../members.js'

// These tests imitate older members. test/released/older-hosts.release.alone.test.ts uses their real builds.

const ADVICE = /member "node-0" runs a release .* install 3b821f5b on every member first/

class Counter extends Entity<any> {
  state = 0
  add(): number {
    return ++this.state
  }
  notify(key: string): void {
    this.send<any>(this.env.counters, key).add()
  }
}

/** Makes a member open its rings without a gate, so that it announces no label. */
function withoutLabels(cluster: Cluster): void {
  const open = cluster.ring.bind(cluster)
  cluster.ring = (name, options) => open(name, options)
}

/** Ends each new link to node-0 as if its release had no links. Returns a function that undoes this. */
function withoutLinks(peers: RingPeers): () => void {
  const open = peers.openLink.bind(peers)
  peers.openLink = (peer, topic, listener) => {
    if (peer !== 'node-0') return open(peer, topic, listener)
    let unsent = 0
    queueMicrotask(() => listener.closed({ reason: 'unsupported', message: 'no links', unsent }))
    return { peer, instance: undefined, isAwaiting: false, send: () => ++unsent > 0, close() {} }
  }
  return () => void (peers.openLink = open)
}

for (const weight of [1, 0]) {
  t.test(`a new host stays withheld while an older host of weight ${weight} is live`, (t) =>
    withMembers(2, async (members, world) => {
      const [older, newer] = members.clusters
      withoutLabels(older)
      older.setTraits({ weight })
      const old = members.openOn(0, 'counters', Counter)
      await world.sleep(2_000)
      const { ring } = members.openOn(1, 'counters', Counter)
      ring.once('acquire', () => t.ok(old.ring.closed, 'the older host has gone'))
      await world.sleep(5_000)
      t.match(members.faults, [{ code: 'RING_MISMATCH', message: ADVICE }])
      const problem = newer.status().troubles.find(({ code }) => code === 'HOST_WITHHELD')
      t.match(problem, { help: /install 3b821f5b/ })
      t.same([ring.owned, newer.readiness().ready], [[], false])
      await old.close()
      await world.until(() => ring.owned.length === 16 && newer.readiness().ready, 10_000)
    }),
  )
}

t.test('a member that has opened only the ring of a type withholds no host', (t) =>
  withMembers(2, async (members, world) => {
    world.node(0).run(() => members.clusters[0].ring('counters', { slots: 16 }))
    await world.sleep(2_000)
    const { ring } = members.openOn(1, 'counters', Counter)
    await world.sleep(5_000)
    t.same([ring.owned.length > 0, members.faults], [true, []])
  }),
)

t.test('an older host that joins serving hosts receives no copies, and delays no write', (t) =>
  withMembers(3, async (members, world) => {
    const open = (index: number) => members.openOn(index, 'c', Counter, { store: memoryStore() })
    const hosts = [open(1), open(2)]
    for (const { ring } of hosts) withoutLinks(ring.peers)
    await hosts[0].get('first').add()
    await world.sleep(3_000)
    withoutLabels(members.clusters[0])
    open(0)
    await world.sleep(2_000)
    const startedAt = world.now
    for (let key = 0; key < 20; key++) await hosts[0].get(keyOn(hosts[key % 2], `${key}.`)).add()
    t.ok(world.now - startedAt < 1_000)
  }),
)

t.test('calls and watchers fail promptly on an older owner, whereas messages wait', (t) =>
  withMembers(2, async (members, world) => {
    const [old, counters] = await members.open('counters', Counter, { timeoutMs: 2_000 })
    const upgrade = withoutLinks(counters.ring.peers)
    const [key, startedAt] = [keyOn(old), world.now]
    await t.rejects(counters.get(key).add(), { code: 'NO_HANDLER', message: ADVICE })
    await t.rejects(counters.watch(key), { code: 'NO_HANDLER', message: ADVICE })
    t.ok(world.now - startedAt < 100)
    await counters.get(keyOn(counters)).notify(key)
    await world.sleep(5_000)
    t.match(members.faults, [{ message: ADVICE }])
    upgrade()
    await world.sleep(10_000)
    t.equal(await counters.get(key).add(), 2)
  }),
)

t.test('the calls of an older member fail, and its messages are retried', (t) =>
  withMembers(2, async (members) => {
    const [{ ring }] = await members.open('counters', Counter)
    const request = async (body: unknown): Promise<unknown> => {
      const bytes = Buffer.from(JSON.stringify(body))
      return JSON.parse(
        String(Buffer.from(await ring.peers.request('node-1', 'entity-calls', bytes))),
      )
    }
    const callWith = (flags: number) => ['k', 'add', [], 'caller', 1, '', 1, 1, flags, [], 1_000]
    t.match(
      await request(['session', 0, 7, [callWith(0), callWith(FLAG.message | FLAG.durable)]]),
      [
        [7, { name: 'GyreError', code: 'NO_HANDLER', message: ADVICE }],
        [8, { retry: ADVICE }],
      ],
    )
    const malformed = [{}, [], ['session', 0, -1, []], ['session', 0, 0, [null]]]
    for (const body of malformed) t.equal(await request(body), null)
    t.same([members.clusters[1].stats.messagesMalformed, members.writes], [malformed.length, 0])
  }),
)
