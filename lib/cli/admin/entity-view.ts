import { countOf } from '../../base/count-of.js'
import { printable } from '../../base/printable.js'
import type { EntityDetails, EntityMessage, EntityTaskDetails } from '../../entities/index.js'
import { formatDuration } from '../../terminal/index.js'

const LABEL_WIDTH = 8
const MAX_LISTED_MESSAGES = 20
const MAX_ARGUMENTS_LENGTH = 80

/** Names an entity as gyre's errors and log entries do. */
export function entityName({ type, key }: { readonly type: string; readonly key: string }): string {
  return `${type}(${JSON.stringify(key)})`
}

/** Formats the output of `gyre entities show`. The lines are safe to print to a terminal. */
export function entityLines(details: EntityDetails, now: number): string[] {
  const { owner, exists, alarm, outbox, tasks = [], logs = [], lastErrors, unreadable } = details
  const when = (at: number): string => {
    return at > now ? `in ${formatDuration(at - now)}` : `${formatDuration(now - at)} ago`
  }
  const taskLines = tasks.map((task) => taskLine(task, when))
  for (const { name, args, error, failedAt, expiresAt } of details.failedTasks ?? []) {
    const call = `${name}(${args ? formatArguments(args) : 'too large to be kept'})`
    const expiry = expiresAt === undefined ? '' : `, expires ${when(expiresAt)}`
    taskLines.push(`${call} failed ${when(failedAt)}${expiry}: ${error}`)
  }
  const errors = lastErrors.map(({ kind, count, since, at, message }) => {
    const repeats = count > 1 ? ` (${count} times, first ${when(since)})` : ''
    return `${kind} failed ${when(at)}${repeats}: ${message}`
  })
  const failed = alarm?.failures ? `, after ${countOf(alarm.failures, 'failed attempt')}` : ''
  const stored = unreadable
    ? section('record', [`cannot be read: ${unreadable.reason}`, unreadable.data])
    : [
        ...section('alarm', alarm ? [`due ${when(alarm.at)}${failed}`] : []),
        ...(taskLines.length > 0 ? section('tasks', taskLines) : []),
        ...section('outbox', outboxLines(outbox, when)),
        ...(logs.length > 0 ? section('logs', logs.map(logLine)) : []),
        ...section('state', stateLines(details)),
      ]
  return [
    `${entityName(details)} ${exists ? 'is' : 'does not exist; its key is'} owned by member "${owner}"`,
    ...(exists || errors.length > 0 ? section('errors', errors) : []),
    ...(details.dropped ? section('dropped', droppedLines(details.dropped, when)) : []),
    ...(exists ? stored : []),
  ].map(printable)
}

function section(label: string, lines: readonly string[]): string[] {
  return (lines.length === 0 ? ['none'] : lines).map((line, index) => {
    return `  ${(index === 0 ? label : '').padEnd(LABEL_WIDTH)}${line}`
  })
}

function outboxLines(outbox: readonly EntityMessage[], when: (at: number) => string): string[] {
  if (outbox.length === 0) return []
  const lines = outbox.slice(0, MAX_LISTED_MESSAGES).map((message) => {
    const { id, method, args, sentAt, retryAt } = message
    const sent = sentAt === undefined ? '' : `, sent ${when(sentAt)}`
    const retry = retryAt === undefined ? '' : `, next attempt ${when(retryAt)}`
    return `${id}  ${entityName(message)}.${method}(${formatArguments(args)})${sent}${retry}`
  })
  const rest =
    outbox.length > lines.length ? `; --json lists more than the oldest ${lines.length}` : ''
  return [`${countOf(outbox.length, 'undelivered message')}${rest}`, ...lines]
}

function droppedLines(
  { messages, discarded }: NonNullable<EntityDetails['dropped']>,
  when: (at: number) => string,
): string[] {
  const lines = messages
    .slice(0, MAX_LISTED_MESSAGES)
    .map(({ id, from = 'an unknown sender', method, args, error, at }) => {
      return `${id}  ${method}(${formatArguments(args)}) from ${from} threw ${when(at)}: ${error}`
    })
  const rest =
    messages.length > lines.length ? `; --json lists more than the oldest ${lines.length}` : ''
  const lost = discarded > 0 ? `, ${discarded} discarded at a limit` : ''
  return [`${countOf(messages.length, 'message')} kept${lost}${rest}`, ...lines]
}

function taskLine(task: EntityTaskDetails, when: (at: number) => string): string {
  const { name, args, status, startedAt, attempt, retryAt, runner } = task
  const where = runner === undefined ? '' : ` on ${runner}`
  const callback = status === 'running' || status === 'waiting' ? '' : ', callback pending'
  const retry = retryAt === undefined ? '' : `, next attempt ${when(retryAt)}`
  const history = `started ${when(startedAt)}, attempt ${attempt}`
  return `${name}(${formatArguments(args)}) ${status}${where}, ${history}${callback}${retry}`
}

function logLine({ name, start, length }: NonNullable<EntityDetails['logs']>[number]): string {
  if (length === 0) return `${name}: no entries, next position ${start}`
  if (length === 1) return `${name}: 1 entry, at position ${start}`
  return `${name}: ${length} entries, at positions ${start} to ${start + length - 1}`
}

function formatArguments(args: readonly string[]): string {
  const text = args.map((one) => one || 'undefined').join(', ')
  return text.length > MAX_ARGUMENTS_LENGTH ? `${text.slice(0, MAX_ARGUMENTS_LENGTH)}…` : text
}

function stateLines(details: EntityDetails): string[] {
  const { state, encodedState, stateBytes, version, ownerVersion } = details
  if (version === undefined) return []
  const mismatch = version === ownerVersion ? '' : `, but the owner runs version ${ownerVersion}`
  const summary = `${countOf(stateBytes, 'byte')}, version ${version}${mismatch}`
  if (encodedState !== undefined) return [`${summary}, written by a codec`, encodedState]
  return [summary, ...JSON.stringify(state, undefined, 2).split('\n')]
}
