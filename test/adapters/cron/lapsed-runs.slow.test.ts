import { schedule } from 'node-cron'
import t from 'tap'
import { runsOnRing } from '../../../lib/adapters/cron/index.js'
import { simulate } from '../../../sim/index.js'

const RING = { slots: 8, mode: 'majority', voters: ['node-0', 'node-1', 'node-2'] }
const logger = { info() {}, warn() {}, error() {}, debug() {} }

/**
 * Runs a job every 30 s, and separates all members just before a run. Returns the due times of the
 * runs since then, in seconds and in the order in which the runs have started.
 */
function runsAround({ outageMs, noOverlap = false, workMs = 0, end = undefined, endMs = 0 }) {
  return simulate({ nodes: 3, seed: 1, limitMs: 1e6 }, async (world) => {
    const clusters = await world.joinAll()
    const rings = clusters.map((cluster) => cluster.on('fault', () => {}).ring('cron', RING))
    await Promise.all(rings.map((ring) => ring.settled()))
    const dueAt = Math.ceil(Date.now() / 30_000) * 30_000
    const runs = []
    const run = ({ date }) => (runs.push((date - dueAt) / 1_000), world.sleep(workMs))
    const tasks = rings.map((ring, index) => {
      const coordinated = { name: 'report', distributed: true, runCoordinator: runsOnRing(ring) }
      const options = { ...coordinated, noOverlap, logger }
      return world.node(index).run(() => schedule('*/30 * * * * *', run, options))
    })
    await world.sleep(dueAt - Date.now() - 10)
    void world.sleep(outageMs).then(world.partition([[0], [1], [2]]))
    await world.sleep(endMs)
    if (end) for (const task of tasks) task[end]()
    await world.sleep(62_000 - endMs)
    for (const task of tasks) task.destroy()
    return runs
  })
}

t.test('a run that has waited for a new lease starts before the next run', async (t) => {
  for (const noOverlap of [false, true]) {
    for (const outageMs of [31_000, 33_000])
      t.same(await runsAround({ outageMs, noOverlap }), [0, 30, 60])
  }
})

t.test('a run no longer waits for a new lease once its task has ended', async (t) => {
  t.same(await runsAround({ outageMs: 25_000, end: 'stop', endMs: 12_000 }), [])
  t.same(await runsAround({ outageMs: 25_000, end: 'destroy', endMs: 1_000 }), [])
})

t.test('with noOverlap, a late run delays the next run instead of displacing it', async (t) => {
  t.same(await runsAround({ outageMs: 31_000, noOverlap: true, workMs: 200 }), [0, 30, 60])
  t.same(await runsAround({ outageMs: 20_000, noOverlap: true, workMs: 12_000 }), [0, 30, 60])
})
