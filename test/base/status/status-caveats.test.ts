import t from 'tap'
import { pausedTypesCaveat } from '../../../lib/base/status/status-caveats.js'

t.test('the caveat for paused types names the first type and counts the others', async (t) => {
  t.equal(pausedTypesCaveat(['order']), 'all tasks of "order" are paused')
  t.equal(pausedTypesCaveat(['order', 'cart']), 'all tasks of "order" and of 1 more are paused')
})
