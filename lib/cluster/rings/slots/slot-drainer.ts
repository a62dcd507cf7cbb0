import type { Reason } from '../../../ownership/index.js'
import { type Emitter, waitAtMost } from '../../../runtime/index.js'
import type { OwnSlot } from './owned-slot.js'
import type { OwnSlots } from './owned-slots.js'
import { type Share, shareOf } from './ring-events.js'
import type { RingParts } from './ring-deps.js'
import { Semaphore } from './semaphore.js'
import type { SlotFaults } from './slot-fault-reporter.js'
import type { SlotFinalizers } from './slot-finalizers.js'
import { OutgoingTransfer, type StateSender } from './state-sender.js'
import type { StateTransfer } from './state-transfer.js'

/** The states that a ring packs and sends concurrently. The other slots keep serving meanwhile. */
const MAX_SENDING = 8
/**
 * The times for which successive attempts to park a slot block new runs. The attempts are short so that one
 * long run does not stall the slot's requests. If runs keep overlapping, a last attempt takes `drainMs`.
 */
const PARK_ATTEMPTS_MS = [50, 500]
/** The wait for short runs when an older run has already exceeded `drainMs`. */
const SHORT_RUNS_MS = 100

interface SlotDrainerParts extends Pick<RingParts, 'runtime' | 'notifier'> {
  readonly emitter: Emitter
  readonly faults: SlotFaults
  readonly ownSlots: OwnSlots
  readonly states: StateTransfer
  readonly sender: StateSender
  readonly finalizers: SlotFinalizers
  readonly drainMs: number
}

/**
 * Brings the work for a slot to an end before the slot moves or this member shuts down. The order is:
 * `release` listeners and workers, runs, the carrier's `release`, the transfer, and the finalize hooks.
 */
export class SlotDrainer {
  private readonly parts: SlotDrainerParts
  private readonly drainMs: number
  private readonly sending = new Semaphore(MAX_SENDING)
  private readonly shutdowns = new WeakMap<OwnSlot, Promise<unknown>>()
  private readonly shutDownSlots = new WeakSet<OwnSlot>()

  constructor(parts: SlotDrainerParts) {
    const { drainMs } = parts
    this.parts = parts
    this.drainMs = drainMs
  }

  /** Whether hooks must see the final state of a slot, which requires that no run is in progress. */
  get hasHooks(): boolean {
    return this.parts.states.hasCarrier || this.parts.finalizers.hasHooks
  }

  /** Drains slots for a handoff. Each promise resolves with whether its slot is ready to move. */
  handOff(owns: readonly OwnSlot[], to: string): Promise<boolean>[] {
    const endsAt = this.parts.runtime.now() + this.drainMs
    const listeners = this.announce(owns, 'moved', to)
    return owns.map(async (own) => {
      const shutdown = this.shutdowns.get(own)
      if (shutdown === undefined) return this.drain(own, to, listeners, endsAt)
      await shutdown
      return true
    })
  }

  /** Drains slots for which there is no successor. */
  async shutDown(owns: readonly OwnSlot[]): Promise<void> {
    const endsAt = this.parts.runtime.now() + this.drainMs
    const listeners = this.announce(owns, 'leave', undefined)
    for (const own of owns) {
      const drained = this.drain(own, undefined, listeners, endsAt)
      this.shutdowns.set(
        own,
        drained.then(() => this.shutDownSlots.add(own)),
      )
    }
    await Promise.all(owns.map((own) => this.shutdowns.get(own)))
  }

  isShutDown(own: OwnSlot): boolean {
    return this.shutDownSlots.has(own)
  }

  /** Calls the listeners of an event, and waits at most `drainMs` for their promises. */
  async callListeners<T extends Pick<Share, 'slots'>>(event: string, detail: T): Promise<void> {
    const { runtime, notifier, emitter, faults } = this.parts
    let isDone = false
    const done = notifier.emitAndWait(emitter, event, detail).then(() => void (isDone = true))
    await waitAtMost(runtime, this.drainMs, done)
    if (!isDone) faults.userCodeFailed(`a listener of "${event}"`, detail.slots, this.overdue)
  }

  private get overdue(): string {
    return `did not finish within drainMs (${this.drainMs} ms); continuing without it`
  }

  /** Stops the workers and calls the listeners. New runs still start, or requests would wait for both. */
  private announce(
    owns: readonly OwnSlot[],
    reason: Reason,
    to: string | undefined,
  ): Promise<void> | undefined {
    const { emitter, ownSlots } = this.parts
    const fresh = owns.filter((own) => !this.shutdowns.has(own))
    for (const own of fresh) {
      own.isTold = true
      own.leave(reason)
      if (ownSlots.loops.has(own)) own.abort(reason)
    }
    if (emitter.listenerCount('release') === 0 || fresh.length === 0) return undefined
    return this.callListeners('release', shareOf(fresh, reason, undefined, to))
  }

  private async drain(
    own: OwnSlot,
    to: string | undefined,
    listeners: Promise<void> | undefined,
    endsAt: number,
  ): Promise<boolean> {
    const { runtime, ownSlots, states, finalizers } = this.parts
    const earlierRuns = own.runs.outlast(endsAt)
    if (listeners !== undefined || ownSlots.loops.has(own)) {
      const stopped = Promise.all([listeners, ownSlots.loops.ended(own)])
      await waitAtMost(runtime, Math.max(0, endsAt - runtime.now()), stopped)
    }
    if (!this.hasHooks) {
      await own.runs.park(endsAt)
      this.reportRuns(own)
      if (!this.hasHooks) return true
    }
    const isWanted = (): boolean =>
      !own.isGone && (to === undefined || ownSlots.goesTo(own.slot, to))
    if (!(await this.parkAndSend(own, to, isWanted, earlierRuns, endsAt))) return false
    if (to !== undefined) await finalizers.run(own, { reason: 'moved', to })
    else if (await finalizers.run(own, { reason: 'shutdown', to })) states.markSaved(own.slot)
    return !own.isGone
  }

  /** Parks a slot once the receiver has capacity, and sends its state. Returns false if it was called off. */
  private async parkAndSend(
    own: OwnSlot,
    to: string | undefined,
    isWanted: () => boolean,
    earlierRuns: Promise<boolean>,
    carrierDueAt: number,
  ): Promise<boolean> {
    const { runtime, states, sender } = this.parts
    const { slot, runs } = own
    const attemptsMs = [...PARK_ATTEMPTS_MS]
    let isStuck = !(await earlierRuns)
    for (;;) {
      await runs.opened()
      const sends = to !== undefined && states.hasCarrier
      const transfer = sends
        ? new OutgoingTransfer({ slot, to, isWanted, carrierDueAt })
        : undefined
      if (transfer !== undefined) await sender.reserve(transfer)
      const giveBack = transfer && (await this.sending.take())
      const isLast = isStuck || attemptsMs.length === 0 || runtime.now() >= sender.hurriesAt
      const parkMs = isStuck
        ? SHORT_RUNS_MS
        : isLast
          ? this.drainMs
          : (attemptsMs.shift() as number)
      if (isWanted()) await runs.quiesce(runtime.now() + parkMs)
      const isParked = isWanted() && (isLast || !runs.any)
      if (isParked) await this.seal(own, transfer)
      giveBack?.()
      if (isParked && isWanted()) return true
      if (transfer !== undefined) sender.cancel(transfer)
      if (!isWanted()) return false
      runs.unpark()
      isStuck = !(await runs.outlast(runtime.now() + this.drainMs))
    }
  }

  /** Blocks all further runs, whose changes would be missing from the state, and sends the state. */
  private async seal(own: OwnSlot, transfer: OutgoingTransfer | undefined): Promise<void> {
    own.runs.pack()
    this.reportRuns(own)
    if (own.runs.any) own.abort('moved')
    if (transfer !== undefined && !own.isGone) await this.parts.states.send(own, transfer)
  }

  private reportRuns(own: OwnSlot): void {
    if (own.runs.any && !own.isGone)
      this.parts.faults.userCodeFailed('a run', [own.slot], this.overdue)
  }
}
