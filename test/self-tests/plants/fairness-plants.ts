import { GyreError } from '../../../lib/base/error.js'
import { FunctionWorker } from '../../../lib/entities/tasks/owner/function-worker.js'
import { RunMonitor } from '../../../lib/entities/tasks/owner/run-monitor.js'
import { RunnerSearch } from '../../../lib/entities/tasks/owner/runner-search.js'
import { TaskGroups } from '../../../lib/entities/tasks/owner/task-groups.js'
import { TaskWorker } from '../../../lib/entities/tasks/owner/task-worker.js'
import { RunnerHealth } from '../../../lib/entities/tasks/runner/runner-health.js'
import { type Plant, replace } from './plant.js'

const finds = ['entities-fairness']

/** One bug for each rule that protects healthy tasks from the trouble beside them. */
export const FAIRNESS_PLANTS: readonly Plant[] = [
  {
    name: 'trusts-failing-runners',
    says: 'a runner whose attempts keep failing takes as many tasks as it can',
    finds,
    plant: () => replace(RunnerHealth, 'healthStateOf', () => () => 'healthy'),
  },
  {
    name: 'never-forgives-runners',
    says: 'the runners pause although all of them fail alike',
    finds,
    plant: () => replace(RunnerSearch, 'insistIfAllFail', () => () => {}),
  },
  {
    name: 'ignores-task-groups',
    says: 'the oldest task goes first whatever its group',
    finds,
    plant: () => replace(TaskGroups, 'groupOf', () => () => ''),
  },
  {
    name: 'counts-rare-crashes',
    says: 'the length of a run does not reduce the weight of its crash',
    finds,
    plant: () => {
      return replace(TaskWorker, 'commitProposal', (commitProposal) => {
        return function (changes) {
          return commitProposal.call(this, (task) => ({ ...changes(task), claimedAt: undefined }))
        }
      })
    },
  },
  {
    name: 'trusts-isolated-owners',
    says: 'an owner that is cut off removes the claims of the runners that it cannot reach',
    finds,
    plant: () => replace(RunMonitor, 'isExcused', () => () => false),
  },
  {
    name: 'reports-limited-runs',
    says: 'a run is reported as stuck although it is within its time limit',
    finds,
    plant: () => {
      return replace(FunctionWorker, 'reportStall', () => {
        return function () {
          this.report(new GyreError('BUSY', 'the task may be hanging'), 0)
        }
      })
    },
  },
]
