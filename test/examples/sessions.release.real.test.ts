import t from 'tap'
import { sessions } from './sessions.js'

t.test('the visit counter keeps its counts through a rolling restart and a crash', (t) => {
  return sessions(t, 4)
})
