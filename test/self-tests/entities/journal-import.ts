import { backupServiceOf } from '../../../lib/entities/backups/index.js'
import type { Cluster } from '../../../lib/cluster/index.js'
import type { Edit } from './edit-model.js'
import { DISTANT_MS } from './edited-journal.js'
import type { JournalState } from './journal.js'

/** A log that consists of one page with one entry. */
const LOG = {
  id: 'saved',
  from: 0,
  to: 1,
  start: 0,
  firstPageEnd: 1,
  tailStart: 1,
  tail: [],
  deletions: [],
}
/** The share of the imported journals that have such a log. */
const LOG_SHARE = 0.3

/**
 * Imports one journal, and returns false if it was skipped. A simulation has no files, so this
 * function makes the requests that `gyre entities import` sends to the admin server.
 */
export async function importJournal(
  cluster: Cluster,
  key: string,
  kind: Edit['kind'],
  state: JournalState,
): Promise<boolean> {
  const endpoint = backupServiceOf(cluster, 'journals')
  const mode = kind === 'import' ? 'create' : 'overwrite'
  const { wakeAt, ...work } = workOf(kind, state.value)
  const logs = Math.random() < LOG_SHARE ? { log: LOG } : undefined
  const data = JSON.stringify({
    format: logs ? 2 : 1,
    version: 1,
    receipts: [],
    ...work,
    logs,
    state,
  })
  const saved = { key, data, wakeAt }
  const reserved = logs && (await endpoint.pages({ action: 'reserve', key, data, mode })).entity
  if (reserved) {
    const range = { log: 'log', id: JSON.parse(reserved.data).logs.log.id, from: 0, to: 1 }
    const pages = [{ key, log: 'log', first: 0, entries: ['"saved"'] }]
    await endpoint.pages({ action: 'write', key, range, pages })
  }
  const { stored } = await endpoint.write({ entities: [{ ...saved, ...reserved }], mode })
  if (wakeAt !== undefined) await endpoint.write({ entities: [saved], mode: 'wake' })
  return stored === 1
}

function workOf(
  kind: Edit['kind'],
  caller: string,
): { wakeAt?: number; alarm?: object; outbox?: object[] } {
  const at = Math.round(Date.now()) + DISTANT_MS
  // The owner limits a stored delay, and only the delay after several crashes is longer than a run.
  if (kind === 'back off') return { wakeAt: at, alarm: { at, failures: 1, attempts: 4 } }
  const message = { type: 'unregistered', key: 'ann', method: 'read', args: [], caller, seq: 1 }
  return kind === 'queue' ? { wakeAt: 0, outbox: [message] } : {}
}
