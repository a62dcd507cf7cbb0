import { entities, memoryStore } from 'gyre/entities'
import { simulate } from 'gyre/sim'
import t from 'tap'
// @ts-expect-error -- The examples have no type declarations.
import { Part } from '../../examples/compute/primes.js'
// @ts-expect-error -- The examples have no type declarations.
import { Delivery } from '../../examples/webhooks/delivery.js'

t.test('the examples do not start a cancelled task again', async (t) => {
  await simulate({ nodes: 1, seed: 1 }, async (world) => {
    const [[cluster], node] = [await world.joinAll(), world.node(0)]
    let requests = 0
    node.serve(() => (requests++, new Promise(() => {})))
    const env = { receiver: 'http://node-0/' }
    const deliveries: any = node.run(() =>
      entities(cluster, 'deliveries', Delivery, { store: memoryStore(), env }),
    )
    await deliveries.get('acme/1').submit('{}')
    await world.sleep(1_000)
    t.match(await deliveries.tasks.cancel(), { changed: 1 })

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
    t.match([requests, await deliveries.get('acme/1').progress()], [1, { status: 'cancelled' }])
    t.equal((await parts.inspect('job/1')).exists, false)
  })
})
