import t from 'tap'
import { PROBLEMS_TOPIC } from '../../../lib/base/status/problems-topic.js'
import type { Cluster } from '../../../lib/index.js'
import { simulate } from '../../../sim/index.js'

type World = Parameters<Parameters<typeof simulate>[1]>[0]

const PROBLEM = {
  code: 'ALARMS_FAILING',
  message: 'alarms keep failing',
  effect: 'their work is not being done',
  help: 'fix the cause',
  urgent: true,
}
const REPORT = { adapter: 'entities', name: 'carts', problems: [PROBLEM], at: 10 }

async function announce(world: World, from: Cluster, report: unknown): Promise<void> {
  const text = typeof report === 'string' ? report : JSON.stringify(report)
  await from.broadcast(PROBLEMS_TOPIC, Buffer.from(text))
  await world.sleep(1_000)
}

function ringsOf(cluster: Cluster): unknown[] {
  const { troubles } = cluster.status()
  return troubles.filter(({ code }) => code === PROBLEM.code).map(({ ring }) => ring)
}

t.test('a problem that several members broadcast is listed once, until it expires', async (t) => {
  await simulate({ nodes: 3, seed: 1 }, async (world) => {
    const [a, b, c] = await world.joinAll()
    await announce(world, a, REPORT)
    t.match(c.status().troubles, [{ ...PROBLEM, ring: 'carts', members: { length: 0 } }])
    t.same(ringsOf(a), [], "the sender's own status is more recent than its broadcast")
    await announce(world, b, REPORT)
    await announce(world, b, { ...REPORT, name: 'games' })
    t.same(ringsOf(c), ['carts', 'games'])
    await world.sleep(45_000)
    t.same(ringsOf(c), [])
  })
})

t.test('an outdated or malformed broadcast is ignored', async (t) => {
  await simulate({ nodes: 2, seed: 1 }, async (world) => {
    const [a, b] = await world.joinAll()
    b.on('fault', (error) => t.error(error))
    await announce(world, a, REPORT)
    await announce(world, a, { adapter: 'entities', name: 'carts', at: 12 })
    const malformed = ['{', 'null', { ...REPORT, at: '13' }, { ...REPORT, at: 13, problems: [{}] }]
    for (const report of [{ ...REPORT, at: 11 }, ...malformed]) {
      await announce(world, a, report)
      t.same(b.status().troubles, [], JSON.stringify(report))
    }
  })
})

t.test('the problems of a process disappear when it leaves or restarts', async (t) => {
  await simulate({ nodes: 3, seed: 1 }, async (world) => {
    const [a, b, c] = await world.joinAll()
    await announce(world, b, REPORT)
    await announce(world, c, { ...REPORT, name: 'games' })
    await b.leave()
    await world.sleep(1_000)
    t.same(ringsOf(a), ['games'])
    world.crash(2)
    world.start(2)
    await world.join(2)
    await world.sleep(3_000)
    t.same([a.member(c.id)?.state, ringsOf(a)], ['alive', []])
  })
})
