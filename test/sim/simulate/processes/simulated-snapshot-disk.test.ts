import { createHook } from 'node:async_hooks'
import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { simulate, type SimulatedNode } from '../../../../sim/index.js'
import { currentContext } from '../../../../sim/simulate/context/process-context.js'

t.test('voters with snapshots use no real timers or files, and repeat exactly', async (t) => {
  const folder = t.testdir()
  const resources = new Set<string>()
  const hook = createHook({ init: (_id, type) => void (currentContext() && resources.add(type)) })
  t.teardown(() => void hook.disable())
  hook.enable()
  const play = (): Promise<string> => {
    const rings: { readonly owned: readonly number[] }[] = []
    const program = async (node: SimulatedNode): Promise<void> => {
      const cluster = await node.join({ snapshot: join(folder, node.id) })
      const voters = ['node-0', 'node-1', 'node-2']
      rings[node.index] = cluster.ring('jobs', { mode: 'majority', voters, slots: 16 })
    }
    return simulate({ nodes: 3, program }, async (world) => {
      await world.sleep(5_000)
      for (const index of [0, 1]) world.start(index)
      await world.sleep(100)
      await world.until(() => rings.flatMap(({ owned }) => owned).length === 16, 20_000)
      return `${world.trace.hash} at ${world.now} ms`
    })
  }
  t.equal(await play(), await play())
  t.same(
    [...resources].filter((type) => /Timeout|^FS|^FILE/.test(type)),
    [],
  )
  t.same(readdirSync(folder), [])
})

t.test('a snapshot belongs to the disk of its node, and is lost with that disk', async (t) => {
  const options = { snapshot: '/data/snapshot', seeds: [] }
  await simulate({ nodes: 2, checks: false }, async (world) => {
    await world.join(0, { seeds: [] })
    await (await world.join(1, { snapshot: options.snapshot })).close()
    t.same(
      [0, 1].map((index) => world.node(index).disk.has(options.snapshot)),
      [false, true],
    )
    world.start(1, 'kept')
    const restarted = await world.join(1, options)
    t.equal(restarted.members.length, 2, 'the snapshot replaces the seeds')
    world.start(1, 'lost')
    await restarted.close()
    t.equal(world.node(1).disk.size, 0, 'an exited process writes nothing')
    t.equal((await world.join(1, options)).members.length, 1)
  })
})
