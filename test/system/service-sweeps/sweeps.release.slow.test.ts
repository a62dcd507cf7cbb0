import t from 'tap'
import { sweep } from './sweep-process.js'

// These ranges contain every kind of change and of fault, and take minutes. CI runs their first seeds.

t.test('no kind of planned change fails a request or loses state', async (t) => {
  // The range alone reopens a ring too rarely.
  const { code, output } = await sweep('changes', '1..101', '123', '--min-count', '3')
  t.equal(code, 0, output)
})

t.test('no kind of fault loses the state of a healthy member', async (t) => {
  const { code, output } = await sweep('faults', '1..90', '--min-count', '1')
  t.equal(code, 0, output)
})
