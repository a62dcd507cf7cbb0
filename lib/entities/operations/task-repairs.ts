import { GyreError, badOption, errorMessage } from '../../base/error.js'
import type { ClusterRing } from '../../index.js'
import { limitStoreTime } from '../backups/index.js'
import { checkKey, entityName, isString } from '../calls/call.js'
import { randomId } from '../calls/call-sequence.js'
import type { EntityHost } from '../host/entity-host.js'
import { type EntityRecord, emptyRecord } from '../records/entity-record.js'
import { cancelTask, cancellationOf, forgetKept, keptTasksOf } from '../records/kept-tasks.js'
import { parseRecord } from '../records/record-parser.js'
import { newTask, tasksNamed, withTasks } from '../records/stored-tasks.js'
import { checkNotWaitingFor } from './entity-operations.js'
import { type AttemptInfo, OwnerRequests, type OwnerResponse } from './owner-requests.js'
import { EDITED, type Edit, type EditOutcome, commitEdit, responseTo } from './record-edit.js'
import { REPAIR_PREFIX } from './repair.js'
import {
  MAX_STEP_TASKS,
  type StepResult,
  type TaskIdentity,
  type TaskState,
  type TaskVerb,
} from './task-selection.js'

interface Request extends TaskIdentity, Partial<AttemptInfo> {
  readonly verb: TaskVerb
  /** All attempts of one request have the same receipt. */
  readonly receipt: string
}

/** Starts kept tasks again, and stops tasks through their callbacks. Each change is a repair of one entity. */
export class TaskRepairs {
  private readonly ring: ClusterRing
  private readonly host: EntityHost
  private readonly requests: OwnerRequests<Request, TaskState>

  /** Serves the requests of other members until the ring closes. */
  constructor(ring: ClusterRing, host: EntityHost) {
    this.ring = ring
    this.host = host
    this.requests = new OwnerRequests<Request, TaskState>(ring, 'entities.task', (request) =>
      request.verb === 'retry' ? this.retryOnOwner(request) : this.cancelOnOwner(request),
    )
  }

  /** @throws GyreError `BAD_OPTION`, `BAD_KEY`; the error of the first task if no owner has responded */
  async step(verb: TaskVerb, tasks: readonly TaskIdentity[]): Promise<{ results: StepResult[] }> {
    const type = this.ring.name
    const isTask = (task: TaskIdentity): boolean => isString(task?.name) && isString(task.id)
    if (!Array.isArray(tasks) || tasks.length > MAX_STEP_TASKS || !tasks.every(isTask)) {
      const expected = `at most ${MAX_STEP_TASKS} objects with key, name and id`
      throw badOption(`${type}.tasks.${verb}: tasks: expected ${expected}`)
    }
    for (const { key } of tasks) checkKey(type, key)
    const failures: GyreError[] = []
    const change = async ({ key, name, id }: TaskIdentity): Promise<StepResult> => {
      try {
        checkNotWaitingFor(entityName(type, key))
        const request = { verb, key, name, id, receipt: `${REPAIR_PREFIX}${randomId()}` }
        const state = await this.requests.send(request, (mayHaveRun) => {
          return `cannot ${verb} the task${mayHaveRun ? ', although it may have changed' : ''}`
        })
        return { state }
      } catch (error) {
        if (['DEADLINE', 'CLOSED'].includes(Object(error).code)) failures.push(error as GyreError)
        return { error: errorMessage(error) }
      }
    }
    const results = await Promise.all(tasks.map(change))
    // During an outage, each further step would wait for its timeout too.
    if (failures.length === MAX_STEP_TASKS) throw failures[0]
    return { results }
  }

  private async retryOnOwner(request: Request): Promise<OwnerResponse<TaskState>> {
    const response = await this.commit(request, ({ record }, wallMs) =>
      restart(record, request, wallMs),
    )
    return 'result' in response ? { result: response.result ? 'retried' : 'gone' } : response
  }

  /** The record is read first, because a repair would roll back the callback that the requester awaits. */
  private async cancelOnOwner(request: Request): Promise<OwnerResponse<TaskState>> {
    const { ring, host } = this
    if (!ring.owns(request.key)) return { retry: 'the entity is moving to another member' }
    let state: TaskState | undefined
    try {
      const row = await limitStoreTime(ring, host.table.load(request.key))
      state = stateOf(row ? parseRecord(row.data) : emptyRecord(), request)
    } catch (error) {
      return { retry: `the record cannot be read: ${errorMessage(error)}` }
    }
    if (state !== undefined) return { result: state }
    const response = await this.commit(request, ({ record }) =>
      cancelTask(record, request.name, request.id) ? EDITED.changed : EDITED.skipped,
    )
    return 'result' in response ? { result: response.result ? 'stopping' : 'gone' } : response
  }

  private commit(request: Request, change: Edit['change']): Promise<OwnerResponse<boolean>> {
    const { key, receipt: id, startedAt, isRepeated } = request
    const edit: Edit = { kind: 'repair', id, startedAt, isRepeated, change }
    return responseTo(this.ring, commitEdit(this.host, key, edit))
  }
}

function restart(record: EntityRecord, { name, id }: TaskIdentity, wallMs: number): EditOutcome {
  const kept = keptTasksOf(record, wallMs).find((one) => one.name === name && one.id === id)
  if (kept === undefined) return EDITED.skipped
  if (kept.args === undefined) {
    const problem = 'the task cannot be retried, because its arguments were too large to be kept'
    throw new GyreError('BAD_VALUE', `${problem}; start it through a method`)
  }
  forgetKept(record, name)
  record.tasks = withTasks(record.tasks, name, [
    { ...newTask(kept.args, wallMs), idsAt: kept.idsAt },
  ])
  return EDITED.changed
}

/** Returns undefined if the task has not ended. */
function stateOf(record: EntityRecord, { name, id }: TaskIdentity): TaskState | undefined {
  const task = tasksNamed(record.tasks, name).find((one) => one.id === id)
  if (task === undefined) return cancellationOf(record, id) ?? 'gone'
  return task.outcome && ('isCancelled' in task.outcome ? 'stopping' : 'gone')
}
