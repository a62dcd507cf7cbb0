import type { WriteMode } from '../backups/index.js'
import { isTransientCaller } from '../calls/call-sequence.js'
import { comparableLogs, mergeLogs } from '../logs/log-backups.js'
import { type EntityRecord, rowOf } from '../records/entity-record.js'
import { isEmpty } from './entity-details.js'
import { type Draft, EDITED, type EditOutcome, hasWork } from './record-edit.js'
import { REPAIR_PREFIX } from './repair.js'

/**
 * Applies one pass of an import to an entity. It takes ownership of `imported`.
 * @throws Error if the pages of an imported log have not been reserved
 */
export function applyImport(
  draft: Draft,
  imported: EntityRecord,
  mode: WriteMode,
  wallMs: number,
): EditOutcome {
  const { record } = draft
  if (mode === 'wake' || isKept(draft, mode)) {
    if (draft.damage !== undefined || !hasSameContents(record, imported)) return EDITED.skipped
    if (mode !== 'wake' || draft.wakeAt !== undefined) return EDITED.alreadyDone
    if (rowOf(record, '')?.wakeAt === undefined) return EDITED.alreadyDone
    draft.isHeld = false
    return EDITED.changed
  }
  if (!hasSameContents(record, imported, true)) {
    draft.record = imported
    imported.outbox = imported.outbox.map((message) => ({ ...message, isImported: true }))
    draft.isHeld = hasWork(imported)
    imported.logs = mergeLogs(record.logs, imported.logs, wallMs)
  }
  draft.record.removed = imported.removed
  draft.record.receipts = mergeReceipts(record, imported)
  draft.record.dropped = (mode === 'create' && record.dropped) || imported.dropped
  draft.record.expiredUpTo = Math.max(record.expiredUpTo, imported.expiredUpTo)
  return EDITED.changed
}

/** Returns whether an import must leave the entity as it is. */
export function isKept({ record, damage }: Draft, mode: WriteMode): boolean {
  return mode === 'create' && (damage !== undefined || !isEmpty(record))
}

/** Compares records without their receipts and pending deletions, and by default without their pages. */
function hasSameContents(
  one: EntityRecord,
  other: EntityRecord,
  comparesPages: boolean = false,
): boolean {
  const contentsOf = ({ version, alarm, outbox, tasks, logs }: EntityRecord): string => {
    const messages = outbox.map((message) => ({ ...message, isImported: undefined }))
    return JSON.stringify([version, alarm, messages, tasks, comparableLogs(logs, comparesPages)])
  }
  return one.state === other.state && contentsOf(one) === contentsOf(other)
}

/**
 * The stored receipts of calls, repairs and imports remain, because late attempts must still find them.
 * Those of messages and alarms return to the backup's, because a restored sender repeats its work, and
 * the restored receiver must then accept that work again.
 */
function mergeReceipts(stored: EntityRecord, imported: EntityRecord): EntityRecord['receipts'] {
  const kept = stored.receipts.filter(({ caller }) => {
    return isTransientCaller(caller) || caller.startsWith(REPAIR_PREFIX)
  })
  const callers = new Set(kept.map(({ caller }) => caller))
  return [...imported.receipts.filter(({ caller }) => !callers.has(caller)), ...kept]
}
