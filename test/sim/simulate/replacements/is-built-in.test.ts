import t from 'tap'
import { isBuiltIn } from '../../../../sim/simulate/replacements/is-built-in.js'

const SOURCE = /new Timeout\(/

t.test('a function is built in if it has the expected source or is native', async (t) => {
  t.ok(isBuiltIn(setTimeout, SOURCE))
  t.ok(isBuiltIn(new Proxy(setTimeout, {}), SOURCE))
})

t.test('a stub is not built in, even if it prints as native code', async (t) => {
  const stub = (): void => {}
  const mocked = new Proxy(
    Object.assign(() => {}, { mock: {} }),
    {},
  )
  for (const value of [undefined, stub, stub.bind(null), mocked]) {
    t.equal(isBuiltIn(value, SOURCE), false)
  }
})
