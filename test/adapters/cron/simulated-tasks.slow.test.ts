import { join } from 'node:path'
import { simulate } from 'gyre/sim'
import t from 'tap'

const SERVICE = `
  const { schedule } = require('node-cron')
  require('gyre').joinCluster({ id: process.env.HOSTNAME }).then((cluster) => {
    const voters = ['node-0', 'node-1', 'node-2']
    const ring = cluster.on('fault', () => {}).ring('cron', { slots: 8, mode: 'majority', voters })
    const runCoordinator = require('gyre/cron').runsOnRing(ring)
    const options = { name: 'report', distributed: true, runCoordinator }
    const task = schedule('*/30 * * * * *', ({ date }) => console.log(+date), options)
    process.on('SIGTERM', () => task.stop())
  })`

t.test('a stopped task does not affect the tasks of the next simulation', async (t) => {
  const file = join(t.testdir({ 'main.cjs': SERVICE }), 'main.cjs')
  for (const isStopped of [true, false]) {
    await simulate({ nodes: 3, seed: 1, program: (node) => node.exec(file) }, async (world) => {
      const dueAt = Math.ceil((Date.now() + 15_000) / 30_000) * 30_000
      await world.sleep(dueAt - Date.now() - 10)
      void world.sleep(20_000).then(world.partition([[0], [1], [2]]))
      await world.sleep(12_000)
      if (isStopped) for (const node of [0, 1, 2]) void world.stop(node)
      await world.sleep(17_000)
      const output = [0, 1, 2].flatMap((node) => world.node(node).output)
      t.equal(output.includes(String(dueAt)), !isStopped)
    })
  }
})
