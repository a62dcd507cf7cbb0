// A counter with a lost-update bug: another node can write between one node's read and its write.
import { simulation } from 'gyre/sim'

const swarm = { faults: 3, fromMs: 1_000, untilMs: 2_000 }

export default simulation({ nodes: 4, swarm, durationMs: 3_000 }, async (world) => {
  await world.joinAll()
  const add = async (index) => {
    const { store } = world.node(index)
    const count = Number((await store.get('count')) ?? 0)
    await store.set('count', count + 1)
  }
  await Promise.all([add(0), add(1)])
  await world.healed()
  const count = await world.node(2).store.get('count')
  if (count !== 2) throw new Error(`2 additions, and the count is ${count}`)
})
