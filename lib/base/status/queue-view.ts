import { countOf } from '../count-of.js'

// The descriptions of a queue for the status page and `gyre queues`. Times are milliseconds since the Unix epoch.

export const QUEUE_ACTIONS = ['retry', 'set-aside', 'replay', 'discard', 'clear'] as const
export type QueueAction = (typeof QUEUE_ACTIONS)[number]

/** The body of `POST /queues/change`. Without `job`, an action applies to all suitable jobs of the key. */
export interface QueueChange {
  readonly action: QueueAction
  readonly key: string
  readonly job?: string | undefined
  /** A cursor of the list of jobs that are set aside, from which `job` is searched. */
  readonly from?: number | undefined
}

/** The jobs of one key, in numbers. */
export interface KeySummary {
  readonly key: string
  /** The number of unfinished jobs. */
  readonly jobs: number
  /** When the oldest of them was added. */
  readonly since: number
  readonly setAside: number
  /** How often the current job has failed, or has been caught in a loop of crashes. */
  readonly failures: number
  /** When the running attempt of the current job has started. */
  readonly runningSince?: number | undefined
}

/** The response of `GET /queues/keys`. */
export interface NotableQueueKeys {
  readonly keys: readonly (KeySummary & { readonly notes: readonly string[] })[]
  readonly silent: readonly string[]
}

export interface ListedJob {
  readonly id: string
  /** When the job was added, or when it was set aside. */
  readonly at: number
  /** The start of the job's JSON, or of the text of its codec. */
  readonly data: string
  readonly error?: string | undefined
  /** See `FailedJob.position`. */
  readonly position?: number
}

export interface CurrentJob extends ListedJob, Pick<KeySummary, 'failures' | 'runningSince'> {
  readonly attempts: number
  readonly runner?: string | undefined
  readonly retryAt?: number | undefined
  readonly hasEnded: boolean
}

/** One page of a list, oldest first. The last page has no cursor `next`. */
export interface JobPage {
  readonly total: number
  readonly jobs: readonly ListedJob[]
  readonly next?: number | undefined
  /** Why the page cannot be read. */
  readonly error?: string
}

/** The response of `GET /queues/jobs`. */
export interface KeyJobs {
  readonly owner: string
  readonly current?: CurrentJob | undefined
  readonly waiting: JobPage
  readonly setAside: JobPage
  /** The owner's reasons why the key makes no progress, apart from the error of its job. */
  readonly obstacles: readonly string[]
  readonly isUnreadable?: boolean
}

/** One type in the response of `GET /entities`. */
export interface QueueFigures {
  readonly type: string
  readonly members: readonly {
    readonly member: string
    readonly gauges?: Readonly<Record<string, number>> | undefined
  }[]
  readonly silent: readonly string[]
}

/** The figures of a whole queue. Each job is in one of the four counts. */
export interface QueueCounts extends Readonly<
  Record<'waiting' | 'running' | 'failing' | 'setAside' | 'oldestMs' | 'longestAttemptMs', number>
> {
  readonly pause: 'paused' | 'partly paused' | undefined
  /** Why the figures are only lower bounds. */
  readonly gaps: readonly string[]
}

export function isQueue({ members }: QueueFigures): boolean {
  return members.some(({ gauges }) => gauges?.queuedJobs !== undefined)
}

export function countsOf({ members, silent }: QueueFigures): QueueCounts {
  const outdated = members.filter(({ gauges }) => gauges?.runningJobs === undefined)
  const valuesOf = (name: string): number[] =>
    members.map((one) => (outdated.includes(one) ? 0 : (one.gauges?.[name] ?? 0)))
  const total = (name: string): number => valuesOf(name).reduce((sum, one) => sum + one, 0)
  const has = (name: string): boolean => members.some(({ gauges }) => gauges?.[name])
  const lack = (ids: readonly string[], reason: string): string[] =>
    ids.length > 0 ? [`the share of ${ids.join(', ')} is missing (${reason})`] : []
  return {
    waiting: total('queuedJobs') - total('runningJobs') - total('failingJobs'),
    running: total('runningJobs'),
    failing: total('failingJobs'),
    setAside: total('setAsideJobs'),
    oldestMs: 1_000 * Math.max(0, ...valuesOf('oldestJobSeconds')),
    longestAttemptMs: 1_000 * Math.max(0, ...valuesOf('longestAttemptSeconds')),
    pause: has('allTasksPaused') ? 'paused' : has('taskPauses') ? 'partly paused' : undefined,
    gaps: [
      ...lack(silent, 'no response'),
      ...lack(
        outdated.map(({ member }) => member),
        'an earlier release of gyre',
      ),
      ...(has('queuedJobsIncomplete') ? ['some keys are moving, or are not loaded yet'] : []),
    ],
  }
}

/** Formats a count that may be a lower bound. */
export function formatCount(count: number, { gaps }: QueueCounts): string {
  return `${gaps.length > 0 ? '≥ ' : ''}${count.toLocaleString('en')}`
}

/** Describes what the current job of a key is doing. */
export function jobState(
  { failures, runningSince }: Pick<KeySummary, 'failures' | 'runningSince'>,
  ageOf: (at: number) => string,
): string {
  const failing = failures > 0 && `failing (${countOf(failures, 'attempt')})`
  const running = runningSince !== undefined && `running for ${ageOf(runningSince)}`
  return [failing, running].filter(Boolean).join(', ') || 'waiting'
}

/** Returns the number of jobs that an action without a job's id would affect. */
export function affectedBy(action: QueueAction, { current, waiting, setAside }: KeyJobs): number {
  return setAside.total + (action === 'clear' ? waiting.total + (current ? 1 : 0) : 0)
}

const NOT_ASIDE = 'no such job is set aside'
const RESULTS: Readonly<Record<QueueAction, readonly [done: string, obstacle: string]>> = {
  retry: ['retried', 'that job is not waiting for a retry'],
  'set-aside': ['set aside', "that job is not the key's current job"],
  replay: ['replayed', `${NOT_ASIDE}, or a replay is in progress`],
  discard: ['discarded', NOT_ASIDE],
  clear: ['deleted', 'the key has no jobs'],
}

export function describeResult(action: QueueAction, changed: number): string {
  const [done, obstacle] = RESULTS[action]
  return changed > 0 ? `${done} ${countOf(changed, 'job')}` : `nothing changed, because ${obstacle}`
}

/** The requests that the page and the command send to an admin server. */
export interface QueueEndpoint {
  get(route: string, query: Record<string, string>): Promise<unknown>
  change(change: QueueChange): Promise<{ readonly changed: number }>
}

const CONCURRENT_CHANGES = 16

/**
 * Replays or discards the jobs that are set aside in all keys. The keys are listed first, because a
 * listing could otherwise find the jobs that fail again.
 */
export async function changeAllKeys(
  endpoint: QueueEndpoint,
  action: QueueAction,
): Promise<{ changed: number; errors: string[] }> {
  const keys = new Set<string>()
  const result = { changed: 0, errors: [] as string[] }
  for (let cursor: string | undefined = ''; cursor !== undefined;) {
    const page = (await endpoint.get('tasks/list', { status: 'failed', cursor })) as {
      readonly tasks: readonly { readonly key: string }[]
      readonly unreadable: readonly string[]
      readonly cursor?: string
    }
    for (const key of [...page.tasks.map((task) => task.key), ...page.unreadable]) keys.add(key)
    cursor = page.cursor
  }
  const remaining = keys.values()
  const work = async (): Promise<void> => {
    for (const key of remaining) {
      await endpoint.change({ action, key }).then(
        ({ changed }) => (result.changed += changed),
        ({ message }: Error) => result.errors.push(message),
      )
      // During an outage, each further key would wait for its timeout too.
      if (result.errors.length >= CONCURRENT_CHANGES) return
    }
  }
  await Promise.all(Array.from({ length: CONCURRENT_CHANGES }, work))
  return result
}
