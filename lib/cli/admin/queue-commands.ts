import { countOf } from '../../base/count-of.js'
import { GyreError } from '../../base/error.js'
import { parseJson } from '../../base/attempt.js'
import { jsonLine, printable, shellQuote } from '../../base/printable.js'
import {
  type KeyJobs,
  type NotableQueueKeys,
  type QueueAction,
  type QueueCounts,
  type QueueEndpoint,
  type QueueFigures,
  affectedBy,
  changeAllKeys,
  countsOf,
  describeResult,
  formatCount,
  isQueue,
} from '../../base/status/queue-view.js'
import { describeRule } from '../../base/status/task-rule-text.js'
import type { TaskRules } from '../../entities/index.js'
import { type Terminal, UsageError } from '../../terminal/index.js'
import { CONNECTION_HELP } from './admin-client.js'
import { entityName } from './entity-view.js'
import { jobLines, keyLines, queueLines } from './queue-lines.js'
import { type Subcommand, type SubcommandContext, runSubcommand } from './subcommands.js'

export const QUEUES_HELP: string = `gyre queues — show and change the jobs of the queues of a running cluster

  gyre queues list                       Count the jobs of each queue.
  gyre queues show QUEUE [KEY]           Show the keys that need attention, or the jobs of one key.
  gyre queues retry QUEUE KEY ID         Retry a failing job now.
  gyre queues set-aside QUEUE KEY ID     Abort a key's current job, keep it, and start the next job.
  gyre queues replay QUEUE [KEY [ID]]    Queue the jobs that are set aside again.
  gyre queues discard QUEUE [KEY [ID]]   Delete the jobs that are set aside.
  gyre queues clear QUEUE KEY            Delete all jobs of a key.
  gyre queues pause QUEUE                Keep jobs from starting. Running jobs finish.
  gyre queues resume QUEUE               End the pause.

${CONNECTION_HELP}
  --token-file FILE     File with the admin token. Required.
  --all                 Print all jobs of the key (show).
  --yes                 Confirm an action without an ID, which otherwise only counts its jobs.
  --reason TEXT         Explain the pause in the status.
  --quoted              KEY is a JSON string, which can contain control characters.
  --json                Print JSON instead of text, with one object per line.

The exit code is 1 if an action has changed nothing or is incomplete, or if a count is a lower bound.`

const FLAGS = {
  all: { type: 'boolean' },
  yes: { type: 'boolean' },
  reason: { type: 'string' },
  quoted: { type: 'boolean' },
} as const
const JOBS_PER_REQUEST = '1000'

type Context = SubcommandContext<typeof FLAGS>

const SUBCOMMANDS: Readonly<Record<string, Subcommand<typeof FLAGS>>> = {
  list: { usage: '', run: list },
  show: { usage: 'QUEUE [KEY]', flags: ['all', 'quoted'], run: show },
  retry: { usage: 'QUEUE KEY ID', flags: ['quoted'], run: act.bind(null, 'retry') },
  'set-aside': { usage: 'QUEUE KEY ID', flags: ['quoted'], run: act.bind(null, 'set-aside') },
  replay: { usage: 'QUEUE [KEY [ID]]', flags: ['yes', 'quoted'], run: act.bind(null, 'replay') },
  discard: { usage: 'QUEUE [KEY [ID]]', flags: ['yes', 'quoted'], run: act.bind(null, 'discard') },
  clear: { usage: 'QUEUE KEY', flags: ['yes', 'quoted'], run: act.bind(null, 'clear') },
  pause: { usage: 'QUEUE', flags: ['reason'], run: changeRule.bind(null, 'pause') },
  resume: { usage: 'QUEUE', run: changeRule.bind(null, 'resume') },
}

/** Runs `gyre queues` and resolves with the exit code. */
export function queuesCommand(args: readonly string[], terminal: Terminal): Promise<number> {
  return runSubcommand({ name: 'queues', flags: FLAGS, subcommands: SUBCOMMANDS }, args, terminal)
}

async function list({ admin, print }: Context): Promise<number> {
  const all = (await admin.get('entities')) as (QueueFigures & { readonly error?: string })[]
  const queues = all.filter(isQueue).map((one) => Object.assign({ type: one.type }, countsOf(one)))
  const unread = all.flatMap(({ type, error }) => (error ? `cannot read "${type}": ${error}` : []))
  print({ queues, errors: unread }, [...queueLines(queues), ...unread])
  return Number(unread.length > 0 || queues.some(({ gaps }) => gaps.length > 0))
}

async function show(context: Context, [type, given]: readonly string[]): Promise<number> {
  const { flags, print, terminal } = context
  const [{ get }, key] = [endpointOf(context, type), keyOf(context, given)]
  const command = commandFor.bind(null, context, type)
  if (key === undefined) {
    const { keys, silent } = (await get('queues/keys', {})) as NotableQueueKeys
    const counts = { type, ...(await countsFor(context, type)) }
    print({ ...counts, keys, silent }, keyLines(counts, { keys, silent }, command))
    return Number(counts.gaps.length + silent.length > 0)
  }
  const read = (query: Record<string, string>): Promise<KeyJobs> =>
    get('queues/jobs', { key, ...query }) as Promise<KeyJobs>
  const jobs = { type, key, ...(await read({})) }
  for (const name of flags.all ? (['waiting', 'setAside'] as const) : []) {
    const all = [...jobs[name].jobs]
    while (jobs[name].next !== undefined && !terminal.interrupted.aborted) {
      const page = await read({ [`${name}From`]: `${jobs[name].next}`, limit: JOBS_PER_REQUEST })
      all.push(...page[name].jobs)
      jobs[name] = { ...page[name], jobs: all }
    }
  }
  print(jobs, jobLines(jobs, command))
  return Number(Boolean(jobs.isUnreadable ?? jobs.waiting.error ?? jobs.setAside.error))
}

async function act(
  action: QueueAction,
  context: Context,
  [type, given, job]: readonly string[],
): Promise<number> {
  const [endpoint, key] = [endpointOf(context, type), keyOf(context, given)]
  const subject = key === undefined ? `the queue "${type}"` : entityName({ type, key })
  if (job === undefined && !context.flags.yes) {
    const counts = key === undefined ? await countsFor(context, type) : undefined
    const jobs = key && ((await endpoint.get('queues/jobs', { key })) as KeyJobs)
    const affected = counts?.setAside ?? affectedBy(action, jobs as KeyJobs)
    const amount = `${counts?.gaps.length ? 'at least ' : ''}${countOf(affected, 'job')}`
    context.print({ type, key, action, affected, changed: 0 }, [
      `${subject}: this would ${action === 'clear' ? 'delete' : action} ${amount}; to confirm, run:`,
      `  ${commandFor(context, type, action, key, '--yes')}`,
    ])
    return 1
  }
  const { changed, errors = [] } =
    key === undefined
      ? await changeAllKeys(endpoint, action)
      : { ...(await endpoint.change({ action, key, job })), errors: [] }
  const result = errors.length > 0 ? `changed only ${countOf(changed, 'job')}` : undefined
  context.print({ type, key, job, action, changed, errors }, [
    `${subject}: ${result ?? describeResult(action, changed)}`,
    ...errors,
  ])
  return Number(changed === 0 || errors.length > 0)
}

async function changeRule(
  verb: 'pause' | 'resume',
  context: Context,
  [type]: readonly string[],
): Promise<number> {
  const counts = await countsFor(context, type)
  const body = JSON.stringify({ type, reason: context.flags.reason })
  const result = (await context.admin.post(`tasks/${verb}`, body)) as TaskRules
  const { isChanged, rules, unconfirmed } = result
  const jobs = `${formatCount(counts.waiting + counts.failing, counts)} of its jobs`
  const done = verb === 'pause' ? `paused, so ${jobs} must wait` : `resumed, so ${jobs} can start`
  const others = rules.filter(({ paused, name, group }) => paused && (name ?? group) !== undefined)
  context.print(result, [
    `the queue "${type}" is ${isChanged ? done : verb === 'pause' ? 'already paused' : 'not paused'}`,
    ...others.map((rule) => `by another rule, ${describeRule(rule)}`),
    ...unconfirmed.map(({ member, problem }) => `the change is stored, but "${member}" ${problem}`),
  ])
  return Number(!isChanged || unconfirmed.length > 0)
}

/** @throws GyreError unless the type is a queue */
async function countsFor({ admin }: Context, type: string): Promise<QueueCounts> {
  const queues = ((await admin.get('entities')) as QueueFigures[]).filter(isQueue)
  const figures = queues.find((one) => one.type === type)
  if (figures !== undefined) return countsOf(figures)
  const names = queues.map((one) => `"${one.type}"`).join(', ') || 'none'
  throw new GyreError('BAD_OPTION', `found no queue "${type}"; the queues are: ${names}`)
}

function endpointOf({ admin }: Context, type: string): QueueEndpoint {
  return {
    get: (route, query) => admin.get(`${route}?${new URLSearchParams({ type, ...query })}`),
    change: (change) => admin.post('queues/change', JSON.stringify({ type, ...change })) as never,
  }
}

/** @throws UsageError */
function keyOf({ flags }: Context, given: string | undefined): string | undefined {
  const key = flags.quoted && given !== undefined ? parseJson(given) : given
  if (given === undefined || (typeof key === 'string' && key !== '')) return key as string
  throw new UsageError(`queues: expected a key${flags.quoted ? ' as JSON' : ''}, got "${given}"`)
}

/** Returns a command that reaches the same admin server. No shell quotes control characters portably. */
function commandFor(
  { connection }: Context,
  type: string,
  verb: string,
  key?: string,
  ...rest: string[]
): string {
  const isPlain = key === undefined || (printable(key) === key && !key.startsWith('-'))
  const words = isPlain ? [key ?? []].flat() : [jsonLine(key)]
  const flags = [...rest, ...(isPlain ? [] : ['--quoted']), ...connection]
  return ['gyre queues', verb, ...[type, ...words].map(shellQuote), ...flags].join(' ')
}
