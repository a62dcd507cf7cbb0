import { createHash } from 'node:crypto'
import { errorMessage } from '../../base/error.js'
import { truncate } from '../../base/truncate.js'
import { measureJson } from '../../base/json-scanner.js'
import type {
  EntityDetails,
  EntityMessage,
  EntityTaskDetails,
} from '../definition/operation-types.js'
import { type DroppedMessages, messageId } from '../records/dropped-messages.js'
import { type EntityRecord, type OutboxMessage, emptyRecord } from '../records/entity-record.js'
import { keptTasksOf } from '../records/kept-tasks.js'
import { parseRecord } from '../records/record-parser.js'
import { isReservedLog } from '../records/stored-calls.js'
import { endOf } from '../records/stored-logs.js'
import { type StoredTask, runnerOf } from '../records/stored-tasks.js'
import { MAX_DEPTH } from '../../base/exact-json.js'
import { CODEC_MARK, MAX_VALUE_BYTES } from '../records/value-codec.js'
import type { EntityRow } from '../stores/entity-store.js'

const MAX_UNREADABLE_LENGTH = 65_536
/** A state that exceeds its limit is still shown, as long as it fits into a message between members. */
const MAX_SHOWN_BYTES = 4 * MAX_VALUE_BYTES

type StoredDetails = Omit<EntityDetails, 'type' | 'key' | 'owner' | 'ownerVersion' | 'lastErrors'>

/** Describes a row without running the user's codec or `migrate`. */
export function describeRow(row: EntityRow | undefined, wallMs: number = 0): StoredDetails {
  if (row === undefined) return describeRecord(emptyRecord(), wallMs)
  let revision = ''
  try {
    const record = parseRecord(row.data)
    revision = revisionOf(record)
    return { ...describeRecord(record, wallMs), ...(revision && { revision }) }
  } catch (error) {
    const data = truncate(row.data, MAX_UNREADABLE_LENGTH)
    const unreadable = { reason: errorMessage(error), data }
    return {
      exists: true,
      stateBytes: 0,
      outbox: [],
      tasks: [],
      unreadable,
      ...(revision && { revision }),
    }
  }
}

/** Returns a digest of the state, or an empty string if there is none. An etag also changes with each receipt. */
export function revisionOf({ state }: EntityRecord): string {
  return state && createHash('sha256').update(state).digest().toString('hex', 0, 12)
}

function describeRecord(record: EntityRecord, wallMs: number): StoredDetails {
  const { state, version, alarm, outbox } = record
  checkShowable(state)
  const text = withoutMark(state)
  const value = text === state ? state && { state: JSON.parse(text) } : { encodedState: text }
  const logs = Object.entries(record.logs ?? {})
    .filter(([name, log]) => endOf(log) > 0 && !isReservedLog(name))
    .map(([name, log]) => {
      return { name, start: log.start, length: endOf(log) - log.start, pages: log.to - log.from }
    })
  const failedTasks = keptTasksOf(record, wallMs).map(
    ({ name, args, error, failedAt, expiresAt }) => {
      return { name, args: args?.map(withoutMark), error, failedAt, expiresAt }
    },
  )
  return {
    exists: !isEmpty(record),
    ...(value && { ...value, version }),
    stateBytes: Buffer.byteLength(text),
    ...(alarm && { alarm: { at: alarm.at, failures: alarm.failures ?? 0 } }),
    outbox: outbox.map(describeMessage),
    tasks: Object.entries(record.tasks ?? {}).flatMap(([name, list]) => {
      return list.map((task) => describeTask(name, task))
    }),
    ...(failedTasks.length > 0 && { failedTasks }),
    ...(logs.length > 0 && { logs }),
    ...(record.dropped && { dropped: describeDropped(record.dropped) }),
  }
}

/** Only an edit in the database can produce a state that a response cannot contain. */
function checkShowable(state: string): void {
  const bytes = Buffer.byteLength(state)
  if (bytes > MAX_SHOWN_BYTES) {
    throw new Error(`the state has ${bytes} bytes, but the limit is ${MAX_VALUE_BYTES}`)
  }
  if (state.startsWith(CODEC_MARK) || measureJson(state).maxDepth <= MAX_DEPTH) return
  throw new Error(`the state is nested more than ${MAX_DEPTH} levels deep`)
}

function describeMessage(message: OutboxMessage): EntityMessage {
  const { type, key, method, args, sentAt, retryAt } = message
  return {
    id: messageId(type, message),
    type,
    key,
    method,
    args: args.map(withoutMark),
    sentAt,
    retryAt,
  }
}

function describeDropped({ list, discarded }: DroppedMessages): EntityDetails['dropped'] {
  const messages = list.map(([at, id, , , { from, method, args, error }]) => {
    return { id, from, method, args: args.map(withoutMark), error, at }
  })
  return { messages, discarded }
}

function describeTask(name: string, task: StoredTask): EntityTaskDetails {
  const { args, startedAt, attempt, outcome, run, crashes = 0, failures = 0, retryAt } = task
  const status = outcome?.status ?? (run === undefined ? 'waiting' : 'running')
  const counts = { attempt, crashes, failures, ...(retryAt !== undefined && { retryAt }) }
  const runner = runnerOf(run)?.id
  return {
    name,
    status,
    ...(runner && { runner }),
    args: args.map(withoutMark),
    startedAt,
    ...counts,
  }
}

export function withoutMark(text: string): string {
  return text.startsWith(CODEC_MARK) ? text.slice(CODEC_MARK.length) : text
}

/** Returns whether a record contains nothing but receipts and dropped messages. */
export function isEmpty({ state, alarm, outbox }: EntityRecord): boolean {
  return state === '' && alarm === undefined && outbox.length === 0
}

/** Returns whether the data of a row contains only receipts. An unreadable record may contain more. */
export function isDestroyed(data: string): boolean {
  try {
    return isEmpty(parseRecord(data))
  } catch {
    return false
  }
}
