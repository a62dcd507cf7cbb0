import { truncate } from '../../base/truncate.js'
import { isCount, isString, isStrings } from '../calls/call.js'
import { MAX_BYTES, MAX_ERROR_LENGTH } from './dropped-messages.js'
import {
  type CallerReceipts,
  type EntityRecord,
  NEVER,
  type Receipt,
  awaitsOperator,
} from './entity-record.js'
import { type StoredTask, tasksNamed, withOutcome, withTasks } from './stored-tasks.js'
import { idsAtForRetry } from './task-ids.js'

// A failed task can stay in its record after its callback, so that an operator can start it again. It is
// stored as the only receipt of a reserved caller. Every release therefore retains, exports and expires
// it like any other receipt, and no release runs its callback again.

/** Precedes the name of the task. It starts like the member `tasks`, so that one search finds both. */
export const KEPT_PREFIX = 'tasks:failed:'
/** Precedes the id of a cancelled task whose callback has been committed. */
const CANCELLED_PREFIX = 'cancelled:'
/** How long the operator can learn what the callback of a cancelled task has done. */
const CANCELLED_RETENTION_MS = 600_000
/** A result that is not a number or a literal gives the row a wake time, at which it is removed. */
const RESULT = '{}'

/** A failed task whose callback has been committed. */
export interface KeptTask {
  readonly name: string
  readonly id: string
  readonly failedAt: number
  /** It is undefined if the task waits for an operator. */
  readonly expiresAt: number | undefined
  readonly attempt: number
  readonly error: string
  /** The arguments are absent if they have exceeded the limit. */
  readonly args?: readonly string[] | undefined
  /** See `idsAtForRetry`. */
  readonly idsAt: number
}

/**
 * Returns the kept tasks that have not expired. A stored record may still contain a kept task of a
 * destroyed entity, or of a name that has started again, so such a task is ignored here.
 */
export function keptTasksOf({ state, receipts, tasks }: EntityRecord, wallMs: number): KeptTask[] {
  return (state === '' ? [] : receipts).filter(isKept).flatMap(({ caller, expiresAt, list }) => {
    const name = caller.slice(KEPT_PREFIX.length)
    const { 0: failedAt, 1: id, 3: attempt = 0, 4: contents } = (list[0] ?? []) as unknown[]
    // Release 0.9.0 has renewed no id.
    const { error, args, idsAt = failedAt } = Object(contents)
    const isValid =
      isCount(failedAt) &&
      isCount(idsAt) &&
      isString(error) &&
      (args === undefined || isStrings(args))
    if (!isValid || expiresAt <= wallMs || tasksNamed(tasks, name).length > 0) return []
    const expiry = expiresAt === NEVER ? undefined : expiresAt
    return { name, id, failedAt, expiresAt: expiry, attempt, error, args, idsAt } as KeptTask
  })
}

/** Describes a failed task that does not expire. */
export type FailedTask = Pick<KeptTask, 'name' | 'failedAt' | 'error'>

/** Returns undefined if there are no such tasks. */
export function failedTasksOf(record: EntityRecord): FailedTask[] | undefined {
  if (!awaitsOperator(record)) return undefined
  return keptTasksOf(record, NEVER - 1).map(({ name, failedAt, error }) => ({
    name,
    failedAt,
    error,
  }))
}

/**
 * Keeps a task that has failed. If `keepMs` is finite, the kept tasks of an entity have the same limits
 * as its dropped messages.
 */
export function keep(
  record: EntityRecord,
  name: string,
  task: StoredTask,
  wallMs: number,
  keepMs: number,
): void {
  const { id, args, attempt, outcome } = task
  const error =
    outcome?.status === 'failed' ? truncate(outcome.error.message, MAX_ERROR_LENGTH) : ''
  const all = [args, ...keptTasksOf(record, wallMs).map((other) => other.args)]
  const fits = keepMs === Infinity || Buffer.byteLength(JSON.stringify(all)) <= MAX_BYTES
  const contents = { error, ...(fits && { args }), idsAt: idsAtForRetry(task) }
  const receipt: unknown = [wallMs, id, RESULT, attempt, contents]
  const list = [receipt as Receipt]
  const caller = `${KEPT_PREFIX}${name}`
  const expiresAt = Math.min(wallMs + keepMs, NEVER)
  record.receipts.push({ caller, floor: 0, expiresAt, list, json: undefined })
}

/** Removes the kept task of one name, or by default all kept tasks. */
export function forgetKept(record: EntityRecord, name?: string): void {
  if (!record.receipts.some(isKept)) return
  record.receipts = record.receipts.filter((one) =>
    name === undefined ? !isKept(one) : one.caller !== `${KEPT_PREFIX}${name}`,
  )
}

/** Removes the failed tasks that do not expire, and returns whether there were any. */
export function forgetFailed(record: EntityRecord): boolean {
  if (!awaitsOperator(record)) return false
  record.receipts = record.receipts.filter(({ expiresAt }) => expiresAt !== NEVER)
  return true
}

/** Stops a task through its callback, and returns false if it has ended, or does not have the given id. */
export function cancelTask(record: EntityRecord, name: string, id?: string): boolean {
  const list = tasksNamed(record.tasks, name)
  const task = list.at(-1)
  if (task === undefined || task.id !== (id ?? task.id) || task.outcome !== undefined) return false
  const stopped = withOutcome(task, { status: 'stopped', isCancelled: true })
  record.tasks = withTasks(record.tasks, name, [...list.slice(0, -1), stopped])
  return true
}

/** Records whether the callback of a cancelled task has started a task or set an alarm. */
export function recordCancellation(
  record: EntityRecord,
  id: string,
  hasContinued: boolean,
  wallMs: number,
): void {
  const [caller, expiresAt] = [`${CANCELLED_PREFIX}${id}`, wallMs + CANCELLED_RETENTION_MS]
  record.receipts.push({
    caller,
    floor: Number(hasContinued),
    expiresAt,
    list: [],
    json: undefined,
  })
}

/** Returns what `recordCancellation` has recorded for a task, or undefined if it has recorded nothing. */
export function cancellationOf(
  { receipts }: EntityRecord,
  id: string,
): 'continued' | 'stopped' | undefined {
  const entry = receipts.find(({ caller }) => caller === `${CANCELLED_PREFIX}${id}`)
  return entry && (entry.floor > 0 ? 'continued' : 'stopped')
}

function isKept({ caller }: CallerReceipts): boolean {
  return caller.startsWith(KEPT_PREFIX)
}
