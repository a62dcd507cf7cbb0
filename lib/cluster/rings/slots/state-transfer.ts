import { invariant } from '../../../base/invariant.js'
import { SlotSet } from '../../../base/slot-set.js'
import type { Reason, Term } from '../../../rings/ownership/index.js'
import { type Pacer, type Runtime, waitUntil } from '../../../runtime/index.js'
import { badOption } from '../../messages/message.js'
import {
  type StateTransferHooks,
  StateHookRunner,
  type RegisteredHooks,
} from './state-hook-runner.js'
import type { OwnedSlot } from './owned-slot.js'
import type { SlotFaultReporter } from './slot-fault-reporter.js'
import type { StateTransferEndpoint } from './state-transfer-endpoint.js'
import type { ReceivedState } from './state-receiver.js'
import { MAX_SLOT_STATE_BYTES, STATE_RETRY_MS } from './state-transfer-protocol.js'
import type { OutgoingStateTransfer } from './state-sender.js'
import type { TransferFailure } from './stuck-handoffs.js'

/**
 * Tracks the state of one slot on this member. The record lasts from the acquisition until the slot
 * is permanently lost, so it survives a cancelled handoff and a lease that expires and is renewed.
 */
interface Custody {
  /**
   * The set of hooks whose `acquire` hook received the state. Undefined while the state exists only
   * in serialised form.
   */
  holder?: RegisteredHooks | undefined
  /**
   * The serialised state that the `release` hook returned. It is retained until the slot moves or
   * the state is restored.
   */
  packed?: { readonly state: Uint8Array | undefined } | undefined
  /**
   * The state transfer of the current handoff. The transfer has succeeded unless `failure` is set.
   */
  transfer?: OutgoingStateTransfer | undefined
  /** The reason why the state could not be serialised or delivered. */
  failure?: TransferFailure | undefined
  /** The hooks that still have the state, although their `release` hook has thrown. See `retryRelease`. */
  failedHolder?: RegisteredHooks | undefined
  /**
   * Set if the last `acquire` hook was skipped because an earlier hook call had timed out and was
   * still running. Resolves when that call finishes.
   */
  blockedBy?: Promise<void> | undefined
  /** Whether the `invalidate` hook must be called once the state has been restored. */
  isOutdated?: boolean
  /**
   * Whether the finalize hooks saved the slot during a shutdown, in which case its state is not
   * reported as lost.
   */
  isSaved?: boolean
  /** The slot's term, if `packed` is meant for the next generation. */
  bequeathedUnder?: Term | undefined
}

/** The serialised states that this member takes from one generation of a ring to the next, by slot. */
export type Inheritance = Map<
  number,
  { readonly term: Term; readonly state: Uint8Array | undefined }
>

interface StateTransferDeps {
  readonly runtime: Runtime
  readonly pacer: Pacer
  readonly faults: SlotFaultReporter
  readonly transferEndpoint: StateTransferEndpoint
  /** Name of the ring. */
  readonly name: string
  readonly drainMs: number
  readonly inheritance: Inheritance
  /** Returns whether a `release` hook that has exceeded `drainMs` is still awaited. */
  awaitsSlowHooks(): boolean
}

const LOSS_REASONS: Partial<Record<Reason, string>> = {
  moved:
    'the handoff took place while this member had no state transfer hooks; register them with ring.carry()',
  superseded:
    'another member took over without a handoff, or the lease expired and could not be renewed under the same term (superseded)',
  leave:
    "this member left, or the ring's slots option changed, without a handoff; use ring.finalize() to save the state",
}

/**
 * Tracks where the state of each owned slot is, and calls the state transfer hooks in the right
 * order. The invariant is that a state either reaches exactly one `acquire` on the next owner, or
 * is reported as `STATE_LOST`.
 */
export class StateTransfer {
  private readonly deps: StateTransferDeps

  private readonly calls: StateHookRunner
  private registeredHooks: RegisteredHooks | undefined
  private readonly custody = new Map<number, Custody>()
  /**
   * The last unfinished step for each slot. The steps of one slot run in order, and each step has a
   * time limit.
   */
  private readonly steps = new Map<number, Promise<unknown>>()
  /**
   * Slots that were taken over before any hooks were registered. The loss of their state is
   * reported as soon as hooks are registered.
   */
  private readonly takenOver = new SlotSet()
  private isSilent = false
  /** Whether the ring is switching to a generation with the same slots, which can inherit their states. */
  isBequeathing = false

  constructor(deps: StateTransferDeps) {
    const { runtime, pacer, faults, drainMs } = deps
    const { unpacking } = deps.transferEndpoint.receiver
    this.deps = deps
    this.calls = new StateHookRunner(runtime, pacer, faults, unpacking, drainMs)
  }

  get hasHooks(): boolean {
    return this.registeredHooks !== undefined
  }

  /**
   * Registers the state transfer hooks, and returns a function that removes them.
   * @throws GyreError `BAD_OPTION`
   */
  carry(hooks: StateTransferHooks): () => void {
    const { transferEndpoint } = this.deps
    if (this.registeredHooks !== undefined) {
      throw badOption(
        `ring "${this.deps.name}" already has state transfer hooks; remove them before calling carry() again`,
      )
    }
    const registered = this.calls.register(hooks)
    this.registeredHooks = registered
    transferEndpoint.acceptStates()
    return () => {
      if (this.registeredHooks !== registered) return
      this.registeredHooks = undefined
      transferEndpoint.refuseStates()
    }
  }

  /** Returns whether the state of a slot is being tracked. */
  isHeld(slot: number): boolean {
    return this.custody.has(slot)
  }

  /** Resolves when the steps that have been started for a slot have finished. */
  settled(slot: number): Promise<unknown> | undefined {
    return this.steps.get(slot)
  }

  /**
   * Restores the state of newly acquired slots. Each slot is restored after its `after` promise has
   * resolved. `from` is the previous owner. Returns one promise per slot, or undefined if the ring
   * has no state transfer hooks.
   */
  acquire(
    slots: readonly number[],
    records: () => readonly OwnedSlot[],
    from: string | undefined,
    reason: Reason,
    after: (slot: number) => Promise<unknown> | undefined,
  ): Promise<void>[] | undefined {
    const { receiver } = this.deps.transferEndpoint
    if (reason === 'kept') {
      const isTracked = this.hasHooks || slots.some((slot) => this.custody.has(slot))
      return isTracked ? records().map((own) => this.adopt(own, after(own.slot))) : undefined
    }
    if (!this.hasHooks && !slots.some((slot) => this.hasWaitingState(slot))) {
      for (const slot of slots) receiver.drop(slot)
      return undefined
    }
    let received: Promise<ReceivedState>[] | undefined
    if (reason === 'moved') {
      DEV: invariant(from !== undefined, 'a handoff to have a sender')
      received = receiver.collect(from, slots)
    }
    return records().map((own, index) => {
      DEV: invariant(
        !this.custody.has(own.slot),
        'the state of an earlier ownership to have been given up',
      )
      const custody: Custody = {}
      this.custody.set(own.slot, custody)
      const arrival = received?.[index] ?? this.collectUnannounced(own.slot)
      const earlier = after(own.slot)
      const inherited = this.deps.inheritance.get(own.slot)
      this.deps.inheritance.delete(own.slot)
      return this.inOrder(own.slot, async () => {
        const { status, state, free } = (await arrival) ?? {}
        if (status === 'incomplete') {
          this.deps.faults.stateLost([own.slot], `the state was not fully received from "${from}"`)
        }
        await earlier
        await this.unpack(own, custody, inherited ? inherited.state : state)
        free?.()
      })
    })
  }

  /**
   * Records that this member is about to acquire slots from a previous owner without a handoff.
   * `isClaimed` is true if this member was already listed as their owner. That is the case if it
   * received the slots in an earlier handoff, or owned them before a restart or in the previous generation.
   */
  takeOver(slots: readonly number[], isClaimed: boolean): void {
    const { receiver } = this.deps.transferEndpoint
    const lost = slots.filter((slot) => !isClaimed || !this.hasWaitingState(slot))
    // The sender may have cancelled its handoff and continued working, so the received state may be
    // stale.
    for (const slot of lost) receiver.drop(slot)
    for (const slot of lost) this.takenOver.add(slot)
  }

  /**
   * Reports a `STATE_LOST` fault for the slots that `takeOver` recorded. Does nothing if the ring
   * has no state transfer hooks.
   */
  reportTakeovers(): void {
    if (!this.hasHooks) return
    const slots = Array.from({ length: this.takenOver.size }, () => this.takenOver.pop())
    this.deps.faults.stateLost(slots.toReversed(), 'the previous owner stopped without a handoff')
  }

  /**
   * Passes a slot's state to the current hooks once `after` has resolved. This step is needed after
   * a cancelled handoff, to restore the serialised state. It is also needed when the hooks are
   * replaced, to move the state from the old hooks to the new ones.
   */
  adopt(own: OwnedSlot, after: Promise<unknown> | undefined): Promise<void> {
    const custody = this.custody.get(own.slot) ?? {}
    if (this.hasHooks) this.custody.set(own.slot, custody)
    return this.inOrder(own.slot, async () => {
      await after
      // If the finalize hooks have saved the slot, they have also freed its memory, so there is no
      // state left for the `release` hook to serialise.
      if (custody.isSaved) custody.holder = undefined
      custody.isSaved = false
      custody.bequeathedUnder = undefined
      if (custody.transfer !== undefined) this.deps.transferEndpoint.sender.cancel(custody.transfer)
      custody.transfer = undefined
      if (!this.hasHooks || custody.holder === this.registeredHooks) return
      await this.pack(own, custody)
      const { packed, failure } = custody
      if (packed === undefined && failure !== undefined && this.isCurrent(own.slot, custody)) {
        this.deps.faults.stateLost([own.slot], failure.why, failure.cause)
      }
      await this.unpack(own, custody, packed?.state)
      if (custody.isOutdated) await this.callInvalidate(own, custody)
    })
  }

  /**
   * Serialises the state of a drained slot and sends it to the next owner. A failure is reported
   * later, by `release`, unless `reclaim` is called first. `onSlowHook` is called if the `release` hook
   * exceeds `drainMs`.
   */
  async send(
    own: OwnedSlot,
    transfer: OutgoingStateTransfer,
    onSlowHook: () => void,
  ): Promise<void> {
    DEV: invariant(own.gate.isPacked, 'all runs to be blocked before a state is sent')
    const custody = this.custody.get(own.slot)
    // The hooks were registered during this handoff, so the handoff will be restarted.
    if (custody === undefined) return this.deps.transferEndpoint.sender.cancel(transfer)
    await this.inOrder(own.slot, async () => {
      DEV: invariant(
        custody.transfer === undefined,
        'a cancelled transfer to be forgotten before the next one',
      )
      await this.pack(own, custody, onSlowHook)
      transfer.state = custody.packed?.state
      const bytes = transfer.state?.length ?? 0
      if (bytes > MAX_SLOT_STATE_BYTES) {
        const why = `release() returned ${bytes} bytes, but at most ${MAX_SLOT_STATE_BYTES} bytes can move`
        custody.failure = { why, cause: undefined }
      } else if (
        custody.packed !== undefined &&
        !(await this.deps.transferEndpoint.sender.send(transfer))
      ) {
        const why = `the state could not be sent to "${transfer.to}", which is unreachable or has not called ring.carry()`
        custody.failure = { why, cause: transfer.cause }
      }
      custody.transfer = transfer
    })
  }

  /**
   * Returns why a slot's state has not been sent, provided that the state is still on this member. The
   * caller must then keep the slot, whose state `adopt` restores.
   */
  reclaim(slot: number): TransferFailure | undefined {
    const custody = this.custody.get(slot)
    if (custody?.failure === undefined || !(custody.packed ?? custody.failedHolder))
      return undefined
    const { failure, failedHolder, transfer } = custody
    if (transfer !== undefined) this.deps.transferEndpoint.sender.cancel(transfer)
    custody.holder = failedHolder
    custody.failure = custody.failedHolder = custody.transfer = undefined
    return failure
  }

  /**
   * Calls the `invalidate` hook, because another owner may have changed the slot's data in a store.
   */
  async invalidate(own: OwnedSlot): Promise<void> {
    // A slot that is already owned is not acquired, so nothing would collect the other owner's state
    // or free its capacity. That owner gets no receipt, and reports the loss.
    this.deps.transferEndpoint.receiver.drop(own.slot)
    const custody = this.custody.get(own.slot)
    if (custody === undefined || this.registeredHooks?.hooks.invalidate === undefined) return
    await this.inOrder(own.slot, () => this.callInvalidate(own, custody))
  }

  /**
   * Serialises the state of a drained slot for the next generation. Resolves with `lost` if the
   * `release` hook has failed in a way that may have damaged the state.
   */
  async bequeath(own: OwnedSlot): Promise<'bequeathed' | 'untouched' | 'lost'> {
    const custody = this.custody.get(own.slot)
    if (!this.isBequeathing || custody === undefined) return 'untouched'
    await this.inOrder(own.slot, () => this.pack(own, custody))
    if (custody.packed === undefined) return custody.failedHolder ? 'untouched' : 'lost'
    custody.bequeathedUnder = own.term
    return 'bequeathed'
  }

  /** Discards the inherited states of slots that this member will not own again. */
  disinherit(slots: readonly number[], why: string): void {
    const lost = slots.filter((slot) => this.deps.inheritance.delete(slot))
    if (!this.isSilent) this.deps.faults.stateLost(lost, why)
  }

  /** Records that the finalize hooks have saved a slot that no other member could take over. */
  markSaved(slot: number): void {
    const custody = this.custody.get(slot)
    if (custody !== undefined) custody.isSaved = true
  }

  /**
   * Reports a fault if a slot was acquired again while a finalize hook that had timed out was still
   * freeing the slot's memory.
   */
  finalizedLate(slot: number): void {
    if (this.custody.get(slot)?.holder === undefined) return
    this.deps.faults.stateLost(
      [slot],
      'a finalize hook timed out and then completed after the slot was back in use',
    )
  }

  /**
   * Stops tracking slots that this member has permanently given up, and reports the states that
   * were not transferred.
   */
  release(slots: readonly number[], reason: Reason): void {
    const { transferEndpoint, faults } = this.deps
    const losses = new Map<string, { slots: number[]; cause: unknown }>()
    for (const slot of slots) {
      const custody = this.custody.get(slot)
      this.custody.delete(slot)
      this.takenOver.delete(slot)
      if (custody === undefined || custody.isSaved || this.isSilent) continue
      const { transfer, failure, bequeathedUnder: term } = custody
      if (term !== undefined && reason === 'leave') {
        this.deps.inheritance.set(slot, { term, state: custody.packed?.state })
        continue
      }
      if (transfer !== undefined && reason !== 'moved') transferEndpoint.sender.cancel(transfer)
      else if (transfer !== undefined && failure === undefined) {
        DEV: invariant(
          custody.packed !== undefined && custody.packed.state === transfer.state,
          'a slot to move with its latest state, unless the loss is reported',
        )
        transferEndpoint.sender.retain(transfer)
        continue
      }
      const why = failure?.why ?? LOSS_REASONS[reason]
      DEV: invariant(why !== undefined, 'only a handoff, a takeover or a leave to end an ownership')
      const loss = losses.getOrInsertComputed(why, () => ({ slots: [], cause: failure?.cause }))
      loss.slots.push(slot)
    }
    for (const [why, loss] of losses) faults.stateLost(loss.slots, why, loss.cause)
  }

  /**
   * Stops reporting lost state. After an abrupt close, the members that take over the slots report
   * the loss instead.
   */
  silence(): void {
    this.isSilent = true
  }

  /**
   * Retrieves a slot's state if the state itself arrived but the final handoff message was lost.
   * `takeOver` has already discarded any state that may be stale.
   */
  private collectUnannounced(slot: number): Promise<ReceivedState> | undefined {
    const { receiver } = this.deps.transferEndpoint
    const sender = receiver.senderOf(slot)
    return sender === undefined ? undefined : receiver.collect(sender, [slot])[0]
  }

  /** The slot can be lost while the step waits for the pacer, so the wait precedes all checks. */
  private pack(own: OwnedSlot, custody: Custody, onSlowHook = (): void => {}): Promise<void> {
    return this.deps.pacer.call('urgent', () => this.callRelease(own, custody, onSlowHook))
  }

  private async callRelease(
    own: OwnedSlot,
    custody: Custody,
    onSlowHook: () => void,
  ): Promise<void> {
    const { holder } = custody
    if (holder === undefined || !this.isCurrent(own.slot, custody)) return
    DEV: invariant(
      custody.packed === undefined,
      'a state to be either restored or serialised, but not both',
    )
    custody.holder = undefined
    const isAwaited = (): boolean =>
      this.isCurrent(own.slot, custody) && this.deps.awaitsSlowHooks()
    const result = await this.calls.release(holder, own, { isAwaited, started: onSlowHook })
    if (result.isStateIntact) custody.failedHolder = holder
    if (result.status === 'done') custody.packed = { state: result.value }
    else custody.failure = { why: `release() ${result.problem}`, cause: result.cause }
  }

  private async unpack(own: OwnedSlot, custody: Custody, state?: Uint8Array): Promise<void> {
    const { runtime, faults } = this.deps
    const isNeeded = (): boolean => this.isCurrent(own.slot, custody)
    DEV: invariant(
      custody.holder === undefined || custody.blockedBy !== undefined || !isNeeded(),
      'a state to be released before it is acquired again',
    )
    custody.failure = custody.failedHolder = custody.blockedBy = custody.packed = undefined
    // The hooks may have been removed briefly in order to be replaced.
    if (!this.hasHooks) {
      const polling = { intervalMs: STATE_RETRY_MS, timeoutMs: this.deps.drainMs }
      await waitUntil(runtime, () => this.hasHooks || !isNeeded(), polling)
    }
    const { registeredHooks } = this
    if (registeredHooks === undefined) {
      return faults.stateLost(
        [own.slot],
        'the state transfer hooks were removed before the state was unpacked',
      )
    }
    const result = await this.calls.open(registeredHooks, 'acquire', own, state, isNeeded)
    custody.holder = registeredHooks
    if (result.status === 'done' || !isNeeded()) return
    custody.blockedBy = result.blockedBy
    void result.blockedBy?.then(() => this.reset(own, custody))
    if (state === undefined) return
    this.deps.faults.stateLost([own.slot], `acquire() ${result.problem}`, result.cause)
  }

  /**
   * Runs an `acquire` hook that was skipped because an earlier hook call had timed out and was
   * still running. That call has now finished, and may have cleared the slot's memory or filled it
   * with stale state.
   */
  private reset(own: OwnedSlot, custody: Custody): Promise<void> {
    const step = this.inOrder(own.slot, async () => {
      const isOpen = custody.holder !== undefined && this.isCurrent(own.slot, custody)
      if (!isOpen || custody.blockedBy === undefined) return
      this.deps.faults.stateLost(
        [own.slot],
        'a hook finished after its timeout, so the slot was reset to an empty state',
      )
      await this.unpack(own, custody)
    })
    return own.gate.open(step)
  }

  private async callInvalidate(own: OwnedSlot, custody: Custody): Promise<void> {
    const { holder } = custody
    custody.isOutdated = holder === undefined
    if (holder === undefined) return
    const isNeeded = (): boolean => this.isCurrent(own.slot, custody)
    await this.calls.open(holder, 'invalidate', own, undefined, isNeeded)
  }

  /** Returns whether this member has the state of a slot that it does not own yet. */
  private hasWaitingState(slot: number): boolean {
    const { inheritance, transferEndpoint } = this.deps
    return inheritance.has(slot) || transferEndpoint.receiver.senderOf(slot) !== undefined
  }

  private isCurrent(slot: number, custody: Custody): boolean {
    return this.custody.get(slot) === custody
  }

  private async inOrder(slot: number, step: () => Promise<void>): Promise<void> {
    const done = Promise.resolve(this.steps.get(slot)).then(step)
    this.steps.set(slot, done)
    await done
    if (this.steps.get(slot) === done) this.steps.delete(slot)
  }
}
