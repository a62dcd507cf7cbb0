import t from 'tap'
import { sessions } from '../net/sessions.js'

t.test('the sessions example keeps its counts through a rolling restart and a crash', (t) => {
  return sessions(t, 4)
})
