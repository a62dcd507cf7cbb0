import t from 'tap'
import { Entity, type EntityStore, entities } from '../../../lib/entities/index.js'
import { publicOpen } from '../../../lib/entities/stores/built-in-store.js'
import { simulate } from '../../../sim/index.js'

class Item extends Entity {
  state = {}
}

t.test(
  'the types of a pool compare their databases together, whenever they have opened',
  async (t) => {
    await simulate({ nodes: 2 }, async (world) => {
      const clusters = await world.joinAll()
      const checkedAt: number[] = []
      const stores = clusters.map((_, index): EntityStore => {
        const open: EntityStore['open'] = (context) => {
          const table = world.node(index).store.entities.open(context)
          const commit: typeof table.commit = (key, etag, row) => {
            if (index === 0 && context.type === 'gyre:tokens' && row) checkedAt.push(world.now)
            return table.commit(key, etag, row)
          }
          return Object.assign(Object.create(table), { commit })
        }
        return { shared: true, open: publicOpen({ isPooled: true, open }) }
      })
      for (const name of 'abc') {
        clusters.forEach((cluster, index) => {
          const options = { store: stores[index], ring: { slots: 8 } }
          world.node(index).run(() => entities(cluster, name, Item, options))
        })
        await world.sleep(7_000)
      }
      checkedAt.length = 0
      await world.sleep(100_000)
      t.ok(checkedAt.length >= 6, `${checkedAt.length} checks`)
      t.equal(new Set(checkedAt.slice(-6)).size, 2)
    })
  },
)
