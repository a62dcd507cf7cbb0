import { GyreError } from '../../../base/error.js'
import { type NamesOf, checkNames } from '../../../base/option-validation.js'
import type { Ownership } from '../../../ownership/index.js'
import { type Abortable, LazySignal, soonOrAfter } from '../../../runtime/index.js'
import { aborted, checkSignal, checkWait } from '../../messages/message.js'
import type { Own, OwnSlot } from './own-slot-handle.js'
import type { RingParts } from './ring-events.js'

/** Limits on `ClusterRing.run`, `runSlot` and `settled`. */
export interface RunOptions {
  /** Ends the wait with `ABORTED`; the run's signal is aborted too. */
  readonly signal?: AbortSignal | undefined
  /**
   * Milliseconds after which the call fails with `DEADLINE`. A run's signal is then aborted, and the
   * error is reported as a `fault` too. Range 1…3,600,000.
   * @default no limit; 30,000 with `settled`
   */
  readonly timeoutMs?: number | undefined
  /**
   * Runs one at a time: the work begins once all earlier work for the same key that asked for this has ended.
   * The wait counts for `timeoutMs`.
   * @default false: work for one key overlaps
   */
  readonly exclusive?: boolean | undefined
}

export const RUN_NAMES: NamesOf<RunOptions> = { signal: true, timeoutMs: true, exclusive: true }

interface SlotRunnerParts extends Pick<RingParts, 'id' | 'runtime' | 'notifier'> {
  readonly ownership: Ownership
  /** The slots that this member owns, by number. */
  readonly ours: ReadonlyMap<number, OwnSlot>
}

/** Runs users' work for the slots that this member owns. */
export class SlotRunner {
  private readonly parts: SlotRunnerParts
  private readonly name: string
  /** Ends of the last runs, by lane. */
  private readonly lanes = new Map<string, Promise<void>>()
  /** Limits of the runs that callers wait for. */
  private readonly limits = new Set<RunLimit>()
  /** Reason why nothing is ours any more, if another process has taken our id. */
  private closed: string | undefined

  constructor(parts: SlotRunnerParts, { name }: { readonly name: string }) {
    this.parts = parts
    this.name = name
  }

  /** Runs work for a slot. Runs with the same `lane` begin one after the other. */
  run<T>(
    slot: number,
    work: (own: Own) => T | Promise<T>,
    options: RunOptions,
    lane?: string,
  ): Promise<T> {
    checkNames(RUN_NAMES, options)
    const { signal, timeoutMs } = options
    if (timeoutMs === undefined) checkSignal(signal)
    else checkWait(timeoutMs, signal)
    if (timeoutMs === undefined && signal === undefined) {
      return this.inTurn(lane, () => this.begin(slot, work, undefined))
    }
    const limit = new RunLimit(this.parts, { what: `slot ${slot}`, timeoutMs, signal })
    const begin = async (): Promise<T> => {
      limit.signal.throwIfAborted()
      const begun = (own: Own): T | Promise<T> => {
        limit.hasBegun = true
        return work(own)
      }
      return this.begin(slot, begun, limit)
    }
    this.limits.add(limit)
    return limit.wait(this.inTurn(lane, begin)).finally(() => this.limits.delete(limit))
  }

  /** Runs work that another member has requested, and may cancel. */
  serve<T>(slot: number, work: (own: Own) => Promise<T>, asked: Abortable): Promise<T> {
    return this.begin(slot, work, asked)
  }

  /** Runs work that begins no other runs. */
  runLeaf<T>(slot: number, work: (own: Own) => Promise<T>): Promise<T> {
    return this.begin(slot, work, undefined, true)
  }

  /** Fails the runs that are waiting. See `OwnSlots.close`. */
  close(why: string | undefined, hasNext: boolean): void {
    this.closed = why
    const error = hasNext
      ? new GyreError('NOT_OWNER', `the options of the ring ${this.name} have changed`)
      : new GyreError('CLOSED', `the ring ${this.name} is closed`)
    // Work that has begun ends by itself: if it were tried again, it would be done twice.
    for (const one of this.limits) if (!hasNext || !one.hasBegun) one.end(error)
  }

  /** Begins work at once, or, with a lane, once all earlier work in it has ended. */
  private inTurn<T>(lane: string | undefined, begin: () => Promise<T>): Promise<T> {
    if (lane === undefined) return begin()
    const before = this.lanes.get(lane)
    const result = before === undefined ? begin() : before.then(begin)
    const ended = (): void => {
      if (this.lanes.get(lane) === over) this.lanes.delete(lane)
    }
    const over = result.then(ended, ended)
    this.lanes.set(lane, over)
    return result
  }

  /**
   * Runs the work if the slot is ours. The work counts as a run until its promise settles, also if the
   * caller's time-out or signal has ended the call before. `given`: aborted when that happens.
   */
  private begin<T>(
    slot: number,
    work: (own: Own) => T | Promise<T>,
    given: Abortable | undefined,
    isLeaf = false,
  ): Promise<T> {
    const own = this.parts.ours.get(slot)
    if (own?.runs.isOpen === false) return this.beginLater(own, work, given, isLeaf)
    if (own?.check() !== true) return Promise.reject(this.notOwner(slot))
    const { present } = own
    const until = given && present.until(given)
    return own.runs.run(() => work(until ?? present), isLeaf, until)
  }

  /** Begins work once new runs of the slot may begin, or the slot is no longer ours. */
  private async beginLater<T>(
    { runs, slot }: OwnSlot,
    work: (own: Own) => T | Promise<T>,
    given: Abortable | undefined,
    isLeaf: boolean,
  ): Promise<T> {
    await runs.change()
    given?.signal.throwIfAborted()
    return this.begin(slot, work, given, isLeaf)
  }

  private notOwner(slot: number): GyreError {
    if (this.closed !== undefined) {
      const sentence = `slot ${slot} of the ring ${this.name} is not ours: ${this.closed}`
      return new GyreError('NOT_OWNER', sentence)
    }
    const holder = this.parts.ownership.claims.holder(slot)
    const why =
      holder === undefined
        ? 'has no owner: wait for ring.settled()'
        : holder === this.parts.id
          ? 'is claimed by us, but we may not act for it now'
          : `is owned by ${holder}, not by us`
    return new GyreError('NOT_OWNER', `slot ${slot} of the ring ${this.name} ${why}`)
  }
}

interface LimitOptions extends Pick<RunOptions, 'timeoutMs' | 'signal'> {
  /** Name of the work in errors. */
  readonly what: string
}

/**
 * Limits how long a caller waits for a run, by a time-out or a signal; the run's own signal is aborted when
 * the wait ends.
 */
class RunLimit implements Abortable {
  /** Whether the work has begun. */
  hasBegun = false
  private readonly control = new LazySignal()
  private readonly over: Promise<never>
  private giveUp!: (error: GyreError) => void
  private readonly stopTimer: () => void
  private readonly options: LimitOptions

  constructor(parts: Pick<RingParts, 'runtime' | 'notifier'>, options: LimitOptions) {
    const { runtime, notifier } = parts
    const { what, timeoutMs = Infinity, signal } = options
    this.options = options
    this.over = new Promise((_, reject) => (this.giveUp = reject))
    // If `wait` is not called, this must not become an unhandled rejection.
    this.over.catch(() => {})
    const late = (): void => {
      const error = new GyreError('DEADLINE', `${what}: not done within ${timeoutMs} ms`)
      notifier.fault(error)
      this.end(error)
    }
    this.stopTimer = timeoutMs < Infinity ? soonOrAfter(runtime, timeoutMs, late) : () => {}
    if (signal?.aborted) this.stop()
    signal?.addEventListener('abort', this.stop)
  }

  get signal(): AbortSignal {
    return this.control.signal
  }

  /** Waits for the work, within the limit. */
  async wait<T>(work: Promise<T>): Promise<T> {
    try {
      return await Promise.race([this.over, work])
    } finally {
      this.stopTimer()
      this.options.signal?.removeEventListener('abort', this.stop)
    }
  }

  private readonly stop = (): void => {
    this.end(aborted(this.options.what, this.options.signal))
  }

  /** Ends the wait with this error. */
  end(error: GyreError): void {
    this.control.abort(error)
    this.giveUp(error)
  }
}
