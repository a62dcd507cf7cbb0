import t from 'tap'
import { merged } from '../../lib/base/merged.js'

t.test('the result is a new object with the values and the order of a spread', async (t) => {
  const base = Object.freeze({ b: 1, a: 2 })
  t.equal(JSON.stringify(merged(base, { c: 3, b: 4 })), '{"b":4,"a":2,"c":3}')
})

t.test('a key named __proto__ stays data', async (t) => {
  const text = '{"__proto__":{"exits":1}}'
  for (const result of [merged(JSON.parse(text), {}), merged({}, JSON.parse(text))]) {
    t.equal(JSON.stringify(result), text)
    t.equal(result.exits, undefined)
  }
})
