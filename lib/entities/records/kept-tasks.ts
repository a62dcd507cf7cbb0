import { isCount, isString, isStrings } from '../calls/call.js'
import type { CallerReceipts, EntityRecord } from './entity-record.js'
import { tasksNamed } from './stored-tasks.js'

// A failed task can stay in its record after its callback, so that an operator can start it again. It is
// stored as the only receipt of a reserved caller. Every release therefore retains, exports and expires
// it like any other receipt, and no release runs its callback again.

/** Precedes the name of the task. No other caller starts like this. */
export const KEPT_PREFIX = 'tasks:failed:'

/** A failed task whose callback has been committed. */
export interface KeptTask {
  readonly name: string
  readonly id: string
  readonly failedAt: number
  readonly expiresAt: number
  readonly attempt: number
  readonly error: string
  /** The arguments are absent if they have exceeded the limit. */
  readonly args?: readonly string[] | undefined
}

/**
 * Returns the kept tasks that have not expired. An earlier release does not remove a kept task when it
 * destroys the entity or starts the name again, so such a task is ignored here.
 */
export function keptTasksOf({ state, receipts, tasks }: EntityRecord, wallMs: number): KeptTask[] {
  return (state === '' ? [] : receipts).filter(isKept).flatMap(({ caller, expiresAt, list }) => {
    const name = caller.slice(KEPT_PREFIX.length)
    const { 0: failedAt, 1: id, 3: attempt = 0, 4: contents } = (list[0] ?? []) as unknown[]
    const { error, args } = Object(contents)
    const isValid = isCount(failedAt) && isString(error) && (args === undefined || isStrings(args))
    if (!isValid || expiresAt <= wallMs || tasksNamed(tasks, name).length > 0) return []
    return { name, id, failedAt, expiresAt, attempt, error, args } as KeptTask
  })
}

function isKept({ caller }: CallerReceipts): boolean {
  return caller.startsWith(KEPT_PREFIX)
}
