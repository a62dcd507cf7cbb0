import {
  CallbackWorker,
  FunctionWorker,
  SocketRegistry,
  TaskLimiter,
  TaskOutput,
  TaskRun,
  TaskRunner,
  TaskWorker,
  TurnTasks,
} from '../../lib/entities/testing.js'
import { type Internals, type Plant, replace } from './plant.js'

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
        return function (name, values) {
          start.call(this, name, values)
          this.turn.owner.tasks.confirmed(this.turn.key, this.tasks)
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
          const tasks: Internals[] = ended.call(this, name, status)
          return tasks.filter(({ outcome }) => outcome.status !== 'replaced')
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
        return function (isContested) {
          if (this.task.run === undefined || this.hasClaim) start.call(this, isContested)
        }
      })
    },
  },
  {
    name: 'repeats-attempts',
    says: 'a task that starts again does not get a higher attempt',
    finds,
    plant: () => {
      return replace(TaskWorker, 'claim', (claim) => {
        return function () {
          return claim.call(this, () => ({ attempt: 1 }))
        }
      })
    },
  },
  {
    name: 'keeps-moved-tasks',
    says: 'a task is not aborted when its entity moves',
    finds,
    plant: () => replace(TaskRunner, 'release', () => () => {}),
  },
  {
    name: 'trusts-stale-runs',
    says: 'a turn does not check the run that has called it',
    finds,
    plant: () => replace(FunctionWorker, 'refuseIfStale', () => () => undefined),
  },
  {
    name: 'repeats-callbacks',
    says: 'the commit of a callback does not always remove its task',
    finds,
    plant: () => {
      return replace(TurnTasks, 'takeOutcome', (takeOutcome) => {
        return function (name) {
          const outcome = takeOutcome.call(this, name)
          const [task, ...later] = this.before[name]
          if (task.crashes)
            this.tasks = { [name]: [{ ...task, run: undefined, crashes: 0 }, ...later] }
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
        return function () {
          return this.host.editTasks(this.key, (record: Internals) => {
            const later = record.tasks?.[this.name].filter((one: object) => !this.isFor(one))
            record.tasks = later?.length ? { [this.name]: later } : undefined
          })
        }
      })
    },
  },
  {
    name: 'ends-destroyed-tasks',
    says: 'the callback of a task runs after its entity has been destroyed',
    finds,
    plant: () => {
      return replace(TaskRunner, 'confirmed', (confirmed) => {
        return function (key, tasks) {
          const [worker] = this.workers.get(key) ?? []
          confirmed.call(this, key, tasks)
          if (tasks !== undefined || !(worker instanceof FunctionWorker)) return
          void this.host.editTasks(key, (record: Internals) => {
            const task = { ...worker.task, outcome: { status: 'stopped' }, run: undefined }
            if (record.state === '') record.state = '{}'
            record.tasks ??= { [worker.name]: [task] }
          })
        }
      })
    },
  },
  {
    name: 'ignores-max-tasks',
    says: 'more than maxTasks tasks run at once',
    finds,
    plant: () => replace(TaskLimiter, 'take', () => async () => {}),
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
    plant: () => replace(TaskOutput, 'retain', () => () => {}),
  },
  {
    name: 'contains-no-task-errors',
    says: 'a stray error from a task ends its process',
    finds: streamingCheck,
    plant: () => replace(TaskRun, 'judgeStrayError', () => () => 'fatal'),
  },
  {
    name: 'swallows-task-errors',
    says: 'a task continues after a stray error',
    finds: streamingCheck,
    plant: () => replace(TaskRun, 'contain', () => () => {}),
  },
  {
    name: 'restarts-tasks-immediately',
    says: 'a task does not wait after repeated crashes',
    finds: streamingCheck,
    plant: () => replace(TaskWorker, 'waitUntilDue', () => async () => {}),
  },
  {
    name: 'counts-handoffs-as-crashes',
    says: 'a handoff does not withdraw the claim on a task',
    finds: streamingCheck,
    plant: () => replace(TaskRunner, 'withdrawClaims', () => () => {}),
  },
  {
    name: 'never-forgets-crashes',
    says: 'a minute of running does not reset the crash count of a task',
    finds: streamingCheck,
    plant: () => replace(FunctionWorker, 'verifyPeriodically', () => async () => {}),
  },
]
