import type { KeySummary } from '../../base/status/queue-view.js'
import { TransientMap, TransientSet } from '../../base/transient-map.js'
import { failuresIn } from '../records/stored-failures.js'
import { JOB_TASK, type JobCodec } from '../records/stored-jobs.js'
import { type StoredTask, tasksNamed } from '../records/stored-tasks.js'
import { type Ranked, RankedHeap } from '../tasks/owner/ranked-heap.js'
import { isReportedWhileRunning } from '../work/crashes.js'
import type { Work } from '../work/work-host.js'
import type { EvictedJobs } from './evicted-jobs.js'

/** The number of keys that each ranking contributes to a view. */
export const RANKED_KEYS = 5

/** A key's place in one ranking. */
interface Place extends Ranked {
  readonly summary: KeySummary
}

interface Entry extends KeySummary {
  byAge: Place | undefined
  /** Only a key with several jobs is ranked, because most keys have one job. */
  byLength: Place | undefined
}

export function progressOf(task?: StoredTask): Pick<KeySummary, 'failures' | 'runningSince'> {
  if (task === undefined || task.outcome !== undefined) return { failures: 0 }
  const failures = task.failures ?? (isReportedWhileRunning(task) ? (task.crashes ?? 0) : 0)
  return { failures, runningSince: task.run === undefined ? undefined : task.claimedAt }
}

/**
 * Counts and ranks the jobs of the keys that an owner has loaded. Each confirmed record updates the
 * figures, so the cost of a status or a view does not depend on the number of keys.
 */
export class JobCensus {
  readonly evicted: EvictedJobs
  private readonly codec: JobCodec
  private readonly entries = new TransientMap<string, Entry>()
  private readonly totals = { queuedJobs: 0, runningJobs: 0, setAsideJobs: 0 }
  private readonly byAge = new RankedHeap<Place>()
  private readonly byLength = new RankedHeap<Place>()
  /** The places of the hosts limit the size of this set. */
  private readonly running = new TransientSet<KeySummary>()
  private readonly failing = new TransientSet<KeySummary>()
  private readonly withSetAside = new TransientSet<KeySummary>()

  constructor(codec: JobCodec, evicted: EvictedJobs) {
    this.codec = codec
    this.evicted = evicted
  }

  /** Replaces the figures of a key with those of its confirmed record. Returns false if it has no jobs. */
  update(key: string, work: Work): boolean {
    const { codec } = this
    const { jobs = 0, since = 0 } = codec.backlogOf(work) ?? {}
    const setAside = failuresIn(codec, work)?.size ?? 0
    this.delete(key)
    if (jobs + setAside === 0) return false
    const { failures, runningSince } = progressOf(tasksNamed(work.tasks, JOB_TASK)[0])
    const [byAge, byLength] = [undefined, undefined]
    const entry: Entry = { key, jobs, since, setAside, failures, runningSince, byAge, byLength }
    if (jobs > 0) this.byAge.add((entry.byAge = placeOf(entry, since)))
    if (jobs > 1) this.byLength.add((entry.byLength = placeOf(entry, -jobs)))
    if (runningSince !== undefined) this.running.add(entry)
    if (failures > 0) this.failing.add(entry)
    if (setAside > 0) this.withSetAside.add(entry)
    this.entries.set(key, entry)
    this.count(entry, 1)
    return true
  }

  /** With `isEvicted`, the key's jobs are still counted, but only as waiting jobs. */
  delete(key: string, isEvicted: boolean = false): void {
    const entry = this.entries.get(key)
    if (entry === undefined) return
    if (isEvicted && entry.jobs > 0) this.evicted.add(key, entry)
    if (entry.byAge !== undefined) this.byAge.delete(entry.byAge)
    if (entry.byLength !== undefined) this.byLength.delete(entry.byLength)
    if (entry.runningSince !== undefined) this.running.delete(entry)
    if (entry.failures > 0) this.failing.delete(entry)
    if (entry.setAside > 0) this.withSetAside.delete(entry)
    this.entries.delete(key)
    this.count(entry, -1)
  }

  gauges(wallMs: number): Record<string, number> {
    const { queuedJobs, runningJobs, setAsideJobs } = this.totals
    const evicted = this.evicted.total()
    const secondsSince = (at: number = wallMs): number => Math.floor(Math.max(0, wallMs - at) / 1e3)
    const oldest = Math.min(evicted.since, this.byAge.lowest(1)[0]?.rank ?? wallMs)
    return {
      queuedJobs: queuedJobs + evicted.jobs,
      oldestJobSeconds: secondsSince(oldest),
      runningJobs,
      failingJobs: this.failing.size,
      setAsideJobs,
      longestAttemptSeconds: secondsSince(this.longestRunning()[0]?.runningSince),
      ...(this.evicted.isIncomplete && { queuedJobsIncomplete: 1 }),
    }
  }

  /** Returns the first keys of each ranking. */
  notable(): KeySummary[] {
    const places = [this.byAge, this.byLength].flatMap((heap) => heap.lowest(RANKED_KEYS))
    const others = [this.failing, this.withSetAside, this.longestRunning()].flatMap((all) => {
      return Iterator.from(all).take(RANKED_KEYS).toArray()
    })
    return [...new Set([...places.map(({ summary }) => summary), ...others])].map((entry) => {
      return Object.assign({}, entry, { byAge: undefined, byLength: undefined })
    })
  }

  private longestRunning(): KeySummary[] {
    return [...this.running].sort((a, b) => (a.runningSince ?? 0) - (b.runningSince ?? 0))
  }

  /** A failing job counts as failing during its attempts too, so that the count does not flicker. */
  private count({ jobs, setAside, failures, runningSince }: KeySummary, sign: number): void {
    const { totals } = this
    totals.queuedJobs += sign * jobs
    totals.setAsideJobs += sign * setAside
    if (failures === 0 && runningSince !== undefined) totals.runningJobs += sign
  }
}

function placeOf(summary: KeySummary, rank: number): Place {
  return { summary, rank, order: 0, position: 0 }
}
