import t from 'tap'
import { simulate } from '../../../sim/index.js'
import { componentsOf } from '../../support/components.js'
import { exhaustDescriptors } from '../../support/descriptor-shortage.js'

const SLOTS = 16
const SHORTAGE = 'node-0: NO_STREAMS this member has run out of file descriptors'

/** Runs an idle cluster, in which node 0 will lack descriptors. */
function withCluster({ nodes = 3, hasRing = true, hasState = false, startMs = 150_000 }, test) {
  return simulate({ nodes, durationMs: 1e9, limitMs: 1e9, checks: false }, async (world) => {
    const clusters = await world.joinAll()
    const run = { world, clusters, moves: 0, reports: new Set() }
    for (const cluster of clusters) {
      cluster.on('fault', () => {}).handle('echo', ({ body }) => body)
      if (!hasRing) continue
      const ring = cluster.ring('carts', { slots: SLOTS })
      ring.on('acquire', ({ slots }) => void (run.moves += slots.length))
      if (hasState) ring.carry({ release: () => Buffer.from('state'), acquire() {} })
    }
    // The connections that were opened at startup close in this time.
    await world.sleep(startMs)
    run.moves = 0
    const problemsOf = (cluster) =>
      cluster.status().troubles.map(({ code, message }) => {
        return `${cluster.self.id}: ${code} ${message.split(',')[0]}`
      })
    run.problems = () => clusters.flatMap(problemsOf)
    run.call = (from, to) => clusters[from].request(`node-${to}`, 'echo', Buffer.of())
    /** Records every problem that any status shows in this time. */
    run.watch = async (seconds, eachSecond) => {
      for (let second = 0; second < seconds; second++) {
        eachSecond?.().catch(() => {})
        await world.sleep(1_000)
        for (const problem of run.problems()) run.reports.add(problem)
      }
    }
    await test(run)
  })
}

// The offsets move the start of the shortage through the interval of the routine check.
for (const offsetMs of [0, 5_000]) {
  t.test(`a shortage of 59 s moves no slot without open connections (+${offsetMs} ms)`, (t) => {
    return withCluster({ startMs: 150_000 + offsetMs }, async (run) => {
      const recover = exhaustDescriptors(run.world, 0)
      await run.watch(59)
      t.same(run.problems(), [SHORTAGE])
      recover()
      await run.watch(10)
      t.same([run.moves, run.problems(), [...run.reports]], [0, [], [SHORTAGE]])
    })
  })
}

t.test('a longer shortage moves the slots, and no status ever blames a port', (t) => {
  return withCluster({}, async (run) => {
    const ring = run.clusters[0].ring('carts')
    const slots = ring.owned.length
    const recover = exhaustDescriptors(run.world, 0)
    await run.watch(90, () => Promise.all([run.call(0, 1), run.call(0, 2)]))
    t.same([ring.owned.length, run.moves], [0, slots])
    t.match(run.clusters[0].status().troubles, [{ effect: /new connection fail/, help: /leak/ }])
    recover()
    await run.watch(40)
    t.same([ring.owned.length, run.problems(), [...run.reports]], [slots, [], [SHORTAGE]])
  })
})

t.test('a longer shortage moves no slot whose state would be lost', (t) => {
  return withCluster({ hasState: true }, async (run) => {
    await run.call(1, 0)
    exhaustDescriptors(run.world, 0)
    await run.watch(90, () => run.call(1, 0))
    t.same([run.moves, run.problems()], [0, [SHORTAGE]])
  })
})

t.test('a member keeps its slots while every peer keeps calling it', (t) => {
  return withCluster({}, async (run) => {
    const callAll = () => Promise.all([run.call(1, 0), run.call(2, 0)])
    await callAll()
    exhaustDescriptors(run.world, 0)
    for (let ms = 0; ms < 120_000; ms += 200) await callAll().then(() => run.world.sleep(200))
    t.same([run.moves, run.problems()], [0, [SHORTAGE]])
  })
})

t.test('a member without rings reports the shortage until it is over', (t) => {
  return withCluster({ hasRing: false }, async (run) => {
    const recover = exhaustDescriptors(run.world, 0)
    await run.watch(30, () => run.call(0, 1))
    t.same(run.problems(), [SHORTAGE])
    recover()
    await run.watch(20)
    t.same([run.problems(), [...run.reports]], [[], [SHORTAGE]])
  })
})

t.test('a member forgets the shortage once it has no peers to test', (t) => {
  return withCluster({ nodes: 2 }, async (run) => {
    const { reachability } = componentsOf(run.clusters[0])
    const recover = exhaustDescriptors(run.world, 0)
    await run.watch(15)
    t.ok(reachability.lacksDescriptors)
    run.world.crash(1)
    await run.watch(20)
    recover()
    await run.watch(15)
    t.notOk(reachability.lacksDescriptors)
  })
})

// A failed check and the pause after it take about 5 s, so the checks can lock onto this period.
t.test('a shortage of 1 s in every 5 s moves no slot', (t) => {
  return withCluster({ startMs: 20_000 }, async (run) => {
    const { reachability } = componentsOf(run.clusters[0])
    for (let i = 0; i < 120; i++) {
      const recover = exhaustDescriptors(run.world, 0)
      await run.world.sleep(1_000)
      recover()
      // The period drifts until a check meets a shortage.
      await run.world.sleep(reachability.lacksDescriptors ? 4_000 : 4_300)
    }
    t.equal(run.moves, 0)
  })
})
