import t from 'tap'
import { userContext } from '../../lib/base/user-context.js'

t.test('without gyre/entities, leaving the context only runs the work', async (t) => {
  t.equal(
    userContext.leave(() => 7),
    7,
  )
})
