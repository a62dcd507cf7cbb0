import { IntegerMap } from '../../../base/integer-map.js'
import { type Abortable, waitAtMost, type Runtime } from '../../../runtime/index.js'
import { type ActiveRuns, runInside } from './active-runs.js'

/** Time for which new runs wait at the first try to park a slot; doubled at each further one. */
const PARK_MS = 20

/**
 * Runs of one slot. While the slot is handed off, it is parked: new runs wait. Runs that are nested in one of
 * this member do not wait, also if another member is in between: each might otherwise wait for the other.
 * Once the state of the slot is packed, they wait too: their changes would be lost.
 */
export class SlotRunGate {
  private readonly runtime: Runtime
  private readonly book: ActiveRuns
  private readonly active = new IntegerMap<true>()
  private parked = false
  private packed = false
  /** Number of preparations that must end before the slot is ready for runs. */
  private opening = 0
  private isEnded = false
  private waiting: (() => void)[] = []

  constructor(runtime: Runtime, book: ActiveRuns) {
    this.runtime = runtime
    this.book = book
  }

  /** Whether a new run may begin. If not, look again after the next `change`. */
  get isOpen(): boolean {
    if (this.opening > 0 || this.packed) return false
    return !this.parked || this.book.isInsideLocalRun
  }

  /** Resolves when `isOpen` may have changed, or a run has ended. */
  change(): Promise<void> {
    return new Promise((resolve) => void this.waiting.push(resolve))
  }

  /**
   * Runs the work at once. `isLeaf`: it begins no other runs, so nothing has to be noted for them; with Node
   * 20 and 22 such notes make every promise of the process dearer. `ending` is stopped when the work has
   * ended. Nested exclusive runs stop waiting when `caller` gives up.
   */
  async run<T>(
    work: () => T | Promise<T>,
    isLeaf = false,
    ending?: { stop(): void },
    caller?: Abortable,
  ): Promise<T> {
    const { book } = this
    const run = book.begin(caller)
    this.active.add(run, true)
    try {
      if (isLeaf) return await work()
      return await runInside(book.nameOf(run), work)
    } finally {
      book.end(run)
      this.active.delete(run)
      ending?.stop()
      this.wake()
    }
  }

  /** Holds up all runs until the slot is ready for them. `ready` must not reject. */
  async open(ready: Promise<unknown>): Promise<void> {
    this.opening++
    await ready
    this.opening--
    this.wake()
  }

  /** Whether any are under way. */
  get hasActiveRuns(): boolean {
    return this.active.size > 0
  }

  /**
   * Resolves once nothing runs, and no new run can begin; or at `endsAt`. New runs begin while long ones
   * are under way, and wait only for the last short ones.
   */
  async park(endsAt: number): Promise<void> {
    const { runtime } = this
    let waitMs = PARK_MS
    await this.quiesce(Math.min(endsAt, runtime.now() + waitMs))
    while (this.hasActiveRuns && !this.isEnded && runtime.now() < endsAt) {
      this.unpark()
      await this.waitForEarlierRuns(endsAt)
      waitMs *= 2
      await this.quiesce(Math.min(endsAt, runtime.now() + waitMs))
    }
  }

  /** Blocks new runs, and resolves once no run is in progress, or at `endsAt`. */
  async quiesce(endsAt: number): Promise<void> {
    this.parked = true
    await this.wait(endsAt, () => this.active.size === 0)
  }

  /** Resolves once no hook is preparing the slot. Each of these hooks has its own time limit. */
  async opened(): Promise<void> {
    while (this.opening > 0 && !this.isEnded) await this.change()
  }

  /**
   * Waits until the runs that are in progress now have finished, while new runs keep starting. Resolves with
   * false if one of them is still running at `endsAt`.
   */
  async waitForEarlierRuns(endsAt: number): Promise<boolean> {
    const earlier = this.active.keys()
    const haveFinished = (): boolean => !earlier.some((run) => this.active.get(run))
    await this.wait(endsAt, haveFinished)
    return haveFinished()
  }

  /** Resolves once the runs of a slot that is gone have finished, or after `limitMs`. */
  async finished(limitMs: number): Promise<void> {
    const finish = async (): Promise<void> => {
      while (this.hasActiveRuns) await this.change()
    }
    await waitAtMost(this.runtime, limitMs, finish())
  }

  /** Holds up all new runs: the state of the slot is being packed. */
  pack(): void {
    this.packed = true
  }

  /** Lets new runs begin again. */
  unpark(): void {
    this.parked = false
    this.packed = false
    this.wake()
  }

  /** Has waiting runs go on and be refused: the slot is no longer ours. */
  end(): void {
    this.isEnded = true
    this.unpark()
  }

  private async wait(until: number, isDone: () => boolean): Promise<void> {
    while (!isDone() && !this.isEnded) {
      const leftMs = until - this.runtime.now()
      if (leftMs <= 0) return
      await waitAtMost(this.runtime, leftMs, this.change())
    }
  }

  private wake(): void {
    if (this.waiting.length === 0) return
    const { waiting } = this
    this.waiting = []
    for (const wake of waiting) wake()
  }
}
