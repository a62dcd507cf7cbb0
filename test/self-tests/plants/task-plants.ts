import { EntityHost } from '../../../lib/entities/host/entity-host.js'
import { WorkSupervisor } from '../../../lib/entities/host/work-supervisor.js'
import type { EntityRecord } from '../../../lib/entities/records/entity-record.js'
import { SocketRegistry } from '../../../lib/entities/sockets/socket-registry.js'
import { TurnTasks } from '../../../lib/entities/tasks/declaration/turn-tasks.js'
import { OutputLog } from '../../../lib/entities/tasks/output/output-log.js'
import { CallbackWorker } from '../../../lib/entities/tasks/owner/callback-worker.js'
import { FunctionWorker } from '../../../lib/entities/tasks/owner/function-worker.js'
import { TaskBacklog } from '../../../lib/entities/tasks/owner/task-backlog.js'
import { TaskDispatcher } from '../../../lib/entities/tasks/owner/task-dispatcher.js'
import { TaskWorker } from '../../../lib/entities/tasks/owner/task-worker.js'
import { FunctionGuard } from '../../../lib/entities/tasks/runner/function-guard.js'
import type { Work } from '../../../lib/entities/work/work-host.js'
import { Worker } from '../../../lib/entities/work/worker.js'
import { type Plant, replace } from './plant.js'

const finds = ['entities-database']
const streamingCheck = ['entities-tasks']

/** One bug for each rule of tasks that the entity sweeps check. */
export const TASK_PLANTS: readonly Plant[] = [
  {
    name: 'runs-tasks-before-commit',
    says: 'a task runs although the turn that has started it may be rolled back',
    finds,
    plant: () => {
      return replace(TurnTasks, 'start', (start) => {
        return function (...args) {
          start.apply(this, args)
          const { key } = this['turn']
          const host = this['turn'].host as EntityHost
          const [tasks, settle] = host.work.tasks.claimNew(key, this['before'], this['tasks'])
          host.work.confirmed(key, { tasks })
          settle()
        }
      })
    },
  },
  {
    name: 'drops-replaced-tasks',
    says: 'the callback of a replaced task does not run',
    finds,
    plant: () => {
      return replace(TurnTasks, 'ended', (ended) => {
        return function (name, status) {
          const tasks = ended.call(this, name, status)
          return tasks.filter(({ outcome }) => outcome?.status !== 'replaced')
        }
      })
    },
  },
  {
    name: 'never-restarts-tasks',
    says: 'a new owner does not start a task that was running when its owner crashed',
    finds,
    plant: () => {
      return replace(TaskWorker, 'start', (start) => {
        return async function () {
          if (this.claim.state !== 'abandoned') await start.call(this)
        }
      })
    },
  },
  {
    name: 'repeats-attempts',
    says: 'a task that starts again does not get a higher attempt',
    finds,
    plant: () => {
      return replace(TaskWorker, 'commitProposal', (commitProposal) => {
        return function () {
          return commitProposal.call(this, () => ({ attempt: 1 }))
        }
      })
    },
  },
  {
    name: 'keeps-moved-tasks',
    says: 'a task is not aborted when its entity moves',
    finds,
    plant: () => {
      return replace(FunctionWorker, 'stopRun', (stopRun) => {
        return function (reason) {
          if (!this['shared'].isMoving(this.key)) stopRun.call(this, reason)
        }
      })
    },
  },
  {
    name: 'trusts-stale-runs',
    says: 'a turn does not check the run that has called it',
    finds,
    plant: () => {
      return replace(EntityHost, 'request', (request) => {
        return function (key, job, call) {
          if (job.kind === 'self') job.turn.isCurrent = () => true
          return request.call(this, key, job, call)
        }
      })
    },
  },
  {
    name: 'repeats-callbacks',
    says: 'the commit of a callback does not always remove its task',
    finds,
    plant: () => {
      return replace(TurnTasks, 'takeOutcome', (takeOutcome) => {
        return function (name) {
          const outcome = takeOutcome.call(this, name)
          const [task, ...later] = this['before']![name]
          if (task.crashes)
            this['tasks'] = { [name]: [{ ...task, run: undefined, crashes: 0 }, ...later] }
          return outcome
        }
      })
    },
  },
  {
    name: 'drops-failed-callbacks',
    says: 'a callback that throws is not retried',
    finds,
    plant: () => {
      return replace(CallbackWorker, 'postpone', () => {
        return function ({ tasks }) {
          const later = tasks![this.name].slice(1)
          return { tasks: later.length > 0 ? { [this.name]: later } : undefined }
        }
      })
    },
  },
  {
    name: 'ends-destroyed-tasks',
    says: 'the callback of a task runs after its entity has been destroyed',
    finds,
    plant: () => {
      // A waiting task does not hold its stored form.
      const stored = new WeakMap<object, Work['tasks']>()
      return replace(WorkSupervisor, 'confirmed', (confirmed) => {
        return function (key, work) {
          const before = stored.get(this.workersOf(key)[0])
          confirmed.call(this, key, work)
          for (const worker of this.workersOf(key)) stored.set(worker, work.tasks)
          if (work.tasks !== undefined || before === undefined) return
          const [[name, [first]]] = Object.entries(before)
          if (first.outcome !== undefined) return
          const task = { ...first, outcome: { status: 'stopped' } as const, run: undefined }
          const edit = ({ state, tasks }: Work & Partial<EntityRecord>) => {
            return { state: state || '{}', removed: [], tasks: tasks ?? { [name]: [task] } }
          }
          void this.host.request(key, { kind: 'edit', edit })
        }
      })
    },
  },
  {
    name: 'ignores-max-tasks',
    says: 'more than maxTasks tasks run at once',
    finds,
    plant: () => {
      return replace(TaskBacklog, 'requestPlace', () => (rank) => ({
        isGranted: true,
        rank,
        release() {},
      }))
    },
  },
  {
    name: 'replays-text-twice',
    says: 'a socket receives the broadcasts of a task while it waits for their replay',
    finds: streamingCheck,
    plant: () => replace(SocketRegistry, 'accepted', () => SocketRegistry.prototype.of),
  },
  {
    name: 'replays-nothing',
    says: 'a new socket misses what a task has already broadcast',
    finds: streamingCheck,
    plant: () => replace(OutputLog, 'retain', () => () => {}),
  },
  {
    name: 'contains-no-task-errors',
    says: 'a stray error from a task ends its process',
    finds: streamingCheck,
    plant: () => replace(FunctionGuard, 'judgeStrayError', () => () => 'fatal'),
  },
  {
    name: 'swallows-task-errors',
    says: 'a task continues after a stray error',
    finds: streamingCheck,
    plant: () => replace(FunctionGuard, 'contain', () => () => {}),
  },
  {
    name: 'restarts-tasks-immediately',
    says: 'a task does not wait after repeated crashes',
    finds: streamingCheck,
    plant: () => replace(Worker, 'waitUntilDue', () => async () => {}),
  },
  {
    name: 'counts-handoffs-as-crashes',
    says: 'a handoff does not withdraw the claim on a task',
    finds: streamingCheck,
    plant: () => replace(TaskDispatcher, 'withdraw', () => () => {}),
  },
  {
    name: 'never-forgets-crashes',
    says: 'a long run does not reset the crash count of a task',
    finds: streamingCheck,
    plant: () => replace(FunctionWorker, 'watchCrashes', () => () => {}),
  },
]
