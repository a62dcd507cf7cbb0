import { withTimeout } from '../../batching/index.js'
import type { Query } from './query.js'

/**
 * Runs a statement. It may reject after `timeoutMs`, without proof that the statement has finished.
 * With `closesConnection`, it discards the connection afterwards if its client allows that.
 */
export type Driver = (
  text: string,
  values: unknown[],
  timeoutMs: number,
  closesConnection?: boolean,
) => ReturnType<Query>

/** Waits for a connection. If the connection arrives too late, it returns to its pool unused. */
export function acquire<Connection extends { release(): void }>(
  request: Promise<Connection>,
  timeoutMs: number,
): Promise<Connection> {
  return withTimeout(request, timeoutMs).catch((error: unknown) => {
    request.then(
      (connection) => connection.release(),
      () => {},
    )
    throw error
  })
}
