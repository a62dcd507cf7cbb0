import t from 'tap'
import { isUnfinished } from '../../../lib/base/status/unfinished-action.js'

t.test('an action is unfinished if its result lists anything that it has missed', async (t) => {
  for (const name of ['unconfirmed', 'silent', 'failed', 'errors', 'pending']) {
    t.equal(isUnfinished({ [name]: ['a'] }), true, name)
    t.equal(isUnfinished({ [name]: [] }), false, name)
  }
  for (const result of [undefined, null, 'done', { confirmed: ['a'] }])
    t.equal(isUnfinished(result), false)
})

t.test('a query is unfinished if a handler has failed or no member has a handler', async (t) => {
  const answered = { value: 1 }
  const unhandled = { error: 'no handler', code: 'NO_HANDLER' }
  const failed = { error: 'no reply', code: 'TIMEOUT' }
  t.equal(isUnfinished([answered, unhandled]), false)
  t.equal(isUnfinished([answered, failed]), true)
  t.equal(isUnfinished([unhandled]), true)
  t.equal(isUnfinished([]), true)
})
