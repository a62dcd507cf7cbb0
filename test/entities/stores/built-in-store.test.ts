import t from 'tap'
import { builtInOf, publicOpen } from '../../../lib/entities/stores/built-in-store.js'

t.test('a store is built in only while nothing can come between gyre and its tables', async (t) => {
  const uses: unknown[] = []
  const builtIn = { isPooled: true, open: (_: unknown, use?: unknown) => uses.push(use) as never }
  const store = { open: publicOpen(builtIn) }
  const open = (...args: [never]) => store.open(...args)
  const wrappers = {
    spread: { ...store, open },
    inheritance: Object.assign(Object.create(store), { open }),
    binding: { open: store.open.bind(store) },
    'a deep proxy': new Proxy(store, { get: (target) => new Proxy(target.open, {}) }),
  }
  for (const [kind, wrapper] of Object.entries(wrappers))
    t.equal(builtInOf(wrapper), undefined, kind)
  t.equal(builtInOf(store), builtIn)
  t.equal(builtInOf({ ...store, description: 'renamed' }), builtIn)
  Reflect.apply(store.open, store, [{}, {}])
  t.same(uses, [undefined], 'a wrapper cannot claim direct use')
})
