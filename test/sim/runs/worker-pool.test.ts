import t from 'tap'
import { EMPTY_PLAN } from '../../../sim/plans/plan.js'
import { JobRunner } from '../../../sim/runs/job-runner.js'
import { runJobs } from '../../../sim/runs/worker-pool.js'

const JOB = { plan: { ...EMPTY_PLAN, nodes: 1, durationMs: 1 }, seed: 1 }

function sweepWithError(isInterrupted: boolean): Promise<void> {
  const control = new AbortController()
  return runJobs([JOB], { jobs: 1, wallMs: Infinity, stop: control.signal }, () => {
    if (isInterrupted) control.abort()
    throw new Error('the output is closed')
  })
}

t.test('an error fails a sweep, unless the sweep has been interrupted', async (t) => {
  await t.rejects(sweepWithError(false), /the output is closed/)
  await t.resolves(sweepWithError(true))
})

t.test('a closed runner rejects further runs', async (t) => {
  const runner = new JobRunner(Infinity, false)
  await runner.close()
  await t.rejects(runner.run(JOB), /the runner has been closed/)
})
