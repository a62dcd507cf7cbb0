import * as core from '../../../../lib/membership/core/index.js'
import { ConnectionCrashDetector } from '../../../../lib/membership/conversations/connection-crash-detector.js'
import { ViewComparator } from '../../../../lib/membership/core/sync/view-comparator.js'
import { alive, claim, nameOf, Rig } from '../rig.js'
import t from 'tap'

const PEERS = [...'bcdefghijklmnopq']

/** Returns a member whose latest tick, which started a probe, ran `lateMs` late. */
function lagging(lateMs: number, peers = PEERS, rig = new Rig()): Rig {
  rig.start(...peers).quiet().answering = false
  rig.now = rig.deadline + lateMs
  rig.deadline = rig.node.tick(rig.now)
  return rig
}

const countGossip = (rig: Rig): number => {
  return rig.take().filter(({ packet }) => packet.body === undefined).length
}

t.test(
  'the backoff grows with the lag up to a limit, and halves with each punctual tick',
  async (t) => {
    t.same(
      [15, 50, 60_000].map((lateMs) => lagging(lateMs).node.backoffMs),
      [0, 800, 1_500],
    )
    const rig = lagging(50)
    t.equal(rig.runTo(rig.deadline).node.backoffMs, 400)
    rig.answering = true
    t.equal(rig.runTo(rig.now + 20_000).node.backoffMs, 0)
  },
)

t.test('a small cluster, or a profile without local health, does not back off', async (t) => {
  t.equal(lagging(50, PEERS.slice(2)).node.backoffMs, 0)
  t.equal(lagging(500, PEERS, new Rig({ profile: 'swim-2002' })).node.backoffMs, 0)
})

t.test('the gossip about a new member waits for the backoff', async (t) => {
  const rig = lagging(50)
  const startMs = rig.now
  const [{ to, packet }] = rig.of('ping')
  rig.receive(nameOf(to), { ack: { sequence: packet.ping?.sequence } }).answering = true
  rig.receive('b', { updates: [alive('z', 10)] })
  t.equal(countGossip(rig.runTo(startMs + 799)), 0)
  t.equal(countGossip(rig.runTo(startMs + 800)), 3)
})

t.test('a change of state is forwarded immediately, and repeated after the backoff', async (t) => {
  const rig = lagging(50)
  const startMs = rig.now
  rig.receive('b', { updates: [claim('c', 10, core.LEFT)] })
  t.equal(countGossip(rig.runTo(startMs)), 3)
  t.equal(countGossip(rig.runTo(startMs + 399)), 0)
  t.equal(countGossip(rig.runTo(startMs + 400)), 3)
})

t.test('a probe is longer by the backoff only if the local health is bad', async (t) => {
  const rig = lagging(50)
  t.equal(rig.runTo(rig.now + 300).of('pingReq')[0].packet.pingReq?.budgetMs, 2 * 100)
  while (rig.node.health < 3 || rig.node.inside.probe.pending) rig.runTo(rig.deadline)
  const tickLate = (): void => void (rig.deadline = rig.node.tick((rig.now = rig.deadline + 50)))
  rig.take()
  while (rig.of('ping').length === 0) tickLate()
  const startMs = rig.now
  while (rig.of('pingReq').length === 0) tickLate()
  const scale = rig.node.health + 1
  t.ok(rig.now - startMs >= (scale - 1) * 100 + 800, 'the direct ping waits for the backoff')
  t.equal(rig.of('pingReq')[0].packet.pingReq?.budgetMs, scale * 100 + 800)
})

t.test('the backoff delays crash detection connections only above 64 members', async (t) => {
  const dialsAfter = (members: number, ms: number): boolean => {
    const peers = Array.from({ length: members - 1 }, (_, i) => `m${i}`)
    let hasDialled = false
    const dialer = { dial: () => void (hasDialled = true) } as never
    const node = lagging(50, peers).node
    const detector = new ConnectionCrashDetector(node, dialer, core.PROFILES.lan)
    detector.changed(0)
    detector.tick(ms)
    return hasDialled
  }
  t.same([dialsAfter(64, 100), dialsAfter(65, 1_699), dialsAfter(65, 1_700)], [true, false, true])
})

t.test('a probe that outlasts its period does not count as lag', async (t) => {
  const rig = lagging(90)
  const [{ to, packet }] = rig.of('ping')
  rig.runTo(rig.now + 1_400).receive(nameOf(to), { ack: { sequence: packet.ping?.sequence } })
  t.equal(rig.runTo(rig.now).node.counters.lateTicks, 1)
})

t.test(
  'a sync waits for four backoffs, both before the first attempt and between attempts',
  async (t) => {
    const comparator = new ViewComparator(core.protocolOptions('lan'))
    const cluster = { liveCount: 16, view: { low: 1 } }
    const syncs: number[] = []
    for (let now = 10_000; now < 20_000; now += 100) {
      if (comparator.observe(now, 7, cluster, 1 as core.MemberIndex, 1_000)) syncs.push(now)
    }
    t.same(syncs, [14_500, 19_500])
  },
)
