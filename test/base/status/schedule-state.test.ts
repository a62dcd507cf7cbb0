import t from 'tap'
import {
  describeSchedules,
  pausedSchedulesCaveat,
  scheduleState,
} from '../../../lib/base/status/schedule-state.js'

t.test('a pause does not hide the failures of a run', async (t) => {
  t.equal(scheduleState({ currentRunFailures: 1 }), 'failing (1 attempt)')
  t.equal(scheduleState({ currentRunFailures: 2, paused: 1 }), 'paused and failing (2 attempts)')
})

t.test('the caveat names the first paused schedule, and counts the others', async (t) => {
  const caveatOf = (...names: string[]) => {
    const paused = names.map((name) => [name, { paused: 1 }] as const)
    return pausedSchedulesCaveat(new Map([['idle', {}], ...paused]))
  }
  t.equal(caveatOf(), undefined)
  t.equal(caveatOf('a'), 'the schedule "a" is paused')
  t.equal(caveatOf('a', 'b', 'c'), 'the schedule "a" and 2 more are paused')
})

t.test('a few schedules are all named', async (t) => {
  t.equal(describeSchedules(['a', 'b']), 'schedules "a", "b" are')
})
