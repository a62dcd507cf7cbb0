import t from 'tap'
import { attempt, parseJson, propertyOf } from '../../lib/base/attempt.js'

function fail(): never {
  throw new Error('the work has failed')
}

t.test('an attempt returns the result of its work, or undefined if the work throws', async (t) => {
  t.strictSame([attempt(() => 0), attempt(fail)], [0, undefined])
})

t.test('text that is not JSON is parsed as undefined', async (t) => {
  t.strictSame(['{"a":1}', 'null', '{', ''].map(parseJson), [{ a: 1 }, null, undefined, undefined])
})

t.test('a property that cannot be read is undefined', async (t) => {
  const values = [{ code: 'X' }, null, Object.defineProperty({}, 'code', { get: fail })]
  const codes = values.map((value) => propertyOf(value, 'code'))
  t.strictSame(codes, ['X', undefined, undefined])
})
