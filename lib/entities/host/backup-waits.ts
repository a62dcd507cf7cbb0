import type { MemoryAccount } from '../../base/load/memory-account.js'
import { FLAG } from '../calls/call.js'
import type { Deadlines } from '../calls/deadlines.js'

/** The share of its time for which a job waits. A call is refused after half of that time. */
const WAIT_SHARE = 0.4
const POLL_MS = 20

interface WaitingHost {
  readonly memory: MemoryAccount
  readonly deadlines: Deadlines
  readonly isClosed: boolean
  now(): number
}

/** The parts of a `Job` that decide how long it waits. */
interface WaitingJob {
  readonly call: { readonly flags: number; readonly leftMs: number }
  readonly arrivedAt: number
  readonly own: { readonly moving: AbortSignal }
}

/**
 * Delays the turns that were running in a crash until the memory store has replaced the lost copies, because
 * such a turn may end this process too. A turn waits at the head of its lane, so that none overtakes it.
 */
export class BackupWaits {
  private readonly host: WaitingHost
  private readonly jobs = new Map<{ resume(): void }, WaitingJob>()
  private isPolling = false

  constructor(host: WaitingHost) {
    this.host = host
  }

  mustWait(job: WaitingJob): boolean {
    if (!(job.call.flags & FLAG.crashed)) return false
    return this.mayWait(job) && this.host.memory.awaitsBackups(false)
  }

  /** Resumes a lane once its job need not wait any longer, or its entity is moving. */
  add(lane: { resume(): void }, job: WaitingJob): void {
    const { host } = this
    this.jobs.set(lane, job)
    if (this.isPolling) return
    this.isPolling = true
    host.deadlines.add({ endsAt: host.now() + POLL_MS, position: 0, expire: () => this.poll() })
  }

  private mayWait({ call, arrivedAt }: WaitingJob): boolean {
    return !this.host.isClosed && this.host.now() < arrivedAt + WAIT_SHARE * call.leftMs
  }

  private poll(): void {
    const waiting = [...this.jobs]
    const awaitsBackups = this.host.memory.awaitsBackups(false)
    this.jobs.clear()
    this.isPolling = false
    for (const [lane, job] of waiting) {
      if (awaitsBackups && this.mayWait(job) && !job.own.moving.aborted) this.add(lane, job)
      else lane.resume()
    }
  }
}
