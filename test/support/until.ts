import { setTimeout as sleep } from 'node:timers/promises'

const MIN_PAUSE_MS = 5
const MAX_PAUSE_MS = 250

/**
 * Polls until `holds` returns true. Throws if that does not happen within `timeoutMs`. The default
 * allows for a machine that runs many test files at the same time.
 */
export async function until(
  holds: () => boolean | Promise<boolean>,
  timeoutMs = 60_000,
): Promise<void> {
  const end = Date.now() + timeoutMs
  for (;;) {
    const startMs = Date.now()
    if (await holds()) return
    // The deadline is compared with the start of the poll, so a stall of this process is followed by
    // one more poll.
    if (startMs > end) throw new Error(`not within ${timeoutMs} ms: ${holds}`)
    // An expensive condition, such as an HTTP request, is polled less often, to save CPU time.
    await sleep(Math.min(MIN_PAUSE_MS + 3 * (Date.now() - startMs), MAX_PAUSE_MS))
  }
}
