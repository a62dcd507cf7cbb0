import t from 'tap'
import { Pace } from '../../../../lib/base/pace.js'
import { simulate } from '../../../../sim/index.js'

t.test('a run with a quick pace passes a hold, with or without a timeout', (t) =>
  simulate({ nodes: 2, seed: 1 }, async (world) => {
    const clusters = await world.joinAll()
    const rings = clusters.map((cluster) => cluster.ring('jobs', { slots: 1, slowestMs: 20_000 }))
    await world.sleep(5_000)
    const ring = rings.find(({ ownedCount }) => ownedCount > 0)
    const longRuns: Promise<unknown>[] = []
    let startedCount = 0
    const startLongRun = () =>
      longRuns.push(ring.run('long', () => (startedCount++, world.sleep(8_000))).catch(() => {}))
    startLongRun()
    await world.sleep(2_000)
    const left = ring.leave()
    // The slot is held once a further run has to wait.
    for (; startedCount === longRuns.length; await world.sleep(500)) startLongRun()
    const pace = new Pace()
    pace.record(1)
    const started: string[] = []
    const run = (name: string, properties, options = {}) =>
      ring
        .run(
          name,
          Object.assign(() => started.push(name), properties),
          options,
        )
        .catch(() => {})
    const runs = [
      run('unpaced', {}),
      run('paced', { pace }),
      run('limited', { pace }, { timeoutMs: 900 }),
    ]
    await world.sleep(100)
    t.same(started, ['paced', 'limited'])
    await Promise.all([...longRuns, left, ...runs])
  }),
)
