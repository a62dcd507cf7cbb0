import t from 'tap'
import { type JobState, findJobViolation } from '../../../entities/runners/job.js'

const saves = [0, 1, 2, 3].map((step) => ({ attempt: 2, step, isStale: false }))

function check(changes: Partial<JobState>, attempts = [1, 2]): string | undefined {
  return findJobViolation({ saves, ends: ['attempt 2'], isStopped: false, ...changes }, attempts)
}

t.test('the audit accepts only one end, from the last run, with its calls in order', async (t) => {
  t.equal(check({}), undefined)
  t.equal(check({ saves: [], ends: ['stopped'], isStopped: true }, []), undefined)
  t.match(check({ ends: [] }), 'has ended 0 times')
  t.match(check({ saves: [{ ...saves[0], isStale: true }] }), 'a stale run')
  t.match(check({}, [2, 2]), 'the attempts [2,2]')
  t.match(check({ saves: saves.toReversed() }), 'the steps [3,2,1,0]')
  t.match(check({}, [2, 3]), 'instead of "attempt 3"')
  t.match(check({ isStopped: true }), 'instead of "stopped"')
  t.match(check({ saves: saves.slice(0, 3) }), 'has lost calls')
})
