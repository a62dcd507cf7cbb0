import t, { type Test } from 'tap'
import { PlayedCluster } from '../../site/playground-cluster.js'
import { Visit } from '../../site/action-narrator.js'

// The cluster that visitors of the site play with, and what the page says about it.

interface Played {
  readonly cluster: PlayedCluster
  readonly visit: Visit
  /** Runs the cluster until its story is another one, and returns that. */
  next(): string
}

function played(t: Test): Played {
  const cluster = new PlayedCluster({ seed: 7 })
  const visit = new Visit({ cluster })
  const next = (): string => {
    const { story } = visit
    const endMs = cluster.world.now + 20_000
    while (visit.story === story && cluster.world.now < endMs) visit.run(50)
    return visit.story
  }
  t.equal(visit.story, 'The members find each other.')
  t.equal(next(), 'Each of the 64 slots has one owner.')
  return { cluster, visit, next }
}

/** A key that a member owns. */
function keyOf(cluster: PlayedCluster, owner: number): string {
  const keys = Array.from({ length: 1_000 }, (_, i) => `user ${i}`)
  return keys.find((key) => cluster.wayOf(0, key).owner === owner) as string
}

t.test('after a kill each slot has one live owner again', async (t) => {
  const { cluster, visit, next } = played(t)
  const had = cluster.countOf(2)
  const key = keyOf(cluster, 2)
  visit.kill(2)
  visit.run(10)
  t.equal(visit.story, `m3 was killed: its ${had} slots have no owner until the others notice.`)
  t.match(visit.tellWay(0, key), /whose owner m1 does not reach: the request waits/)
  t.equal(visit.tellWay(2, key), 'm3 is not in the ring.')
  t.match(
    next(),
    new RegExp(`^m3 was killed: within 0.\\d s its ${had} slots moved to the other four`),
  )
  t.ok(cluster.holders.every((holder) => cluster.world.up(holder)))
  t.equal(cluster.twice, 0)
  t.equal(visit.gainOf(2), -had)
  t.equal(cluster.movedAtMs.filter((at) => at > 0).length, had, 'no other slot has moved')
})

t.test('members join and leave, and only their slots move', async (t) => {
  const { cluster, visit, next } = played(t)
  visit.join(5)
  t.match(visit.story, /^m6 joins: slots move to it, each once its work has ended/)
  next()
  const got = cluster.countOf(5)
  t.equal(visit.story, `m6 has joined: ${got} slots moved to it, the other ${64 - got} stayed.`)
  visit.join(6)
  visit.kill(6)
  t.equal(visit.story, 'm7 has ended. It had no slots.')
  visit.run(5_000)
  const had = cluster.countOf(1)
  visit.leave(1)
  t.match(visit.story, `m2 leaves: its ${had} slots move to the others, each once`)
  t.match(next(), `m2 has left: its ${had} slots moved to the other five, each once`)
  visit.run(5_000)
  t.equal(cluster.stateOf(1), 'down')
})

t.test('a request goes over another member where a link is cut', async (t) => {
  const { cluster, visit, next } = played(t)
  const key = keyOf(cluster, 3)
  t.match(visit.tellWay(3, key), /which m4 owns itself: it answers at once/)
  t.match(visit.tellWay(0, key), /which m4 owns: m1 sends the request to m4/)
  visit.cut(0, 3)
  t.match(visit.tellWay(0, key), /m1 has no link to m4, so m2 passes the request on/)
  t.match(next(), /^The link m1 – m4 is cut. All stay members/)
  t.same(cluster.cutLinks, [[0, 3]])
  const before = [...cluster.holders]
  visit.run(10_000)
  t.same(cluster.holders, before, 'no slot has moved')
  for (const other of [1, 2, 4]) visit.cut(other, 3)
  t.match(visit.tellWay(0, key), /whose owner m1 does not reach/)
  visit.run(10_000)
  t.match(visit.story, /^The link m5 – m4 is cut. .* cut off from each other: \d+ slots have two/)
  visit.heal()
  t.equal(visit.story, 'All links work again: within seconds the members agree.')
  t.equal(next(), 'All links work again, and each slot has one owner.')
  t.equal(cluster.twice, 0)
})

t.test('a member that stands still gets its slots back', async (t) => {
  const { cluster, visit, next } = played(t)
  const had = cluster.countOf(4)
  visit.hang(4, 4_000)
  visit.run(10)
  t.equal(cluster.countOf(4), 0)
  const slots = `${had} slots`
  t.match(visit.story, `m5 stands still: nobody does the work of its ${slots}`)
  t.equal(next(), `m5 stands still: the others have its ${slots}.`)
  t.equal(next(), `m5 runs again, and gets its ${slots} back.`)
  t.equal(next(), `m5 stood still, runs again, and has its ${slots} back.`)
  t.equal(cluster.countOf(4), had)
})

t.test('the last member has nobody to hand its slots to', async (t) => {
  const { cluster, visit, next } = played(t)
  for (const index of [0, 1, 2, 3]) {
    visit.kill(index)
    next()
  }
  t.match(visit.story, /moved to the other one/)
  visit.kill(4)
  t.equal(visit.story, 'm5 was killed: no member is left.')
  visit.join(2)
  t.equal(next(), 'm3 has joined, and owns all 64 slots.')
  visit.leave(2)
  t.equal(visit.story, 'm3 has left: no member is left.')
  t.equal(cluster.stateOf(2), 'down')
})

t.test('a frame whose duration is not a whole number of microseconds finishes', async (t) => {
  const cluster = new PlayedCluster({ seed: 7 })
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
