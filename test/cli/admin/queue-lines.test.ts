import t from 'tap'
import { jobLines, keyLines, queueLines } from '../../../lib/cli/admin/queue-lines.js'

const command = (...words) => words.join(' ')

t.test('a cluster without queues says so', async (t) => {
  t.same(queueLines([]), ['no running member has a queue'])
})

t.test('the list of keys names silent members, and advises a replay', async (t) => {
  const counts = { type: 'mails', waiting: 0, running: 0, failing: 0, setAside: 2, gaps: [] }
  const keys = [{ key: 'ann', jobs: 0, setAside: 2, notes: [] }]
  const text = keyLines(counts, { keys, silent: ['m2'] }, command).join('\n')
  t.match(text, / ann +0 +- +- +2/m)
  t.match(text, /the keys of m2 are missing[^]* set aside, run:\n {2}replay$/)
})

t.test('the jobs of a key say what is not shown', async (t) => {
  const job = { id: 'a', at: Date.now(), data: '1' }
  const key = {
    type: 'mails',
    key: 'ann',
    owner: 'm1',
    obstacles: [],
    current: { ...job, hasEnded: true, attempts: 2, runner: 'm3' },
    waiting: { total: 9, jobs: [job], error: 'a page is missing' },
    setAside: { total: 0, jobs: [] },
  }
  const text = jobLines(key, command).join('\n')
  t.match(text, /state +ending\s+attempts +2, now on member "m3"/)
  t.match(text, 'waiting: 9, of which 1 are shown; cannot read further: a page is missing')
})
