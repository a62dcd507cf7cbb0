import { backgroundDelayMs } from '../calls/retry-delays.js'
import { logNamed, withRecheck } from '../logs/log-changes.js'
import type { Page } from '../records/stored-logs.js'
import type { WorkEdit, WorkHost } from './work-host.js'

/** The attempts span about two minutes, which bounds the time for which a page stays in memory. */
const MAX_ATTEMPTS = 8

/** A page that has been written, and whose entries a commit has then removed from the tail. */
export interface SealedPage {
  /** The name of the log. */
  readonly name: string
  readonly id: string
  readonly number: number
  readonly page: Page
  readonly etag: string
}

/**
 * Writes a page again if the database has gone back in time between the page's write and the commit that
 * has sealed it. That commit succeeds, because the record has not changed in the lost period. Any later
 * loss of the page also undoes that commit, so one comparison is enough. Never rejects.
 */
export async function verifySealedPage(
  host: WorkHost,
  key: string,
  sealed: SealedPage,
): Promise<void> {
  const { id, number, page, etag } = sealed
  for (let attempt = 1; attempt <= MAX_ATTEMPTS; attempt++) {
    try {
      if (await host.pages.holds(key, id, number, etag)) return
      if (await isNeeded(host, key, sealed))
        await host.pages.write(key, id, number, page, async () => false)
      return
    } catch {
      if (!host.owns(key)) return
      const endsAt = host.now() + backgroundDelayMs(attempt)
      // Unlike a timer, a deadline ends when the type closes.
      await new Promise<void>((expire) => host.deadlines.add({ endsAt, position: 0, expire }))
    }
  }
}

/**
 * Returns false if a confirmed record does not name the page, as after a trim. A later trim could overtake
 * the new write, so the record is given a second look at the page.
 */
async function isNeeded(host: WorkHost, key: string, sealed: SealedPage): Promise<boolean> {
  const { name, id, number } = sealed
  let isNamed = true
  const edit: WorkEdit = ({ logs }) => {
    const log = logNamed(logs, name)
    isNamed = log?.id === id && log.from <= number && number < log.to
    if (log === undefined || !isNamed) return undefined
    const range = { id, from: number, to: number + 1 }
    return { logs: { ...logs, [name]: withRecheck(log, range, host.wallMs()) } }
  }
  if (typeof (await host.request(key, { kind: 'edit', edit })) === 'string') return isNamed
  // Another owner may have deleted the page. If the record is out of reach, a superfluous page is better
  // than a missing page.
  return !(await host.pages.isReleased(key, name, id, number).catch(() => false))
}
