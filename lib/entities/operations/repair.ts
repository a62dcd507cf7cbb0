import { GyreError, badOption, errorMessage } from '../../base/error.js'
import { checkOption, checkOptionNames, formatValue } from '../../base/option-validation.js'
import { type Call, isString } from '../calls/call.js'
import { randomId } from '../calls/call-sequence.js'
import type { EntityDefinition } from '../definition/entity-definition.js'
import type { EntityRepair } from '../definition/operation-types.js'
import { dropped, mapLogs, withRechecks } from '../logs/log-changes.js'
import { type EntityRecord, emptyRecord } from '../records/entity-record.js'
import { addReceipt, findOutcome } from '../records/receipts.js'
import { parseRecord, salvageLogs } from '../records/record-parser.js'
import { mapTasks } from '../records/stored-tasks.js'
import { CODEC_MARK } from '../records/value-codec.js'
import type { EntityRow } from '../stores/entity-store.js'
import { MESSAGE_ID, isEmpty, messageId } from './entity-details.js'

type Change =
  | { readonly action: 'retry' | 'delete' }
  | { readonly action: 'cancel'; readonly target: string }
  | { readonly action: 'replace'; readonly state: string; readonly version: number }

/** A validated repair. All attempts of one repair have the same `id`. */
export type Repair = Change & { readonly id: string }

const TARGETS = ['alarm', 'tasks', 'messages']

const FIELDS = {
  retry: {},
  cancel: { target: true },
  replace: { state: true, encodedState: true },
  delete: {},
}

/**
 * Validates a repair, and encodes its state as a turn on this member would.
 * @throws GyreError `BAD_OPTION`, `BAD_VALUE`, `MESSAGE_TOO_LARGE`
 */
export function prepareRepair(definition: EntityDefinition, request: EntityRepair): Repair {
  const context = `${definition.name}.repair`
  checkOption(`${context}: action`, { choices: Object.keys(FIELDS) }, request?.action)
  checkOptionNames({ action: true, ...FIELDS[request.action] }, request, context)
  const id = `repair:${randomId()}`
  if (request.action === 'replace') {
    const state = definition.codec.encode(stateOf(definition, request), 'repair', 'state')
    return { id, action: 'replace', state, version: definition.version }
  }
  if (request.action !== 'cancel') return { id, action: request.action }
  const { target } = request
  if (TARGETS.includes(target) || (isString(target) && MESSAGE_ID.test(target)))
    return { id, action: 'cancel', target }
  const expected = '"alarm", "tasks", "messages" or the id of a message'
  throw badOption(`${context}: target: expected ${expected}, got ${formatValue(target)}`)
}

function stateOf({ name, codec }: EntityDefinition, request: object): unknown {
  const { state, encodedState } = request as Record<string, unknown>
  if (state !== undefined && encodedState === undefined) return state
  if (state !== undefined || !isString(encodedState)) {
    throw badOption(`${name}.repair: expected either state, or encodedState as a string`)
  }
  try {
    const decoded = codec.decode(`${CODEC_MARK}${encodedState}`)
    if (decoded !== undefined) return decoded
    throw new Error('the codec returned undefined')
  } catch (cause) {
    const problem = `${name}.repair: encodedState cannot be decoded: ${errorMessage(cause)}`
    throw new GyreError('BAD_VALUE', problem, { cause })
  }
}

/**
 * Returns the repaired record, or undefined if there is nothing to change. The record includes a
 * receipt for the repair, so a repeated attempt cannot undo the calls that have run in between.
 * @throws GyreError `BAD_VALUE` if the repair requires a readable record
 */
export function applyRepair(
  repair: Repair,
  row: EntityRow | undefined,
  wallMs: number,
): EntityRecord | undefined {
  const stored = row === undefined ? emptyRecord() : readRecord(repair, row)
  const record = stored ?? { ...emptyRecord(), logs: salvageLogs((row as EntityRow).data) }
  record.logs &&= mapLogs(record.logs, (log) => withRechecks(log, wallMs))
  const call = { caller: repair.id, seq: 0, step: '', floor: 0, flags: 0, startedAt: 0 } as Call
  if (findOutcome(record, call) !== undefined) return record
  if (!change(record, repair, wallMs) && stored !== undefined) return undefined
  addReceipt(record, call, '', wallMs)
  return record
}

/** Returns undefined if the record is unreadable, and the repair discards it. */
function readRecord({ action }: Repair, row: EntityRow): EntityRecord | undefined {
  try {
    return parseRecord(row.data)
  } catch (error) {
    if (action === 'replace' || action === 'delete') return undefined
    const problem = `the stored record cannot be read: ${errorMessage(error)}`
    throw new GyreError('BAD_VALUE', `${problem}; replace the state, or delete the entity`)
  }
}

/** Modifies the record, and returns whether the repair has found anything to change. */
function change(record: EntityRecord, repair: Change, wallMs: number): boolean {
  const { alarm, outbox, tasks } = record
  switch (repair.action) {
    case 'retry': {
      // An alarm that has never failed is not waiting for a retry, and may be meant for next month.
      const isWaiting = alarm && Boolean(alarm.failures || alarm.attempts || alarm.at <= wallMs)
      if (isWaiting) record.alarm = { ...alarm, at: Math.min(alarm.at, wallMs) }
      for (const message of outbox) message.retryAt = undefined
      record.tasks = mapTasks(tasks, (one) => (one.retryAt ? { ...one, retryAt: undefined } : one))
      return isWaiting || outbox.length > 0 || record.tasks !== tasks
    }
    case 'cancel': {
      const { target } = repair
      if (target === 'alarm') record.alarm = undefined
      else if (target === 'tasks') record.tasks = undefined
      else
        record.outbox = outbox.filter((one) => target !== 'messages' && target !== messageId(one))
      return (
        record.alarm !== alarm || record.tasks !== tasks || record.outbox.length < outbox.length
      )
    }
    case 'replace':
      record.state = repair.state
      record.version = repair.version
      return true
    case 'delete': {
      const existed = !isEmpty(record)
      record.logs &&= mapLogs(record.logs, dropped)
      Object.assign(record, { state: '', alarm: undefined, outbox: [], tasks: undefined })
      return existed
    }
  }
}
