import { countOf } from '../../base/count-of.js'
import { printable, shellQuote } from '../../base/printable.js'
import {
  type JobPage,
  type KeyJobs,
  type ListedJob,
  type NotableQueueKeys,
  type QueueCounts,
  formatCount,
  jobState,
} from '../../base/status/queue-view.js'
import { formatDuration, table } from '../../terminal/index.js'
import { entityName } from './entity-view.js'

/** Returns the command that applies a verb to the queue, or to one of its keys. */
type Command = (verb: string, key?: string, ...rest: string[]) => string
type NamedCounts = QueueCounts & { readonly type: string }

const ageOf = (at: number): string => formatDuration(Math.max(0, Date.now() - at))

/** Returns a table whose columns are separated by commas in `head`, or nothing if it has no rows. */
function tableOf(head: string, rows: readonly (readonly string[])[]): string[] {
  return rows.length > 0 ? table([head.split(','), ...rows.map((row) => row.map(printable))]) : []
}

export function queueLines(queues: readonly NamedCounts[]): string[] {
  if (queues.length === 0) return ['no running member has a queue']
  const rows = queues.map((one) => [
    one.type,
    ...[one.waiting, one.running, one.failing, one.setAside].map((n) => formatCount(n, one)),
    ...[one.oldestMs, one.longestAttemptMs].map((ms) => (ms > 0 ? formatDuration(ms) : '-')),
    one.pause ?? '',
  ])
  return [
    ...tableOf('QUEUE,WAITING,RUNNING,FAILING,SET ASIDE,OLDEST JOB,LONGEST ATTEMPT,', rows),
    ...queues.flatMap(({ type, gaps }) => gaps.map((gap) => `"${type}": ${gap}`)),
  ]
}

export function keyLines(
  counts: NamedCounts,
  { keys, silent }: NotableQueueKeys,
  command: Command,
): string[] {
  const rows = keys.map((one) => [
    one.key,
    `${one.jobs}`,
    ...(one.jobs > 0 ? [ageOf(one.since), jobState(one, ageOf)] : ['-', '-']),
    `${one.setAside}`,
    one.notes.join(', '),
  ])
  return [
    ...queueLines([counts]),
    '',
    ...tableOf('KEY,JOBS,OLDEST JOB,CURRENT JOB,SET ASIDE,', rows),
    ...(silent.length > 0 ? [`the keys of ${silent.join(', ')} are missing`] : []),
    ...advice('see the jobs of the first key', keys[0] && command('show', keys[0].key)),
    ...advice('replay all jobs that are set aside', counts.setAside > 0 && command('replay')),
  ]
}

export function jobLines(
  {
    type,
    key,
    owner,
    current,
    waiting,
    setAside,
    obstacles,
  }: KeyJobs & Record<'type' | 'key', string>,
  command: Command,
): string[] {
  const section = (title: string, head: string, { total, jobs, error }: JobPage): string[] => {
    const rows = jobs.map((one) => [one.id, ageOf(one.at), one.data, one.error ?? ''])
    const rest = jobs.length < total ? `, of which ${jobs.length} are shown` : ''
    const heading = `${title}: ${total}${rest}${error ? `; cannot read further: ${error}` : ''}`
    return total > 0 ? ['', heading, ...tableOf(head, rows)] : []
  }
  const on = (verb: string, job: ListedJob | undefined): string | undefined =>
    job && command(verb, key, shellQuote(job.id))
  const { attempts = 0, runner, error, retryAt } = current ?? {}
  const next = retryAt && `in ${formatDuration(Math.max(0, retryAt - Date.now()))}`
  const details = current && [
    ['id', current.id],
    ['added', `${ageOf(current.at)} ago`],
    ['data', current.data],
    ['state', current.hasEnded ? 'ending' : jobState(current, ageOf)],
    ['attempts', `${attempts}${runner ? `, now on member "${runner}"` : ''}`],
    ...(error === undefined ? [] : [['error', error]]),
    ...(next ? [['next attempt', next]] : []),
  ]
  const jobs = countOf(waiting.total + (current ? 1 : 0), 'unfinished job')
  return [
    `${entityName({ type, key })} has ${jobs}, and is owned by member "${owner}"`,
    ...obstacles,
    ...(details ? ['', ...tableOf('CURRENT JOB,', details)] : []),
    ...section('waiting', 'ID,AGE,DATA,', waiting),
    ...section('set aside', 'ID,SET ASIDE FOR,DATA,ERROR', setAside),
    ...advice('see all jobs', (waiting.next ?? setAside.next) && command('show', key, '--all')),
    ...advice('retry the current job now', next && on('retry', current)),
    ...advice('set the current job aside', on('set-aside', current)),
    ...advice('replay the first job that is set aside', on('replay', setAside.jobs[0])),
    ...advice('discard that job', on('discard', setAside.jobs[0])),
  ]
}

function advice(purpose: string, command: string | false | 0 | undefined): string[] {
  return command ? ['', `to ${purpose}, run:`, `  ${command}`] : []
}
