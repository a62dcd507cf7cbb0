/**
 * Why an alarm is running:
 *
 * - `punctual`: The alarm has just become due.
 * - `overdue`: The alarm is part of a backlog, for example after an outage.
 * - `retry`: The alarm has failed before.
 * - `suspect`: An earlier attempt did not finish, so the alarm may be ending its process.
 */
export type AlarmKind = 'punctual' | 'overdue' | 'retry' | 'suspect'

/** How many overdue alarms, and how many retries, may run at once. */
const MAX_LATE_ALARMS = 1_024
/** The most keys of one kind that wait. A poll finds the other keys again. */
const MAX_WAITING = 100_000

interface Pool {
  readonly limit: number
  running: number
  /** The keys that are waiting for this pool, oldest first. */
  readonly waiting: Set<string>
}

/**
 * Limits how many alarms of one type run at once. Each kind has a pool of its own, so that alarms that
 * keep failing cannot delay healthy alarms. A waiting alarm does not block the calls to its entity.
 */
export class AlarmLimiter {
  private readonly maxAlarms: number
  private readonly wake: (key: string) => void
  private readonly pools: Readonly<Record<AlarmKind, Pool>>
  private readonly running = new Map<string, Pool>()

  /** `wake` is called when a waiting alarm may run. `finish` must follow, as for any other alarm. */
  constructor(maxAlarms: number, wake: (key: string) => void) {
    const pool = (limit: number): Pool => ({ limit, running: 0, waiting: new Set() })
    this.maxAlarms = maxAlarms
    this.wake = wake
    this.pools = {
      punctual: pool(maxAlarms),
      overdue: pool(MAX_LATE_ALARMS),
      retry: pool(Math.min(MAX_LATE_ALARMS, Math.ceil(maxAlarms / 2))),
      suspect: pool(1),
    }
  }

  /** The number of alarms that are running. */
  get size(): number {
    return this.running.size
  }

  /** Returns whether the alarm may run now. Otherwise, the entity is woken when it may. */
  admit(key: string, kind: AlarmKind): boolean {
    const pool = this.pools[kind]
    if (this.running.has(key)) return true
    const hasRoom = this.hasRoom(pool)
    if (hasRoom) this.start(key, pool)
    else if (pool.waiting.size < MAX_WAITING) pool.waiting.add(key)
    return hasRoom
  }

  isWaiting(key: string): boolean {
    return Object.values(this.pools).some(({ waiting }) => waiting.has(key))
  }

  /** Stops waiting for an alarm that has been replaced or cancelled. */
  forget(key: string): void {
    for (const { waiting } of Object.values(this.pools)) waiting.delete(key)
  }

  /** Frees the place of an alarm, if it has one, for the next alarm. */
  finish(key: string): void {
    const own = this.running.get(key)
    if (own === undefined) return
    this.running.delete(key)
    own.running--
    const pool = Object.values(this.pools).find((one) => one.waiting.size > 0 && this.hasRoom(one))
    if (pool === undefined) return
    const [next] = pool.waiting
    this.start(next, pool)
    this.wake(next)
  }

  private hasRoom({ running, limit }: Pool): boolean {
    return running < limit && this.running.size < this.maxAlarms
  }

  private start(key: string, pool: Pool): void {
    this.forget(key)
    this.running.set(key, pool)
    pool.running++
  }
}
