import { GyreError, saidBy } from '../../../base/error.js'
import type { Own, OwnSlot, OwnTerm } from './own-slot-handle.js'
import type { RingParts } from './ring-events.js'

/** A worker of `ClusterRing.each`: runs for one slot, and should end soon after `own.signal` aborts. */
export type EachSlot = (own: Own) => unknown

/** Pause before a loop that threw starts again; doubled each time, up to the maximum. */
const PAUSE_MS = 100
const PAUSE_MS_MAX = 30_000

/** Loops of one worker. */
interface Started {
  /** Ends of the last loops, by slot. */
  readonly ends: Map<number, Promise<void>>
  /** Acquisitions for which a loop was started: a slot that goes and comes back is another one. */
  readonly owns: WeakSet<OwnTerm>
}

/**
 * Starts loops for each slot that becomes ours, and aborts their signal when it goes. A slot is handed off
 * only once its loops have ended.
 */
export class Loops {
  private readonly workers = new Map<EachSlot, Started>()
  private readonly running = new Map<OwnSlot, Set<Promise<void>>>()
  private readonly parts: Pick<RingParts, 'runtime' | 'notifier'>
  /** The ring's name, for errors. */
  private readonly name: string

  constructor(parts: Pick<RingParts, 'runtime' | 'notifier'>, { name }: { readonly name: string }) {
    this.parts = parts
    this.name = name
  }

  /** Starts a worker for each slot, ours now or later. Returns a function that stops further starts. */
  add(worker: EachSlot, ours: Iterable<OwnSlot>): () => void {
    this.workers.set(worker, { ends: new Map(), owns: new WeakSet() })
    for (const own of ours) this.start(worker, own)
    return () => void this.workers.delete(worker)
  }

  /** Whether any loop runs for a slot. */
  has(own: OwnSlot): boolean {
    return this.running.has(own)
  }

  begin(own: OwnSlot): void {
    for (const worker of this.workers.keys()) this.start(worker, own)
  }

  /** Resolves when the loops of a slot have ended. */
  async ended(own: OwnSlot): Promise<void> {
    await Promise.all(this.running.get(own) ?? [])
  }

  /**
   * Starts a worker's loop for a slot that is ours. If we had the slot before, and that loop still runs,
   * waits for its end.
   */
  private start(worker: EachSlot, own: OwnSlot): void {
    const { slot, present } = own
    const { ends, owns } = this.workers.get(worker) as Started
    // A listener may have added the worker when it heard of the slot.
    if (owns.has(present)) return
    owns.add(present)
    const before = ends.get(slot)
    const loops = this.running.get(own) ?? new Set()
    this.running.set(own, loops)
    const run = (): Promise<void> => this.run(worker, present)
    const loop = before === undefined ? run() : before.then(run)
    loops.add(loop)
    ends.set(slot, loop)
    void loop.finally(() => {
      loops.delete(loop)
      if (loops.size === 0) this.running.delete(own)
      if (ends.get(slot) === loop) ends.delete(slot)
    })
  }

  /** Runs a loop until it returns. If it throws, reports the error, and starts it again after a pause. */
  private async run(worker: EachSlot, own: Own): Promise<void> {
    let waitMs = 0
    while (!own.signal.aborted && this.workers.has(worker)) {
      const began = this.parts.runtime.now()
      try {
        return void (await worker(own))
      } catch (cause) {
        if (own.signal.aborted) return
        const ranLong = this.parts.runtime.now() - began > PAUSE_MS_MAX
        // Reported once, not each time that it fails again.
        if (waitMs === 0 || ranLong) this.parts.notifier.fault(this.failed(own.slot, cause))
        waitMs = waitMs === 0 || ranLong ? PAUSE_MS : Math.min(PAUSE_MS_MAX, 2 * waitMs)
      }
      await this.pause(waitMs, own.signal)
    }
  }

  private failed(slot: number, cause: unknown): GyreError {
    const where = `slot ${slot} of the ring ${this.name}`
    const message = `the loop for ${where} threw, and starts again: ${saidBy(cause)}`
    return new GyreError('HANDLER_FAILED', message, { cause })
  }

  private pause(ms: number, signal: AbortSignal): Promise<void> {
    return new Promise((resolve) => {
      const end = (): void => {
        stop()
        signal.removeEventListener('abort', end)
        resolve()
      }
      const stop = this.parts.runtime.after(ms, end)
      signal.addEventListener('abort', end)
    })
  }
}
