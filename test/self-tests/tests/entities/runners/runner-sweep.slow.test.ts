import t from 'tap'
import { RunTable } from '../../../../../lib/entities/tasks/runner/run-table.js'
import { RUNNER_FAULTS } from '../../../entities/runners/runner-faults.js'
import type { Simulation } from '../../../../../sim/index.js'
import { replace } from '../../../plants/plant.js'
import { RUNNER_PLANTS } from '../../../plants/runner-plants.js'
import { runnerCheck } from '../../../entities/entity-sweeps.js'
import { type Finding, testBugs, violationOf } from '../bug-search.js'

// `npm run test:soak -- entities-runners` runs 500 seeds.

function during(name: string, ms: number): Simulation {
  const fault = RUNNER_FAULTS.find((one) => one.name === name)!
  return runnerCheck({ ...fault, inject: (target) => fault.inject({ ...target, ms }) })
}

const CALM = runnerCheck({ name: 'no fault', isUnambiguous: true, inject: async () => {} })
/** The first order that a runner receives from another member is lost, although both stay alive. */
const LOST_START: Simulation = {
  ...CALM,
  main(world) {
    const restore = replace(RunTable, 'start', (start) => {
      return function (order, owner, follower) {
        if (follower !== undefined) return start.call(this, order, owner, follower)
        restore()
        return true
      }
    })
    return CALM.main(world)
  },
}

const FINDINGS: Readonly<Record<string, Finding>> = {
  'stores-late-outcomes': [during('a pause of the runner', 20_000), /has ended 2 times/],
  'trusts-any-runner': [during('a pause of the runner', 3_000), /was changed by a stale run/],
  'trusts-live-runners': [LOST_START, /was forgotten/],
  'restarts-adopted-runs': [
    during('a kill of the owner', 300),
    /has run again, although its runner/,
  ],
}

t.test('a task on another member ends once through each fault', async (t) => {
  for (const [at, { name }] of RUNNER_FAULTS.entries()) {
    const seed = 1 + at + (at % 3) * RUNNER_FAULTS.length
    t.equal(await violationOf('entities-runners', seed), undefined, `${name} (seed ${seed})`)
  }
})

testBugs(RUNNER_PLANTS, FINDINGS)
