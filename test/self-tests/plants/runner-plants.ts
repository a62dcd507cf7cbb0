import { FunctionWorker } from '../../../lib/entities/tasks/owner/function-worker.js'
import { RunMonitor } from '../../../lib/entities/tasks/owner/run-monitor.js'
import { RunService } from '../../../lib/entities/tasks/owner/run-service.js'
import type { WorkEdit } from '../../../lib/entities/work/work-host.js'
import { type Plant, replace } from './plant.js'

const finds = ['entities-runners']

/** One bug for each guarantee of a task that runs away from its owner. */
export const RUNNER_PLANTS: readonly Plant[] = [
  {
    name: 'stores-late-outcomes',
    says: 'an owner stores the outcome of a run whose task has already ended',
    finds,
    plant: () => {
      return replace(RunService, 'serve', (serve) => {
        return async function (request) {
          const response = await serve.call(this, request)
          if (response !== null || request.type !== 'report' || !request.end) return response
          const { key, end } = request
          const task = [{ id: 'late', args: [], startedAt: 0, attempt: 1, outcome: end.outcome }]
          const edit: WorkEdit = ({ tasks = { task } }) => ({ tasks })
          await this['context'].host.request(key, { kind: 'edit', edit })
          return response
        }
      })
    },
  },
  {
    name: 'trusts-any-runner',
    says: 'an owner accepts the calls of a run whose claim has passed to another run',
    finds,
    plant: () => {
      const restorers = [
        replace(FunctionWorker, 'holds', () => () => true),
        replace(FunctionWorker, 'isClaimedBy', () => () => true),
      ]
      return () => restorers.forEach((restore) => restore())
    },
  },
  {
    name: 'trusts-live-runners',
    says: 'an owner assumes that a run exists for as long as its process is a member',
    finds,
    plant: () => {
      return replace(RunMonitor, 'responded', (responded) => {
        return function ({ type, running, denied }, link) {
          responded.call(this, { type, running: [...running, ...denied], denied: [] }, link)
        }
      })
    },
  },
  {
    name: 'restarts-adopted-runs',
    says: 'a new owner starts a task again although its runner is alive',
    finds,
    plant: () => {
      return replace(RunMonitor, 'follow', (follow) => {
        return function (run, follower, isAdopted) {
          if (isAdopted) follower.learn(run, 'denied')
          return follow.call(this, run, follower, isAdopted)
        }
      })
    },
  },
]
