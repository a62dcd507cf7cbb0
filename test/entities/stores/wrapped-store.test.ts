import t from 'tap'
import {
  Entity,
  type EntityStore,
  type KeyPage,
  type KeyPageRequest,
} from '../../../lib/entities/index.js'
import { StoreInContext } from '../../../lib/entities/store-in-context.js'
import { withMembers } from '../members.js'

class Cart extends Entity {
  state = 0
  add(): void {
    this.state++
  }
}

/** Adds a namespace to each key, and inherits everything else from the store and its table. */
function namespaced(store: EntityStore, translate = (page: KeyPageRequest) => page): EntityStore {
  const own = ({ keys, cursor }: KeyPage): KeyPage => ({
    keys: keys.map((key) => key.slice(2)),
    cursor,
  })
  return {
    ...store,
    open(context) {
      const table = store.open(context)
      return {
        ...table,
        load: (key) => table.load(`a:${key}`),
        commit: (key, ...rest) => table.commit(`a:${key}`, ...rest),
        due: (now, page) => table.due(now, page).then(own),
        keys: (page) => table.keys(translate(page)).then(own),
      }
    },
  }
}

t.test('a search by prefix finds its keys through a wrapper that changes them', (t) => {
  return withMembers(1, async (members, world) => {
    const inner = world.node(0).store.entities
    const prefixes: unknown[] = []
    const translate = (page: KeyPageRequest): KeyPageRequest => {
      prefixes.push(page.prefix)
      return { ...page, prefix: `a:${page.prefix}` }
    }
    const stores = [namespaced(inner), { ...namespaced(inner, translate), acceptsPrefix: true }]
    for (const [at, store] of stores.entries()) {
      const carts = members.openOn(0, `carts${at}`, Cart, { store })
      for (const key of ['eu/1', 'eu/2', 'us/1']) await carts.get(key).add()
      const keys: string[] = []
      for await (const key of carts.keys({ prefix: 'eu/' })) keys.push(key)
      t.same(keys, ['eu/1', 'eu/2'])
    }
    t.same(prefixes, ['eu/'])
  })
})

t.test('only a built-in store that is not wrapped receives all filters', async (t) => {
  const open = () => ({ filtersKeys: true, keys: async (page: object) => page }) as never
  const builtIn = { open, builtInOpen: open }
  const wrapper = { ...builtIn, open: () => open() }
  const page = { limit: 1, prefix: 'eu/', containing: 'tasks' }
  const results = [builtIn, wrapper, { ...wrapper, acceptsPrefix: true }].map(async (store) => {
    const table = new StoreInContext(store).bind(open())
    return [table.filtersKeys, await table.keys(page)]
  })
  t.same(await Promise.all(results), [
    [true, page],
    [false, { limit: 1 }],
    [false, { limit: 1, prefix: 'eu/' }],
  ])
})
