import { GyreError } from '../../base/error.js'
import { checkOptionNames } from '../../base/option-validation.js'
import { type Runtime, waitUntil } from '../../runtime/index.js'
import { CALL_NAMES, type CallOptions, abortedError, checkWait } from '../messages/message.js'

/** The interval at which the condition is checked. */
const POLL_MS = 20

/**
 * Polls until a condition on a ring is true. The default timeout is 30 s. `describeCondition`
 * completes the timeout message "waiting for …".
 * @throws GyreError `BAD_OPTION`, `DEADLINE`, `ABORTED`, `CLOSED`
 */
export async function waitForRing(
  ring: { readonly name: string; readonly closed: boolean },
  runtime: Runtime,
  options: CallOptions,
  condition: () => boolean,
  describeCondition: () => string,
): Promise<void> {
  checkOptionNames(CALL_NAMES, options)
  const { timeoutMs = 30_000, signal } = options
  checkWait(timeoutMs, signal)

  const of = `ring "${ring.name}"`
  const isDone = (): boolean => {
    if (condition()) return true
    if (ring.closed) throw new GyreError('CLOSED', `${of} is closed`)
    if (signal?.aborted) throw abortedError(of, signal)
    return false
  }
  if (await waitUntil(runtime, isDone, { intervalMs: POLL_MS, timeoutMs })) return
  throw new GyreError(
    'DEADLINE',
    `${of} timed out after ${timeoutMs} ms waiting for ${describeCondition()}`,
  )
}
