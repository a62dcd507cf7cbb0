import type { ClusterRing, SlotContext } from '../../index.js'
import { limitStoreTime } from '../backups/index.js'
import { type Call, FLAG, type Outcome } from '../calls/call.js'
import type { EntityHost } from '../host/entity-host.js'
import type { Rewrite, Rewritten } from '../host/lane-host.js'
import { dropped, mapLogs, withRechecks } from '../logs/log-changes.js'
import { type EntityRecord, emptyRecord } from '../records/entity-record.js'
import { addReceipt, findOutcome, refuseIfTooOld } from '../records/receipts.js'
import { parseRecord, salvageLogs } from '../records/record-parser.js'
import type { EntityRow } from '../stores/entity-store.js'
import type { AttemptInfo, OwnerResponse } from './owner-requests.js'

/** The outcomes of an edit, as its receipt stores them. */
export const EDITED = { changed: '', alreadyDone: 'true', skipped: 'false' } as const
/** A number counts the items that an edit has changed. */
export type EditOutcome = (typeof EDITED)[keyof typeof EDITED] | `${number}`

/** The entity that an edit modifies. */
export interface Draft {
  record: EntityRecord
  /** See `Rewritten.isHeld`. */
  isHeld: boolean
  readonly wakeAt: number | undefined
  /** Why the stored record cannot be read. `record` then contains only the salvaged logs. */
  readonly damage: Error | undefined
}

/** One attempt of a repair, or of a step of an import. A reservation has no `AttemptInfo`. */
export interface Edit extends Partial<AttemptInfo> {
  readonly kind: Rewrite['kind']
  /** All attempts have the same id. An edit without an id leaves no receipt. */
  readonly id?: string | undefined
  /** See `Rewrite.bytes`. */
  readonly bytes?: number | undefined
  /** Modifies the draft only if it returns `EDITED.changed` or a number. */
  change(draft: Draft, wallMs: number): EditOutcome
}

/** Returns whether a record has work that can call other entities. */
export function hasWork({ alarm, outbox, tasks }: EntityRecord): boolean {
  return alarm !== undefined || outbox.length > 0 || tasks !== undefined
}

/**
 * Applies an edit to a row under the rules of a call. The record gets a receipt if the edit has an
 * effect or another attempt may still arrive, so no attempt can undo what happens after the response.
 */
export function applyEdit(edit: Edit, row: EntityRow | undefined, wallMs: number): Rewritten {
  const { id, startedAt = 0, isRepeated = true } = edit
  const flags = isRepeated ? FLAG.inDoubt : 0
  const call = { caller: id, seq: 0, step: '', floor: 0, flags, startedAt } as Call
  const draft = draftOf(edit, row, wallMs)
  const commit = (outcome: Outcome, isDirty: boolean): Rewritten => {
    return { outcome, isDirty, record: draft.record, isHeld: draft.isHeld }
  }
  const known = findOutcome(draft.record, call)
  // The receipt may stem from a commit that failed, so it is written again.
  if (known !== undefined) return commit(known, true)
  // A row that has been deleted and created again has no trace of its expired receipts.
  const tooOld = refuseIfTooOld(call, Math.max(wallMs, draft.record.expiredUpTo))
  if (tooOld !== undefined) return { outcome: tooOld }
  const outcome = edit.change(draft, wallMs)
  const isChanged = outcome !== EDITED.skipped && outcome !== EDITED.alreadyDone
  if (!isChanged && draft.damage !== undefined) return { outcome }
  const needsReceipt = id !== undefined && (isChanged || isRepeated)
  if (needsReceipt) addReceipt(draft.record, call, outcome, wallMs)
  return commit(outcome, isChanged || needsReceipt)
}

function draftOf({ kind }: Edit, row: EntityRow | undefined, wallMs: number): Draft {
  let record = emptyRecord()
  let damage: Error | undefined
  try {
    if (row !== undefined) record = parseRecord(row.data)
  } catch (error) {
    damage = error as Error
    record.logs = salvageLogs((row as EntityRow).data)
  }
  record.logs &&= mapLogs(record.logs, (log) => withRechecks(log, wallMs))
  // An import may first store the record without a state, and such a record cannot have entries.
  if (kind === 'import' && damage !== undefined) record.logs = mapLogs(record.logs, dropped)
  const wakeAt = row?.wakeAt
  const isHeld = kind === 'import' && wakeAt === undefined && hasWork(record)
  return { record, isHeld, wakeAt, damage }
}

/** Commits an edit through the entity's lane. See `EntityHost.rewrite`. */
export function commitEdit(
  host: EntityHost,
  key: string,
  edit: Edit,
  own?: SlotContext,
): Promise<Outcome> {
  const apply: Rewrite['apply'] = (row) => applyEdit(edit, row, host.wallMs())
  return host.rewrite(key, { kind: edit.kind, bytes: edit.bytes, apply }, own)
}

/** Responds before the requester times out. By default, the result is false if the edit was skipped. */
export function responseTo<Result = boolean>(
  ring: ClusterRing,
  commit: Promise<Outcome>,
  resultOf: (outcome: string) => Result = (outcome) => (outcome !== EDITED.skipped) as Result,
): Promise<OwnerResponse<Result>> {
  return limitStoreTime(ring, commit).then(
    (outcome) => (typeof outcome === 'string' ? { result: resultOf(outcome) } : outcome),
    ({ message }: Error) => ({ retry: message, mayHaveRun: true }),
  )
}
