import { createRequire, Module } from 'node:module'
import * as esmBuild from 'node-cron'
import t from 'tap'
import { runsOnRing } from '../../../lib/adapters/cron/index.js'
import { simulate } from '../../../sim/index.js'
import { withRings } from '../../cluster/rings/with-rings.js'

const commonJsBuild = createRequire(import.meta.url)('node-cron')
const logger = { info() {}, warn() {}, error() {}, debug() {} }

/** Schedules a job for every minute on three members, and stops the owner's task during a run. */
function stopOwner(cron, { afterMs, work, ...options }, test) {
  return simulate({ nodes: 3, seed: 1, durationMs: 3e6 }, async (world) => {
    const clusters = await world.joinAll()
    const rings = clusters.map((cluster) => cluster.ring('cron', { slots: 8 }))
    await Promise.all(rings.map((ring) => ring.settled()))
    const [runs, faults] = [[], []]
    for (const cluster of clusters) cluster.on('fault', (error) => faults.push(error))
    const tasks = rings.map((ring, index) => {
      const run = () => (runs.push(index), work?.(world))
      const coordinated = { name: 'report', distributed: true, runCoordinator: runsOnRing(ring) }
      return world.node(index).run(() => {
        return cron.schedule('* * * * *', run, { ...coordinated, ...options, logger })
      })
    })
    const owner = rings.findIndex((ring) => ring.owns('report'))
    await new Promise((resolve) => tasks[owner].once('execution:started', resolve))
    await world.sleep(afterMs)
    tasks[owner].stop()
    await test({ world, runs, faults, owner })
    for (const task of tasks) task.destroy()
  })
}

for (const [name, cron] of Object.entries({ ESM: esmBuild, CommonJS: commonJsBuild })) {
  t.test(`a task that is stopped during its random delay releases the job (${name})`, (t) => {
    const options = { afterMs: 1, maxRandomDelay: 20_000 }
    return stopOwner(cron, options, async ({ world, runs, faults, owner }) => {
      await world.sleep(630_000)
      t.equal(runs.length, 10)
      t.notOk(runs.includes(owner))
      t.same(faults, [])
    })
  })
}

t.test('a stopped task still blocks the job while it runs, and a long run is reported', (t) => {
  const work = (world) => world.sleep(600_000)
  const options = { afterMs: 21_000, maxRandomDelay: 20_000, noOverlap: true, work }
  return stopOwner(esmBuild, options, async ({ world, runs, faults, owner }) => {
    await world.sleep(240_000)
    t.same(faults, [])
    await world.sleep(300_000)
    t.same(runs, [owner])
    t.equal(faults.length, 1)
    t.match(faults[0], { code: 'DEADLINE', message: /"report" are being skipped/ })
    await world.sleep(150_000)
    t.equal(runs.length, 2)
  })
})

t.test('a job runs if node-cron cannot be found, as in a bundled program', (t) =>
  withRings(1, {}, async (_world, _clusters, [ring]) => {
    const { _resolveFilename: resolve } = Module
    const lookups = t.capture(Module, '_resolveFilename', (name, ...rest) =>
      resolve(name.replace('node-cron', 'missing-package'), ...rest),
    )
    t.ok(await runsOnRing(ring).shouldRun(`report:${new Date().toISOString()}`, 30_000))
    t.match(lookups(), [{ args: ['node-cron'], threw: true }])
  }),
)
