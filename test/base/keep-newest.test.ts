import t from 'tap'
import { keepNewest } from '../../lib/base/keep-newest.js'

t.test('only the oldest entries beyond the limit are deleted', async (t) => {
  const entries = new Set(['c', 'a', 'd', 'b'])
  keepNewest(entries, 4)
  t.same([...entries], ['c', 'a', 'd', 'b'])
  keepNewest(entries, 2)
  t.same([...entries], ['d', 'b'])
})
