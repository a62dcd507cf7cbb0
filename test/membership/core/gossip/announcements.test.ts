import * as core from '../../../../lib/membership/core/index.js'
import { World } from '../../../../sim/world/world.js'
import { accuser, alive, claim, endpointOfName, Rig, type Sent } from '../rig.js'
import t from 'tap'

/** Together with the member under test, these peers form the smallest cluster that announces. */
const PEERS = [...'bcdefghijklmnop']

const isGossip = ({ packet }: Sent): boolean => packet.body === undefined && !packet.announcement
const mentions = (id: string) => {
  return ({ packet }: Sent): boolean =>
    packet.updates.some((update) => `${Buffer.from(update.id!)}` === id)
}
const announcements = (rig: Rig): Sent[] => rig.take().filter(({ packet }) => packet.announcement)

t.test('a new member announces itself once to each live member, and sends no gossip', async (t) => {
  const rig = new Rig()
  rig.node.learn(0, [rig.recordOf('z'), rig.recordOf('z', (10 << 2) | core.LEFT)])
  rig.start(...PEERS).answering = true
  t.notOk(rig.runTo(3_000).sent.some(isGossip))
  const sent = announcements(rig)
  t.same(
    sent.map(({ to }) => to),
    PEERS.map(endpointOfName),
  )
  t.ok(sent.every(mentions('a')))
})

t.test(
  'a small or very large cluster, or a profile without forwarding, gossips a join',
  async (t) => {
    const large = new Rig()
    const records = Array.from({ length: 512 }, (_, i) => large.recordOf(`b${i}`))
    large.node.learn(0, records)
    const rigs = [
      new Rig().start(...PEERS.slice(1)),
      large.start(),
      new Rig({ profile: 'memberlist-lan' }).start(...PEERS),
    ]
    for (const rig of rigs) {
      t.ok(rig.runTo(200).sent.filter(isGossip).some(mentions('a')))
      t.same(announcements(rig), [])
    }
  },
)

t.test('an announced record is piggybacked four times, without a gossip round', async (t) => {
  const rig = new Rig().start(...PEERS).quiet()
  rig.receive('z', { announcement: true, updates: [alive('z', 10)] })
  t.equal(rig.standing('z'), core.ALIVE)
  const sent = rig.runTo(rig.now + 5_000).take()
  t.equal(sent.filter(mentions('z')).length, 4)
  t.notOk(sent.some(isGossip))
})

t.test('an announcement cuts short the gossip that overtook it', async (t) => {
  const rig = new Rig().start(...PEERS).quiet()
  rig.receive('b', { updates: [alive('z', 10)] }).runTo(rig.now)
  rig.receive('z', { announcement: true, updates: [alive('z', 10)] })
  t.equal(rig.runTo(rig.now + 5_000).sent.filter(mentions('z')).length, 3 + 4)
  t.equal(rig.sent.filter(isGossip).length, 3)
})

t.test('gossip rounds continue if another rumour or a suspicion needs them', async (t) => {
  for (const state of [core.LEFT, core.SUSPECT] as const) {
    const rig = new Rig().start(...PEERS).quiet()
    rig.receive('b', { updates: [alive('z', 10), claim('c', 10, state, 8)] })
    rig.receive('z', { announcement: true, updates: [alive('z', 10)] })
    t.equal(rig.runTo(rig.now).sent.filter(isGossip).filter(mentions('c')).length, 3)
  }
})

/** Makes the member under test see that the process of a peer has exited. */
function witnessExit(rig: Rig, id: string): void {
  rig.answering = false
  rig.deadline = rig.node.streamReset(rig.now, rig.node.table.findId(id), true)
  const { sequence } = rig.runTo(rig.now).streamPings.at(-1)!
  rig.deadline = rig.node.streamFailed(rig.now, sequence, core.EVIDENCE.refused)
  rig.runTo(rig.now + 10)
}

t.test(
  'the witness of an exit announces its accusation, unless others are suspected',
  async (t) => {
    const rig = new Rig().start(...PEERS).quiet()
    witnessExit(rig, 'c')
    const sent = announcements(rig)
    t.equal(
      sent.filter(mentions('c')).length,
      PEERS.length,
      'the suspect also receives the accusation',
    )
    t.equal(sent[0].packet.updates[0].accuser, (accuser('a') | core.EVIDENCE.reset) >>> 0)
    const other = new Rig().start(...PEERS).quiet()
    witnessExit(other.receive('b', { updates: [claim('d', 10, core.SUSPECT, 8)] }), 'c')
    t.equal(other.standing('c'), core.SUSPECT)
    t.same(announcements(other), [])
  },
)

t.test('announced accusations cause no gossip until the verdict, which is gossiped', async (t) => {
  const rig = new Rig().start(...PEERS).quiet()
  const accusation = (by: string) => [
    claim('c', 10, core.SUSPECT, accuser(by) | core.EVIDENCE.reset),
  ]
  for (const by of 'def') rig.receive(by, { announcement: true, updates: accusation(by) })
  rig.receive('g', { updates: accusation('g') })
  t.notOk(
    rig
      .runTo(rig.now + 199)
      .take()
      .some(isGossip),
  )
  t.equal(rig.runTo(rig.now + 1).standing('c'), core.FAULTY)
  t.equal(rig.take().filter(isGossip).filter(mentions('c')).length, 3)
})

t.test('a member that is losing packets gossips an announced record', async (t) => {
  const rig = new Rig().start(...PEERS).quiet()
  rig.answering = 'streams'
  rig.runTo(rig.now + 3_000).take()
  rig.receive('z', { announcement: true, updates: [alive('z', 10)] }).runTo(rig.now)
  t.equal(rig.take().filter(isGossip).filter(mentions('z')).length, 3)
})

t.test('an announcement cannot suppress the gossip of other updates', async (t) => {
  const rig = new Rig().start(...PEERS).quiet()
  const outdated = alive('c', 10)
  const unacceptable = alive('z', 2 ** 29)
  const updates = [claim('c', 10, core.LEFT), outdated, unacceptable, alive('a', 100)]
  const sent = rig.receive('b', { announcement: true, updates }).runTo(rig.now + 3_000).sent
  t.equal(sent.filter(mentions('c')).length, Math.ceil(3 * Math.log(16)))
  t.notOk(sent.some(mentions('z')) || sent.some(mentions('a')))
})

t.test('the degraded flag is announced, but not during the first 60 periods', async (t) => {
  const rig = new Rig().start(...PEERS).quiet()
  rig.answering = false
  const lagUntil = (endMs: number): void => {
    while (rig.now < endMs) {
      rig.now = rig.deadline + 200
      rig.deadline = rig.node.tick(rig.now)
    }
  }
  lagUntil(20_000)
  t.ok(rig.node.health >= 4)
  t.same(announcements(rig), [])
  lagUntil(30_000)
  const sent = announcements(rig)
  t.equal(sent.length, PEERS.length)
  t.ok(sent.every(({ packet }) => packet.updates[0].degraded))
})

/** Adds members to a cluster of 32, one at a time. Returns the time and datagrams of each join. */
function measureJoins(loss: number): { ms: number; datagrams: number }[] {
  const world = new World({ nodes: 36, seed: 1, start: 'empty', network: { loss } })
  const engines = () => world.running().map((index) => world.engine(index))
  const sent = (): number => engines().reduce((sum, one) => sum + one.counters.datagramsSent, 0)
  const isWhole = (size: number) => () => engines().every(({ liveCount }) => liveCount === size)
  for (let i = 0; i < 32; i++) world.boot(i, i === 0 ? undefined : 0)
  world.runUntil(isWhole(32), 30_000)
  world.runUntil(() => false, 5_000)
  return [32, 33, 34, 35].map((index) => {
    const [startMs, before] = [world.now, sent()]
    world.boot(index, 0)
    world.runUntil(isWhole(index + 1), 30_000)
    const ms = world.now - startMs
    world.runUntil(() => false, Math.max(0, 1_000 - ms))
    return { ms, datagrams: (sent() - before) / index }
  })
}

t.test('a join costs each member about one datagram in addition to its probes', async (t) => {
  for (const { ms, datagrams } of measureJoins(0)) {
    t.ok(datagrams < 5, `${datagrams} datagrams for each member in one second`)
    t.ok(ms < 100, `all members detect the join after ${ms} ms`)
  }
})

t.test('a join reaches every member although a tenth of the packets are lost', async (t) => {
  for (const { ms } of measureJoins(0.1))
    t.ok(ms < 2_000, `all members detect the join after ${ms} ms`)
})
