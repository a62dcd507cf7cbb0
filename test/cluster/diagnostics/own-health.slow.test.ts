import t from 'tap'
import { simulate } from '../../../sim/index.js'

const program = async (node) => void (await node.join())

/** Blocks the first member briefly in each period, as a busy machine does. */
async function lag(world, seconds) {
  for (let second = 0; second < seconds; second++) {
    world.stall(0, 900)
    await world.sleep(1_000)
  }
}

function statusOf(world) {
  const node = world.node(0)
  return node.run(() => node.cluster.status())
}

const isSlow = (world) => statusOf(world).troubles.some(({ code }) => code === 'SLOW')

t.test('the score that a member has collected alone does not make it slow', async (t) => {
  await simulate({ nodes: 2, program }, async (world) => {
    await world.sleep(5_000)
    world.kill(1)
    await world.until(() => statusOf(world).alone, 60_000)
    await lag(world, 60)
    world.start(1)
    await world.until(() => !statusOf(world).alone, 60_000)
    t.ok(statusOf(world).health > 5, 'the failure detector keeps its score')
    let slowSeconds = 0
    for (let second = 0; second < 60; second++) {
      slowSeconds += Number(isSlow(world))
      await world.sleep(1_000)
    }
    t.same([slowSeconds, statusOf(world).health], [0, 0])
  })
})

t.test('a member that its peers keep suspecting is slow', async (t) => {
  await simulate({ nodes: 3, program }, async (world) => {
    await world.sleep(5_000)
    for (let round = 0; round < 30 && !isSlow(world); round++) {
      world.freeze(0, 2_500)
      await world.sleep(2_600)
    }
    t.match(statusOf(world).troubles, [{ message: /node-0 is slow or has a poor network/ }])
  })
})
