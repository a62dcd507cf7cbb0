import { hasRoundedInteger, measureJson } from '../../base/json-scanner.js'
import { type PageCheck, maxRecordBytes } from '../backups/index.js'
import { FORMAT, rowOf } from './entity-record.js'
import { keptTasksOf } from './kept-tasks.js'
import { PageSequence } from './page-check.js'
import { parseRecord } from './record-parser.js'
import { isReservedLog } from './stored-calls.js'
import { type StoredLogs, endOf } from './stored-logs.js'
import { MAX_DEPTH, encodeJson } from '../../base/exact-json.js'
import { CODEC_MARK, MAX_VALUE_BYTES } from './value-codec.js'

/** More arrays and objects than fit into a valid value. Parsing them could exhaust the heap. */
const MAX_CONTAINERS = 2 ** 19
/** The properties of a stored error are limited only by their 8,192 characters. */
const MAX_RECORD_DEPTH = 4_200
/** The length of a line that takes as much of the heap as one parsed array or object. */
const BYTES_PER_CONTAINER = 16

/**
 * Validates a record that another tool may have written, and returns it as `rowOf` writes it, because
 * the fast readers of records expect that form. `stateVersion` is 0 if the record has no state.
 * @throws Error if the record is damaged, or if its entity could not use it
 */
export function normalizeRecord(text: string): {
  readonly data: string
  readonly wakeAt: number | undefined
  readonly stateVersion: number
  readonly pages?: PageCheck
} {
  // The number of receipts and tasks has no limit. Each value is checked separately below.
  const containers =
    text.length > MAX_CONTAINERS ? maxRecordBytes() / BYTES_PER_CONTAINER : Infinity
  checkStructure('the record', text, MAX_RECORD_DEPTH, containers)
  const record = parseRecord(text)
  const { version, outbox, receipts } = record
  record.state = normalizeValue('the state', record.state)
  const dropped = record.dropped?.list.map(({ 4: contents }) => contents) ?? []
  for (const { args } of [...outbox, ...dropped]) {
    checkSize('the list of arguments of a message', args.join(''))
    for (const value of args) normalizeValue('an argument of a message', value)
  }
  for (const [, , outcome] of receipts.flatMap(({ list }) => list)) {
    if (typeof outcome === 'string') normalizeValue('a result in "receipts"', outcome)
  }
  for (const { args = [] } of keptTasksOf(record, 0))
    for (const value of args) normalizeValue('an argument of a task', value)
  for (const { args, outcome } of Object.values(record.tasks ?? {}).flat()) {
    checkSize('the list of arguments of a task', args.join(''))
    for (const value of args) normalizeValue('an argument of a task', value)
    if (outcome?.status === 'completed') normalizeValue('the result of a task', outcome.result)
  }
  if (record.logs !== undefined) record.logs = withoutDeletions(record.logs)
  const row = rowOf(record, '')
  return {
    data: row?.data ?? JSON.stringify({ format: FORMAT, version, receipts }),
    wakeAt: row?.wakeAt,
    stateVersion: record.state === '' ? 0 : version,
    ...(record.logs && { pages: new PageSequence(record.logs, checkEntries) }),
  }
}

/**
 * Protects a member from a record that has bypassed `normalizeRecord`. The check of a short record is
 * cheaper, because such a record can only be too deep.
 * @throws Error if parsing the record could exhaust the heap or the stack
 */
export function checkRecordLimits(text: string): void {
  if (text.length > MAX_CONTAINERS) normalizeRecord(text)
  else if (text.length > MAX_RECORD_DEPTH)
    checkStructure('the record', text, MAX_RECORD_DEPTH, Infinity)
}

/** Pending deletions concern the store from which a record was exported. */
function withoutDeletions(logs: StoredLogs): StoredLogs | undefined {
  const kept = Object.entries(logs)
    .filter(([, log]) => endOf(log) > 0)
    .map(([name, log]) => [name, { ...log, deletions: [] }])
  return kept.length > 0 ? Object.fromEntries(kept) : undefined
}

function checkEntries(entries: readonly string[], name: string): void {
  // The entry of a call is longer than its result, which may itself have the maximum size.
  if (isReservedLog(name)) return
  for (const entry of entries) normalizeValue('an entry of a log', entry)
}

/** Returns an encoded value as an entity would encode it. The text of a custom codec is opaque. */
function normalizeValue(name: string, text: string): string {
  if (text === '' || text.startsWith(CODEC_MARK)) return checkSize(name, text)
  checkStructure(name, text, MAX_DEPTH, MAX_CONTAINERS)
  let normalized: string
  try {
    normalized = encodeJson(JSON.parse(text))
  } catch (error) {
    const problem =
      error instanceof SyntaxError ? 'is not valid JSON' : 'contains an infinite number'
    throw new Error(`${name} ${problem}`, { cause: error })
  }
  if (normalized !== text && hasRoundedInteger(text)) {
    throw new Error(`${name} contains an integer that JavaScript would round; write it as a string`)
  }
  return checkSize(name, normalized)
}

function checkStructure(
  name: string,
  text: string,
  allowedDepth: number,
  allowedContainers: number,
): void {
  const { containers, maxDepth } = measureJson(text)
  if (maxDepth > allowedDepth)
    throw new Error(`${name} is nested more than ${MAX_DEPTH} levels deep`)
  if (containers > allowedContainers)
    throw new Error(`${name} contains too many arrays and objects`)
}

function checkSize(name: string, text: string): string {
  const bytes = Buffer.byteLength(text)
  if (bytes <= MAX_VALUE_BYTES) return text
  throw new Error(`${name} has ${bytes} bytes, but the limit is ${MAX_VALUE_BYTES}`)
}
