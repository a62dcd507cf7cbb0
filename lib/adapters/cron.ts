import { GyreError } from '../base/error.js'
import type { ClusterRing } from '../index.js'

/** Topic by which a member announces that a run begins; the answer says whether it had begun before. */
const RUN_BEGINS = 'cron-begins'
/** Topic by which a member asks the owner for a run. */
const RUN_REQUEST = 'cron-may-i'
/** Topic by which the owner asks the others whether a run is due by their clocks. */
const RUN_DUE = 'cron-due'
const YES: Uint8Array = Uint8Array.of(1)
const NO: Uint8Array = new Uint8Array(0)
/** Time that the owner's clock has to come to a run, before others ask to do it. */
const CLOCK_SKEW_MS = 2_000
/** Upper bound on how long a run waits for its owner: longer than it takes to replace one that has died. */
const OWNER_WAIT_MS = 10_000
/** Interval at which a waiting run looks up its owner. */
const POLL_MS = 50
/** Interval at which an owner whose clock is ahead asks again whether a run is due. */
const DUE_POLL_MS = 1_000
/** Time for which a run is remembered, after it has begun and after it was due: longer than clocks differ. */
const RUN_MEMORY_MS = 60_000
const DUE_MEMORY_MS = 3_600_000
/** Upper bound on the runs that are remembered. */
const RUNS_MAX = 10_000

/** Remembers which runs have begun on any member of a ring, and decides which member does the next one. */
class JobRuns {
  private readonly ring: ClusterRing
  /** Runs that have begun, by key, with the time at which each can be forgotten; the oldest first. */
  private readonly begun = new Map<string, number>()
  /** Names of the jobs of which this process is doing a run, with the number of runs. */
  private readonly underWay = new Map<string, number>()

  constructor({ ring }: { readonly ring: ClusterRing }) {
    this.ring = ring
    ring.peers.handle(RUN_BEGINS, (key) => (this.note(textOf(key)) ? YES : NO))
    ring.peers.handle(RUN_REQUEST, async (key) => ((await this.allows(textOf(key))) ? YES : NO))
    ring.peers.handle(RUN_DUE, (key) => (isDue(textOf(key)) ? YES : NO))
  }

  /** Resolves with whether the run with this key is for this process, once that is known. */
  async isOurs(key: string): Promise<boolean> {
    const { clock } = this.ring.peers
    const since = clock.now()
    while (!this.begun.has(key) && clock.now() < since + OWNER_WAIT_MS) {
      if (await this.begin(key)) return this.takeUp(key)
      if (clock.now() > since + CLOCK_SKEW_MS && (await this.mayDo(key))) return this.takeUp(key)
      const pauseMs = this.ring.owns(nameOf(key)) ? DUE_POLL_MS : POLL_MS
      await new Promise<void>((resolve) => void clock.after(pauseMs, resolve))
    }
    return false
  }

  /** Takes note of the end of a run that was ours. */
  complete(key: string): void {
    const left = (this.underWay.get(nameOf(key)) ?? 0) - 1
    if (left > 0) this.underWay.set(nameOf(key), left)
    else this.underWay.delete(nameOf(key))
  }

  private takeUp(key: string): true {
    this.underWay.set(nameOf(key), 1 + (this.underWay.get(nameOf(key)) ?? 0))
    return true
  }

  /** Whether another member may do a run of a job that we own. */
  private async allows(key: string): Promise<boolean> {
    if (!this.underWay.has(nameOf(key))) return this.begin(key)
    // Our own node-cron has come to it, and has not asked: `noOverlap` skips it.
    if (isDue(key, -CLOCK_SKEW_MS)) this.note(key)
    return false
  }

  /**
   * Asks the owner for a run: it may have got the name too late to know of it. If the owner has no jobs, the
   * first of the next members that has some does the run.
   */
  private async mayDo(key: string): Promise<boolean> {
    const { ring } = this
    const owner = ring.owner(nameOf(key))?.member
    if (owner === undefined || owner.isSelf) return false
    for (const { id, isSelf } of [owner, ...ring.owners(nameOf(key), ring.loads().size)]) {
      if (isSelf) break
      const asked = ring.peers.request(id, RUN_REQUEST, Buffer.from(key))
      const answer = await asked.catch(({ code }) => (code === 'NO_HANDLER' ? undefined : NO))
      if (answer !== undefined) return answer.length > 0
    }
    return this.isFirst(key)
  }

  /**
   * Begins a run if we own its name, and no member has begun it before. The name does not move before the
   * others know.
   */
  private async begin(key: string): Promise<boolean> {
    if (!this.ring.owns(nameOf(key))) return false
    try {
      return await this.ring.run(nameOf(key), async () => {
        return (await this.isDueForMost(key)) && this.isFirst(key)
      })
    } catch (error) {
      // It has just moved.
      if (error instanceof GyreError && error.code === 'NOT_OWNER') return false
      throw error
    }
  }

  /** Whether it is not too early for a run: our own clock may be ahead. */
  private async isDueForMost(key: string): Promise<boolean> {
    if (this.begun.has(key) || !isDue(key)) return false
    const answers = await this.ring.peers.requestAll(RUN_DUE, Buffer.from(key))
    const early = answers.filter((answer) => answer.length === 0)
    return 2 * early.length <= answers.length
  }

  /** Announces a run to all members. Resolves with whether none knew of it. */
  private async isFirst(key: string): Promise<boolean> {
    if (this.note(key)) return false
    const known = await this.ring.peers.requestAll(RUN_BEGINS, Buffer.from(key))
    return known.every((answer) => answer.length === 0)
  }

  /** Remembers that a run has begun. Returns whether that was known. */
  private note(key: string): boolean {
    if (this.begun.has(key)) return true
    const now = this.ring.peers.clock.now()
    for (const [old, until] of this.begun) {
      if (until > now && this.begun.size < RUNS_MAX) break
      this.begun.delete(old)
    }
    const dueMs = dueOf(key) + DUE_MEMORY_MS - Date.now()
    this.begun.set(key, now + Math.max(RUN_MEMORY_MS, dueMs))
    return false
  }
}

function textOf(key: Uint8Array): string {
  return Buffer.from(key).toString()
}

const TIME = /:(\d{4}-\d\d-\d\dT[\d:.]+Z)$/

/** Name of a job: the key without the time of the run at its end, so that all its runs have one owner. */
function nameOf(key: string): string {
  return key.replace(TIME, '')
}

/** Time at which a run is due, in milliseconds since 1970; 0: the key does not tell it. */
function dueOf(key: string): number {
  return Date.parse(TIME.exec(key)?.[1] ?? '') || 0
}

/** Whether a run is due by the clock of this machine, or will be within `withinMs`. */
function isDue(key: string, withinMs: number = CLOCK_SKEW_MS): boolean {
  return Date.now() + withinMs >= dueOf(key)
}

/** Runs by ring: all jobs of a ring share them. */
const known = new WeakMap<ClusterRing, JobRuns>()

/** A `RunCoordinator` for node-cron. */
export interface RunsOnRing {
  /** Whether this process is to do the run with this key. */
  shouldRun(key: string): Promise<boolean>
  /** Called by node-cron at the end of a run. */
  onComplete?(key: string): void
}

/**
 * Has each run of a job done by the owner of the job's name. Give it to node-cron as `runCoordinator`, with
 * `distributed: true` and a name for the job.  Before a run begins, the other members are told of it. So it
 * is done once, also if clocks differ by up to an hour, or if the name moves to another member at that time;
 * and not before most clocks say that it is due. With `noOverlap`, a run is skipped while the owner does the
 * one before it. If the owner dies before a run, the next owner does it, up to 10 seconds late; a run that
 * was under way is not begun again. In a partition, a job can run on both sides in mode `available`, and on
 * one in `majority` and `lease`.
 */
export function runsOnRing(ring: ClusterRing): RunsOnRing {
  const runs = known.get(ring) ?? new JobRuns({ ring })
  known.set(ring, runs)
  return { shouldRun: (key) => runs.isOurs(key), onComplete: (key) => runs.complete(key) }
}
