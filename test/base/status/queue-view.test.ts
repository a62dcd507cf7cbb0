import t from 'tap'
import {
  affectedBy,
  changeAllKeys,
  countsOf,
  describeResult,
  formatCount,
  jobState,
} from '../../../lib/base/status/queue-view.js'

const countsWith = (...all) =>
  countsOf({
    type: 'mails',
    members: all.map((gauges, at) => ({ member: `m${at}`, gauges })),
    silent: [],
  })

t.test('the counts are lower bounds if a member runs an earlier release', async (t) => {
  const counts = countsWith({ queuedJobs: 5, runningJobs: 2 }, { queuedJobs: 100 })
  t.equal(formatCount(counts.waiting, counts), '≥ 3')
  t.same(counts.gaps, ['the share of m1 is missing (an earlier release of gyre)'])
})

t.test('the pause of a group leaves a queue partly paused', async (t) => {
  t.equal(countsWith({ runningJobs: 0, taskPauses: 1 }).pause, 'partly paused')
})

t.test('a job can be failing and running', async (t) => {
  const state = jobState({ failures: 2, runningSince: 7 }, (at) => `${at} s`)
  t.equal(state, 'failing (2 attempts), running for 7 s')
})

t.test('only clearing a key affects its unfinished jobs', async (t) => {
  const jobs = { waiting: { total: 10 }, setAside: { total: 100 } }
  t.equal(affectedBy('discard', { ...jobs, current: {} }), 100)
  t.equal(affectedBy('clear', jobs), 110)
  t.equal(affectedBy('clear', { ...jobs, current: {} }), 111)
})

t.test('an action that has changed nothing names the reason', async (t) => {
  t.equal(describeResult('clear', 0), 'nothing changed, because the key has no jobs')
})

t.test('a change of all keys gives up during an outage', async (t) => {
  const tasks = Array.from({ length: 1_000 }, (_, key) => ({ key: `${key}` }))
  const endpoint = {
    get: async () => ({ tasks, unreadable: [] }),
    change: () => Promise.reject(new Error('the store is down')),
  }
  const { changed, errors } = await changeAllKeys(endpoint, 'replay')
  t.same([changed, errors[0]], [0, 'the store is down'])
  t.ok(errors.length <= 32, `${errors.length} attempts`)
})
