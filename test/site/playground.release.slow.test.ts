import t from 'tap'
import { PlaygroundCluster } from '../../site/playground-cluster.js'
import { keyOwnedBy, setUp } from './playground-fixture.js'

// Tests the simulated cluster behind the site's playground, and the status text that the page
// shows.

t.test('only the slots of a joining or leaving member move', async (t) => {
  const { cluster, narrator, nextStatus } = setUp(t)
  narrator.join(5)
  t.match(narrator.status, /^m6 is joining. Slots move to it as their work in progress finishes/)
  nextStatus()
  const gained = cluster.slotCountOf(5)
  t.equal(
    narrator.status,
    `m6 has joined and taken over ${gained} slots. The other ${64 - gained} did not move.`,
  )
  narrator.join(6)
  narrator.kill(6)
  t.equal(narrator.status, 'm7 has stopped. It owned no slots.')
  narrator.run(5_000)
  const owned = cluster.slotCountOf(1)
  narrator.leave(1)
  t.match(narrator.status, `m2 is leaving. It hands off its ${owned} slots as the work`)
  t.equal(nextStatus(), `m2 has left. Its ${owned} slots moved to the other five members.`)
  narrator.run(5_000)
  t.equal(cluster.stateOf(1), 'down')
})

t.test('another member relays a request when the direct link is cut', async (t) => {
  const { cluster, narrator, nextStatus } = setUp(t)
  const key = keyOwnedBy(cluster, 3)
  t.match(narrator.describeRoute(3, key), /m4 owns that slot, so it handles the request locally/)
  t.match(narrator.describeRoute(0, key), /m4 owns that slot, so m1 forwards the request to m4/)
  narrator.cut(0, 3)
  t.match(narrator.describeRoute(0, key), /m1 has no link to m4, so m2 relays the request/)
  t.match(nextStatus(), /^The link between m1 and m4 is cut. Both stay in the cluster/)
  t.same(cluster.cutLinks, [[0, 3]])
  const before = [...cluster.slotOwners]
  narrator.run(10_000)
  t.same(cluster.slotOwners, before, 'no slot has moved')
  for (const other of [1, 2, 4]) narrator.cut(other, 3)
  t.match(narrator.describeRoute(0, key), /m1 cannot reach the slot's owner/)
  narrator.run(10_000)
  t.match(
    narrator.status,
    /^The link between m5 and m4 is cut. .* partitioned, .* two owners for \d+ slots/,
  )
  narrator.heal()
  t.equal(
    narrator.status,
    'All links are restored. The members will agree on the owners within seconds.',
  )
  t.equal(nextStatus(), 'All links are restored, and each slot has one owner.')
  t.equal(cluster.splitSlotCount, 0)
})

t.test('a paused member gets its slots back when it resumes', async (t) => {
  const { cluster, narrator, nextStatus } = setUp(t)
  const owned = cluster.slotCountOf(4)
  narrator.pause(4, 4_000)
  narrator.run(10)
  t.equal(cluster.slotCountOf(4), 0)
  const slots = `${owned} slots`
  t.match(narrator.status, `m5 is paused. No member serves its ${slots}`)
  t.equal(nextStatus(), `m5 is paused. The other members have taken over its ${slots}.`)
  t.equal(nextStatus(), `m5 has resumed and is taking back its ${slots}.`)
  t.equal(nextStatus(), `m5 has resumed and owns its ${slots} again.`)
  t.equal(cluster.slotCountOf(4), owned)
})

t.test('the last member stops without a handoff when it leaves', async (t) => {
  const { cluster, narrator, nextStatus } = setUp(t)
  for (const index of [0, 1, 2, 3]) {
    narrator.kill(index)
    nextStatus()
  }
  t.match(narrator.status, /moved to the remaining member/)
  narrator.kill(4)
  t.equal(narrator.status, 'm5 was killed. No members remain.')
  narrator.join(2)
  t.equal(nextStatus(), 'm3 has joined and owns all 64 slots.')
  narrator.leave(2)
  t.equal(narrator.status, 'm3 has left. No members remain.')
  t.equal(cluster.stateOf(2), 'down')
})

t.test('a frame whose duration is not a whole number of microseconds finishes', async (t) => {
  const cluster = new PlaygroundCluster(7)
  const { world } = cluster
  const run = world.run.bind(world)
  let steps = 0
  world.run = (ms) => {
    if (++steps > 100) throw new Error('the frame does not finish')
    run(ms)
  }
  cluster.run(50.0001)
  t.equal(world.now, 50)
})
