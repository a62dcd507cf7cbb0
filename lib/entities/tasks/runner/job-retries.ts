import { propertyOf } from '../../../base/attempt.js'
import { GyreError, errorMessage } from '../../../base/error.js'
import { type Failure, errorOf } from '../../calls/failure.js'
import type { JobRetry } from '../../definition/entity-definition.js'
import type { JobCodec } from '../../records/stored-jobs.js'
import type { StoredTask } from '../../records/stored-tasks.js'
import type { WorkHost } from '../../work/work-host.js'
import type { RunOrder } from '../protocol/run-messages.js'

const MAX_DELAY_MS = 86_400_000

/**
 * Applies the option `retry` of a queue, and returns the least delay before the next attempt. Only an
 * explicit false gives up, so a mistake in the option neither loses a job nor shortens the backoff.
 * The option receives a copy of `failure` if `thrown` has no message, or stayed with a runner of 0.10.0.
 */
export function leastDelayMs(
  host: WorkHost,
  task: Pick<RunOrder, 'args' | 'failures'>,
  failure: Failure,
  thrown?: unknown,
): number | false {
  const { name, queue, codec } = host.definition
  const retry = queue?.retry
  if (retry === undefined) return 0
  const failures = (task.failures ?? 0) + 1
  const failedInARow = (codec as JobCodec).failedInARowOf(task)
  try {
    const hasMessage = typeof propertyOf(thrown, 'message') === 'string'
    const error = (hasMessage ? thrown : errorOf(failure)) as Parameters<JobRetry>[0]
    const result: unknown = retry(error, { failures, failedInARow })
    if (result instanceof Promise) {
      result.catch(() => {})
      throw new TypeError('it must not be asynchronous')
    }
    if (result === false) return false
    return typeof result === 'number' && result > 0 ? Math.min(Math.ceil(result), MAX_DELAY_MS) : 0
  } catch (cause) {
    const problem = `the option retry of the queue "${name}" has failed: ${errorMessage(cause)}`
    const message = `${problem}; the job is retried after the ordinary delay`
    host.reporter.retrying('task', new GyreError('HANDLER_FAILED', message, { cause }))
    return 0
  }
}

/** Limits a stored delay that `retry` may have chosen. Both times stem from one clock, unless the key has moved. */
export function maxJobDelayMs({ retryAt = 0, claimedAt = retryAt }: StoredTask): number {
  return Math.min(retryAt - claimedAt, MAX_DELAY_MS)
}
