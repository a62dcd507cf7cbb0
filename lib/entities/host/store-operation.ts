import { errorMessage } from '../../base/error.js'
import type { LaneHost } from './lane-host.js'
import { outsideTurn } from '../turns/turn-context.js'

/**
 * Runs a load or a commit with a time limit that leaves the callers time for retries. Calls either
 * `succeed` or `fail`, and never synchronously.
 */
export function runStoreOperation<T>(
  host: LaneHost,
  operation: () => Promise<T>,
  succeed: (result: T) => void,
  fail: (reason: string, isPermanent: boolean) => void,
): void {
  const { deadlines } = host
  const limitMs = Math.ceil(host.definition.timeoutMs / 3)
  const expire = (): void => {
    host.storeOperations--
    fail(`the store did not respond within ${limitMs} ms`, false)
  }
  const wait = { endsAt: host.now() + limitMs, position: 0, expire }
  host.storeOperations++
  deadlines.add(wait)
  let result: Promise<T>
  try {
    result = Promise.resolve(operation())
  } catch (error) {
    result = Promise.reject(error)
  }
  result.then(
    (value) => {
      host.storeResponded()
      const isInTime = deadlines.delete(wait)
      host.storeOperations -= Number(isInTime)
      return isInTime && succeed(value)
    },
    (error: { readonly isPermanent?: unknown } | undefined) => {
      if (!deadlines.delete(wait)) return
      host.storeOperations--
      fail(`the store failed: ${errorMessage(error)}`, error?.isPermanent === true)
    },
  )
}

/** Runs an operation as a promise. A store batches many entities, so it must not inherit a turn. */
export function awaitStoreOperation<T>(host: LaneHost, operation: () => Promise<T>): Promise<T> {
  return new Promise((resolve, reject) => {
    const fail = (reason: string): void => reject(new Error(reason))
    outsideTurn(() => runStoreOperation(host, operation, resolve, fail))
  })
}
