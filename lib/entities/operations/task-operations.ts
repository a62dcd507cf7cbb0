import { badOption } from '../../base/error.js'
import { checkOption } from '../../base/option-validation.js'
import type { Cluster, ClusterRing } from '../../index.js'
import { type RowLocation, addOperations } from '../backups/index.js'
import type {
  EntityTasks,
  TaskChangeOptions,
  TaskChangeResult,
  TaskListOptions,
} from '../definition/task-operation-types.js'
import type { EntityHost } from '../host/entity-host.js'
import { TaskListing } from './task-listing.js'
import { TaskRepairs } from './task-repairs.js'
import {
  type TaskEndpoint,
  type TaskIdentity,
  type TaskVerb,
  changeTasks,
  listTasks,
} from './task-selection.js'
import { checkSelector, checkText } from './task-selector.js'

/** A request of the admin API. With `tasks`, it is one step. Otherwise it is the whole operation. */
type ChangeRequest = TaskChangeOptions & { readonly tasks?: readonly TaskIdentity[] }

/** Serves the operations on stored tasks to the admin server and to other members, and returns them. */
export function serveTaskOperations(
  cluster: Cluster,
  ring: ClusterRing,
  host: EntityHost,
  location: RowLocation,
): Pick<EntityTasks, 'list' | 'retry' | 'cancel'> {
  const listing = new TaskListing(ring, host, location)
  const repairs = new TaskRepairs(ring, host)
  const endpoint: TaskEndpoint = {
    page: (options, cursor) => listing.page(options, cursor),
    step: (verb, tasks) => repairs.step(verb, tasks),
    sleep: (ms) => new Promise((resolve) => void ring.peers.clock.after(ms, resolve)),
  }
  const change = async (verb: TaskVerb, options: TaskChangeOptions): Promise<TaskChangeResult> => {
    checkChange(`${ring.name}.tasks.${verb}`, options)
    return changeTasks(endpoint, verb, options)
  }
  const serve = async (verb: TaskVerb, { tasks, ...options }: ChangeRequest): Promise<object> => {
    if (tasks === undefined) return change(verb, options)
    const [other] = Object.keys(options)
    if (other === undefined) return repairs.step(verb, tasks)
    throw badOption(`${ring.name}.tasks.${verb}: expected either tasks or ${other}`)
  }
  addOperations(cluster, ring, {
    'tasks.list': ({ cursor, ...options }: TaskListOptions & { cursor?: string }) =>
      listing.page(options, cursor),
    'tasks.retry': (request) => serve('retry', request),
    'tasks.cancel': (request) => serve('cancel', request),
  })
  return {
    list(options = {}) {
      listing.check(options)
      return listTasks(endpoint, options)
    },
    retry: (options = {}) => change('retry', options),
    cancel: (options = {}) => change('cancel', options),
  }
}

function checkChange(context: string, options: TaskChangeOptions): void {
  checkSelector(context, options, { prefix: true, dryRun: true, onProgress: true, signal: true })
  const { prefix, dryRun = false, onProgress, signal } = options
  checkText(context, 'prefix', prefix)
  checkOption(`${context}: dryRun`, { choices: [false, true] }, dryRun)
  if (onProgress !== undefined && typeof onProgress !== 'function')
    throw badOption(`${context}: onProgress: expected a function`)
  if (signal !== undefined && typeof signal?.throwIfAborted !== 'function')
    throw badOption(`${context}: signal: expected an AbortSignal`)
}
