import { errorMessage } from '../../base/error.js'
import type { CurrentJob, JobPage, KeyJobs, ListedJob } from '../../base/status/queue-view.js'
import type { ClusterRing } from '../../index.js'
import { limitStoreTime } from '../backups/index.js'
import type { EntityHost } from '../host/entity-host.js'
import { progressOf } from '../host/job-census.js'
import { shortenEntry } from '../operations/log-ends.js'
import { type EntityRecord, emptyRecord } from '../records/entity-record.js'
import { parseRecord } from '../records/record-parser.js'
import { FAILED_LOG, failuresIn } from '../records/stored-failures.js'
import { JOB_TASK, type JobCodec, WAITING_LOG } from '../records/stored-jobs.js'
import { type StoredLog, endOf } from '../records/stored-logs.js'
import { runnerOf, tasksNamed } from '../records/stored-tasks.js'
import type { EntityRow } from '../stores/entity-store.js'

const BUDGET = { maxBytes: 2_000_000, isBackwards: false }
/** An operator must be able to see the current job of a key whose pages do not load. */
const PAGES_TIMEOUT_MS = 4_000
const NO_JOBS: JobPage = { total: 0, jobs: [] }

/** Selects one page of each list of a key. The cursors are positions in the logs. */
export interface JobsRequest {
  readonly key: string
  readonly waitingFrom: number
  readonly setAsideFrom: number
  readonly limit: number
}

/** Both logs start their entries with these members. Only a failed job's fourth member is an error. */
type Entry = [job: unknown, id: string, at: number, error: string]

/** Describes the jobs in a key's row. The cost depends on the limit, and not on the number of jobs. */
export async function readJobs(
  ring: ClusterRing,
  host: EntityHost,
  { key, waitingFrom, setAsideFrom, limit }: JobsRequest,
  row: EntityRow | undefined,
): Promise<KeyJobs> {
  const { codec } = host.definition
  const owner = ring.peers.self.id
  let record: EntityRecord
  let current: CurrentJob | undefined
  try {
    record = row ? parseRecord(row.data) : emptyRecord()
    current = currentJobOf(host, key, record)
  } catch (error) {
    const obstacles = [`the record cannot be read: ${errorMessage(error)}`]
    return { owner, waiting: NO_JOBS, setAside: NO_JOBS, obstacles, isUnreadable: true }
  }
  const readPage = async (
    log: StoredLog | undefined,
    from: number,
    failures?: ReturnType<typeof failuresIn>,
  ): Promise<JobPage> => {
    if (log === undefined) return NO_JOBS
    const total = failures?.size ?? endOf(log) - log.start
    const removed = new Set(failures?.removed)
    let start = Math.max(from, log.start)
    while (removed.has(start)) start++
    try {
      const reading = readEntries(host, key, log, start, Math.min(endOf(log), start + limit))
      const entries = await limitStoreTime(ring, reading, PAGES_TIMEOUT_MS)
      const jobs = entries.flatMap((text, index): ListedJob | [] => {
        if (removed.has(start + index)) return []
        const [job, id, at, error] = codec.decode(text) as Entry
        const listed = { id, at, data: shortenEntry(codec.encode(job, 'show', 'job')) }
        return failures ? { ...listed, error, position: failures.offset + start + index } : listed
      })
      const end = start + entries.length
      return { total, jobs, next: end < endOf(log) ? end : undefined }
    } catch (error) {
      return { total, jobs: [], error: errorMessage(error) }
    }
  }
  const log = record.logs?.[WAITING_LOG]
  const isInLog =
    log !== undefined && tasksNamed(record.tasks, JOB_TASK)[0]?.bytesInLog !== undefined
  const [waiting, setAside, data] = await Promise.all([
    readPage(isInLog ? { ...log, start: log.start + 1 } : log, waitingFrom),
    readPage(record.logs?.[FAILED_LOG], setAsideFrom, failuresIn(codec, record)),
    isInLog && readLargeJob(ring, host, key, log),
  ])
  if (current && data) current = { ...current, data }
  const obstacles = host.failures
    .list(key)
    .flatMap(({ kind, message }) => (['run', 'kept', 'call'].includes(kind) ? [] : message))
  return { owner, current, waiting, setAside, obstacles }
}

/** @throws the error of the codec */
function currentJobOf(host: EntityHost, key: string, record: EntityRecord): CurrentJob | undefined {
  const [task] = tasksNamed(record.tasks, JOB_TASK)
  if (task === undefined) return undefined
  const { args, attempt: attempts, retryAt, outcome, run } = task
  const [id, at] = [1, 2].map((index) => host.definition.codec.decode(args[index]))
  // A record has no error if release 0.10.0 has stored the failure.
  const error = task.error ?? host.failures.list(key).find(({ kind }) => kind === 'run')?.message
  return {
    id: id as string,
    at: at as number,
    data: shortenEntry(args[0]),
    attempts,
    ...progressOf(task),
    runner: runnerOf(run)?.id,
    error: task.failures ? error : undefined,
    retryAt,
    hasEnded: outcome !== undefined,
  }
}

/** Returns the start of a current job that is in the log, or undefined if its page does not load. */
function readLargeJob(
  ring: ClusterRing,
  { pages, definition }: EntityHost,
  key: string,
  log: StoredLog,
): Promise<CurrentJob['data'] | undefined> {
  return limitStoreTime(ring, pages.readFirst(key, log), PAGES_TIMEOUT_MS)
    .then((entry) => shortenEntry((definition.codec as JobCodec).jobOf(entry).job))
    .catch(() => undefined)
}

/** Returns the first of the encoded entries from `start` to `end - 1`. */
async function readEntries(
  { pages }: EntityHost,
  key: string,
  log: StoredLog,
  start: number,
  end: number,
): Promise<string[]> {
  const { tail, tailStart } = log
  const pagesEnd = Math.min(end, tailStart)
  const older = start < pagesEnd ? await pages.read(key, log, start, pagesEnd, BUDGET) : []
  const next = start + older.length
  return next < tailStart ? older : [...older, ...tail.slice(next - tailStart, end - tailStart)]
}
