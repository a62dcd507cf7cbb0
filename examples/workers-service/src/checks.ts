import pLimit from 'p-limit'
import { check, MAX_CONCURRENT, type Result, TIMEOUT_MS } from './job.js'

export type Checked = Result & { readonly checkedAt: number }

const limit = pLimit(MAX_CONCURRENT)

/** Runs a check after those that were queued earlier. Rejects only if the worker has to stop. */
export function queueCheck(target: string, stop: AbortSignal, last?: Checked): Promise<Checked> {
  return new Promise((resolve, reject) => {
    stop.throwIfAborted()
    // A handoff waits for the worker, so a worker that has to stop must not wait for its turn.
    const cancel = () => reject(stop.reason)
    stop.addEventListener('abort', cancel)
    limit(() => {
      stop.removeEventListener('abort', cancel)
      return stop.aborted ? undefined : runCheck(target, stop, last).then(resolve, reject)
    })
  })
}

async function runCheck(target: string, stop: AbortSignal, last?: Checked): Promise<Checked> {
  const checkedAt = Date.now()
  const attempt = new AbortController()
  const abort = () => attempt.abort(new Error('the check was aborted or has timed out'))
  const timer = setTimeout(abort, TIMEOUT_MS)
  stop.addEventListener('abort', abort)
  try {
    return { ...(await check(target, attempt.signal, last)), checkedAt }
  } catch (error) {
    stop.throwIfAborted()
    // Clients can read the result, so only the log receives the message.
    const cause = (error as Error)?.cause ?? error
    if (last?.state !== 'error')
      console.error(`the check of ${target} has failed: ${String(cause)}`)
    const detail = attempt.signal.aborted ? 'timeout' : String(Object(cause).code ?? 'failed')
    return { ...last, state: 'error', detail, checkedAt }
  } finally {
    clearTimeout(timer)
    stop.removeEventListener('abort', abort)
  }
}
