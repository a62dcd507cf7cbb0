import { entities, memoryStore } from 'gyre/entities'
import { simulate } from 'gyre/sim'
import t from 'tap'
// @ts-expect-error -- The examples have no type declarations.
import { Part } from '../../examples/compute/primes.js'

t.test('the compute example does not start a cancelled task again', async (t) => {
  await simulate({ nodes: 1, seed: 1 }, async (world) => {
    const [[cluster], node] = [await world.joinAll(), world.node(0)]
    class StuckPart extends Part {
      position(): Promise<never> {
        return new Promise(() => {})
      }
    }
    const parts: any = node.run(() =>
      entities(cluster, 'parts', StuckPart as never, { store: memoryStore() }),
    )
    await parts.get('job/1').start('job', 0, 100)
    t.match(await parts.tasks.cancel(), { changed: 1, continued: { length: 0 } })
    await world.sleep(60_000)
    t.equal((await parts.inspect('job/1')).exists, false)
  })
})
