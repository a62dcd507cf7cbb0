import type { IncomingMessage, ServerResponse } from 'node:http'
import { setTimeout as sleep } from 'node:timers/promises'

const MAX_RETRY_MS = 4_000

/**
 * Repeats `check` until it succeeds or `signal` is aborted, and logs each new cause of a failure.
 * Calls `onWait` after the first failure.
 */
export async function waitForStore(
  check: () => Promise<unknown>,
  signal: AbortSignal,
  onWait: () => Promise<void>,
): Promise<void> {
  let logged: string | undefined
  for (let retryMs = 250; !signal.aborted; retryMs = Math.min(2 * retryMs, MAX_RETRY_MS)) {
    try {
      await check()
      return
    } catch (error) {
      // The message is empty if all addresses of a name have refused the connection.
      const { message, code } = error as NodeJS.ErrnoException
      const cause = message || String(code)
      if (cause !== logged) {
        console.error(`cannot use the database: ${cause}; check STORE and the database; retrying`)
      }
      if (logged === undefined) await onWait()
      logged = cause
    }
    await sleep(retryMs * (1 - Math.random() / 2), undefined, { signal }).catch(() => {})
  }
}

/**
 * Fails every request except the liveness probe, which would kill the process. The response omits
 * the cause, because the port is public.
 */
export function respondWhileWaiting({ url }: IncomingMessage, response: ServerResponse): void {
  response.setHeader('connection', 'close')
  if (url !== '/healthz') response.writeHead(503, { 'retry-after': '1' })
  response.end('this process is not ready, because it could not use its database; see its log\n')
}
