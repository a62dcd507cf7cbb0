import { GyreError, errorMessage } from '../../../base/error.js'
import { type RunInContext, captureContext } from '../../../runtime/index.js'
import type { SlotContext, OwnSlot, OwnTerm } from './owned-slot.js'
import type { RingParts } from './ring-deps.js'
import { Backoff } from '../../../base/backoff.js'

/** A worker of `ClusterRing.each`: runs for one slot, and should end soon after `own.signal` aborts. */
export type EachSlot = (own: SlotContext) => unknown

/** Backoff before a worker that threw is restarted. It doubles each time, up to the maximum. */
const PAUSE_MS = 100
const PAUSE_MS_MAX = 30_000
/** Number of slots that the message of a fault lists. Its `slots` field lists all of them. */
const MAX_LISTED_SLOTS = 8

/** A call of `each`. A function that is registered twice has two independent registrations. */
interface Registration {
  readonly worker: EachSlot
  /** Runs code in the async context in which `each` was called. */
  readonly inContext: RunInContext
  /** For each slot, a promise that resolves when its latest worker has stopped or is overdue. */
  readonly ends: Map<number, Promise<void>>
  /** Acquisitions for which a worker was started. A slot that leaves and returns is a new acquisition. */
  readonly owns: WeakSet<OwnTerm>
}

interface LoopsParts extends Pick<RingParts, 'runtime' | 'notifier'> {
  /** The ring's name, for errors. */
  readonly name: string
  /** Time that a worker has to stop after its signal was aborted. */
  readonly drainMs: number
}

/**
 * Starts the registered workers for each slot that this member acquires. A handoff, and the next worker of
 * the same slot, wait for a worker to stop, but for no longer than `drainMs` after its signal was aborted.
 */
export class Loops {
  private readonly registrations = new Set<Registration>()
  private readonly running = new Map<OwnSlot, Set<Promise<void>>>()
  /** Workers that are still running although their signal was aborted more than `drainMs` ago. */
  private overdue = 0
  /** Slots of the overdue workers that the next fault will report. */
  private readonly unreported = new Set<number>()
  private readonly parts: LoopsParts

  constructor(parts: LoopsParts) {
    this.parts = parts
  }

  /** Number of workers that are still running more than `drainMs` after their signal was aborted. */
  get stuck(): number {
    return this.overdue
  }

  /** Starts a worker for each slot, ours now or later. Returns a function that stops further starts. */
  add(worker: EachSlot, ours: Iterable<OwnSlot>): () => void {
    const inContext = captureContext(this.parts.runtime)
    const registration: Registration = { worker, inContext, ends: new Map(), owns: new WeakSet() }
    this.registrations.add(registration)
    for (const own of ours) this.start(registration, own)
    return () => void this.registrations.delete(registration)
  }

  /** Whether a slot has a worker that is neither stopped nor overdue. */
  has(own: OwnSlot): boolean {
    return this.running.has(own)
  }

  begin(own: OwnSlot): void {
    for (const registration of this.registrations) this.start(registration, own)
  }

  /** Resolves when every worker of a slot has stopped or is overdue. */
  async ended(own: OwnSlot): Promise<void> {
    await Promise.all(this.running.get(own) ?? [])
  }

  /** Starts a worker for a slot, once the worker of the previous acquisition has stopped or is overdue. */
  private start(registration: Registration, own: OwnSlot): void {
    const { slot, present } = own
    const { ends, owns } = registration
    // An `acquire` listener may have registered the worker, which started it already.
    if (owns.has(present)) return
    owns.add(present)
    const before = ends.get(slot)
    const loops = this.running.get(own) ?? new Set()
    this.running.set(own, loops)
    const run = (): Promise<void> => this.supervise(registration, present)
    const loop = before === undefined ? run() : before.then(run)
    loops.add(loop)
    ends.set(slot, loop)
    void loop.finally(() => {
      loops.delete(loop)
      if (loops.size === 0) this.running.delete(own)
      if (ends.get(slot) === loop) ends.delete(slot)
    })
  }

  /** Runs a worker. Resolves when the worker stops, or `drainMs` after its signal was aborted. */
  private supervise(registration: Registration, own: SlotContext): Promise<void> {
    const { signal, slot } = own
    return new Promise((resolve) => {
      let isOverdue = false
      let cancelTimer: (() => void) | undefined
      const startTimer = (): void => {
        cancelTimer = this.parts.runtime.after(this.parts.drainMs, () => {
          isOverdue = true
          this.overdue++
          this.report(slot)
          resolve()
        })
      }
      signal.addEventListener('abort', startTimer)
      const worked = registration.inContext(() => this.run(registration, own))
      void worked.finally(() => {
        signal.removeEventListener('abort', startTimer)
        cancelTimer?.()
        if (isOverdue) this.overdue--
        resolve()
      })
    })
  }

  /** Reports an overdue worker. Workers that become overdue together share one fault. */
  private report(slot: number): void {
    const isScheduled = this.unreported.size > 0
    this.unreported.add(slot)
    if (isScheduled) return
    this.parts.runtime.soon(() => {
      const { name: ring, drainMs } = this.parts
      const slots = [...this.unreported].toSorted((a, b) => a - b)
      this.unreported.clear()
      const others = slots.length > MAX_LISTED_SLOTS ? ' and others' : ''
      const listed = slots.slice(0, MAX_LISTED_SLOTS).map((one) => `slot ${one}`)
      const message =
        `the worker for ${listed.join(', ')}${others} of ring "${ring}" is still running ${drainMs} ms ` +
        '(drainMs) after its signal was aborted, and may overlap with the next worker; ' +
        'pass own.signal or a timeout to everything that it awaits'
      this.parts.notifier.fault(new GyreError('HANDLER_FAILED', message, { ring, slots }))
    })
  }

  /** Runs a worker until it returns. If it throws, reports the error and restarts it with backoff. */
  private async run(registration: Registration, own: SlotContext): Promise<void> {
    const { worker } = registration
    let backoff: Backoff | undefined
    while (!own.signal.aborted && this.registrations.has(registration)) {
      const began = this.parts.runtime.now()
      try {
        return void (await worker(own))
      } catch (cause) {
        if (own.signal.aborted) return
        const ranLong = this.parts.runtime.now() - began > PAUSE_MS_MAX
        // Reported once, not each time that it fails again.
        if (backoff === undefined || ranLong) {
          this.parts.notifier.fault(this.failed(own.slot, cause))
          backoff = new Backoff(PAUSE_MS, PAUSE_MS_MAX)
        }
      }
      await this.pause(backoff.next(), own.signal)
    }
  }

  private failed(slot: number, cause: unknown): GyreError {
    const where = `slot ${slot} of ring "${this.parts.name}"`
    const message = `the worker for ${where} threw and will be restarted: ${errorMessage(cause)}`
    return new GyreError('HANDLER_FAILED', message, {
      cause,
      ring: this.parts.name,
      slots: [slot],
    })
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
