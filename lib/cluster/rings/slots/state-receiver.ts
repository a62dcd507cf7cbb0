import { invariant } from '../../../base/invariant.js'
import { CoalescingTimer, waitAtMost } from '../../../runtime/index.js'
import { NOTICE, type SlotState, type StateNotice } from '../../../wire/index.js'
import type { RingDeps } from './ring-deps.js'
import { Semaphore } from './semaphore.js'
import {
  MAX_SLOT_STATE_BYTES,
  STATE_CALL_MS,
  STATE_EXPIRY_POLL_MS,
  type StateTransferProtocol,
} from './state-transfer-protocol.js'

/**
 * Maximum number of slots whose state is restored concurrently. The same limit applies to the
 * number of incoming transfers for which capacity is reserved.
 */
const MAX_UNPACKING = 32
/**
 * Maximum total size of the state that has been received for slots that this member does not own
 * yet.
 */
const MAX_INCOMING_BYTES = 4 * MAX_SLOT_STATE_BYTES
/**
 * How long the receiver holds a reservation request while it waits for free capacity. After that,
 * the sender has to repeat the request.
 */
const RESERVE_WAIT_MS = 1_000

/**
 * An incoming state transfer for a slot that this member does not own yet. The transfer may have
 * only reserved capacity, or may have delivered part or all of the state.
 */
interface IncomingTransfer {
  readonly from: string
  /** The number of the transfer, or 0 if the sender expects no receipt. */
  readonly number: number
  /** The time since the latest message. It is counted in polls, so it excludes a pause of this process. */
  silentMs: number
  /**
   * Resolves when the reservation is granted. The value is a function that frees the reserved
   * capacity.
   */
  reservation?: Promise<() => void>
  isGranted?: boolean
  state?: { length: number; isNone: boolean; parts: Uint8Array[]; received: number }
}

/** The result of a transfer, for a slot that this member now owns. */
export interface ReceivedState {
  /**
   * How much of the state has arrived. The status is `unknown` if no transfer has reached this
   * member.
   */
  readonly status: 'complete' | 'incomplete' | 'unknown'
  readonly state: Uint8Array | undefined
  /** Frees the reserved capacity. Call this function once the state has been restored. */
  readonly free: () => void
}

interface StateReceiverDeps extends Pick<RingDeps, 'runtime' | 'roster'> {
  readonly protocol: StateTransferProtocol
  /** Returns whether the ownership protocol lists this member as the owner of a slot. */
  readonly isClaimed: (slot: number) => boolean
  readonly drainMs: number
}

/**
 * Implements the receiving side of `StateTransferProtocol`. It holds the state of each slot until
 * this member becomes the slot's owner.
 */
export class StateReceiver {
  /** Limits the number of concurrent calls of the `acquire` and `invalidate` hooks. */
  readonly unpacking: Semaphore = new Semaphore(MAX_UNPACKING)
  /**
   * Whether this member is leaving the ring. A leaving member completes the transfers that it has
   * accepted, but rejects new ones.
   */
  isLeaving = false
  private readonly deps: StateReceiverDeps
  private readonly capacity = new Semaphore(MAX_UNPACKING)
  private readonly incoming = new Map<number, IncomingTransfer>()
  /** The slots of each request to resend states that is in flight. */
  private readonly resendRequests = new Set<readonly number[]>()
  private readonly expiry: CoalescingTimer
  private incomingBytes = 0
  private receiptsInFlight = 0

  constructor(deps: StateReceiverDeps) {
    this.deps = deps
    this.expiry = new CoalescingTimer(deps.runtime, () => this.expire())
  }

  /**
   * Whether a transfer or a receipt is still pending. Transfers without a reservation have the
   * number 0, and are ignored, because their sender never cancels them.
   */
  get isBusy(): boolean {
    return this.receiptsInFlight > 0 || [...this.incoming.values()].some(({ number }) => number > 0)
  }

  /**
   * Handles a sender's request to reserve capacity for a transfer. Resolves with true if the
   * request is granted.
   */
  async reserve(from: string, { kind, slots: [slot], transfer }: StateNotice): Promise<boolean> {
    const incoming = this.transferOf(slot, from, transfer)
    if (incoming === undefined) return false
    if (kind === NOTICE.force) return true
    incoming.reservation ??= this.capacity.take().then(async (free) => {
      // Queue behind the pending `acquire` hooks, so that the slots that this member already owns
      // are restored first. Many such hooks can be pending after a failover.
      await this.unpacking.run(() => {})
      incoming.isGranted = true
      return free
    })
    await waitAtMost(this.deps.runtime, RESERVE_WAIT_MS, incoming.reservation)
    return incoming.isGranted === true && this.incoming.get(slot) === incoming
  }

  /** Stores one chunk of a slot's state. Returns false if the chunk is rejected. */
  keep(from: string, message: Required<SlotState>): boolean {
    const { slot, length, offset, part } = message
    if (length > MAX_SLOT_STATE_BYTES || offset + part.length > length) return false
    const known = this.incoming.get(slot)
    if (this.isLateCopy(from, message)) return true
    if (offset === 0) {
      const others = this.incomingBytes - (known?.state?.length ?? 0)
      if (others + length > MAX_INCOMING_BYTES) return false
      const incoming = this.transferOf(slot, from, message.transfer)
      if (incoming === undefined) return false
      incoming.state = { length, isNone: message.none, parts: [part], received: part.length }
      this.incomingBytes = others + length
      return true
    }
    if (known?.from !== from || known.number !== message.transfer) return false
    if (known.state?.received !== offset || known.state.length !== length) return false
    known.state.parts.push(part)
    known.state.received += part.length
    known.silentMs = 0
    return true
  }

  cancel(from: string, { slots, transfer }: StateNotice): void {
    for (const slot of slots) {
      const known = this.incoming.get(slot)
      if (known?.from === from && known.number <= transfer) this.drop(slot)
    }
  }

  /** Discards any state and reserved capacity that remain from an earlier handoff of a slot. */
  drop(slot: number): void {
    if (this.incoming.has(slot)) this.remove(slot).free()
  }

  /** Returns the member that sent a slot's state, provided that the complete state has arrived. */
  senderOf(slot: number): string | undefined {
    const incoming = this.incoming.get(slot)
    return isComplete(incoming) ? incoming?.from : undefined
  }

  /**
   * Retrieves the received state of the slots that `from` has handed off, and sends `from` a
   * receipt. Any missing state is requested once more. Returns one promise per slot, and these
   * promises never reject.
   */
  collect(from: string, slots: readonly number[]): Promise<ReceivedState>[] {
    const missing = slots.filter((slot) => this.senderOf(slot) !== from)
    const complete = this.take(
      from,
      slots.filter((slot) => !missing.includes(slot)),
    )
    const resent = missing.length > 0 ? this.requestAgain(from, missing) : undefined
    return slots.map(async (slot) => {
      const received = complete.get(slot) ?? (await resent)?.get(slot)
      DEV: invariant(received !== undefined, 'each collected slot to have a result')
      return received
    })
  }

  close(): void {
    this.expiry.stop()
    for (const slot of this.incoming.keys()) this.drop(slot)
  }

  /**
   * Returns whether a chunk belongs to a handoff that has already finished, as when a partition has
   * delayed an attempt that the sender then repeated. Nothing would collect or expire such a state,
   * so it would delay the next leave or change of generation until `leaveMs`.
   */
  private isLateCopy(from: string, { slot, transfer }: Required<SlotState>): boolean {
    const known = this.incoming.get(slot)
    if (transfer === 0 || (known?.from === from && known.number === transfer)) return false
    return (
      this.deps.isClaimed(slot) && ![...this.resendRequests].some((slots) => slots.includes(slot))
    )
  }

  private async requestAgain(from: string, slots: number[]): Promise<Map<number, ReceivedState>> {
    // If the request fails, the old owner gets no receipt and reports the loss.
    const notice = { kind: NOTICE.resend, slots, transfer: 0 }
    this.resendRequests.add(slots)
    await this.deps.protocol.ask(from, notice).catch(() => {})
    this.resendRequests.delete(slots)
    return this.take(from, slots)
  }

  private take(from: string, slots: readonly number[]): Map<number, ReceivedState> {
    const confirmed: number[] = []
    const received = slots.map((slot): [number, ReceivedState] => {
      const { incoming, free } = this.remove(slot)
      if (incoming?.from !== from) return [slot, { status: 'unknown', state: undefined, free }]
      if (!isComplete(incoming)) return [slot, { status: 'incomplete', state: undefined, free }]
      DEV: invariant(incoming.state !== undefined, 'a complete transfer to have a state')
      const { isNone, parts } = incoming.state
      if (incoming.number > 0 && !isNone) confirmed.push(slot)
      return [slot, { status: 'complete', state: isNone ? undefined : Buffer.concat(parts), free }]
    })
    if (confirmed.length > 0) void this.sendReceipt(from, confirmed)
    return new Map(received)
  }

  private async sendReceipt(to: string, slots: readonly number[]): Promise<void> {
    this.receiptsInFlight++
    await this.deps.protocol.deliver(to, { kind: NOTICE.receipt, slots, transfer: 0 })
    this.receiptsInFlight--
  }

  /** Finds or starts the transfer that a message belongs to. Returns undefined if the message is refused. */
  private transferOf(slot: number, from: string, number: number): IncomingTransfer | undefined {
    const known = this.incoming.get(slot)
    if (known?.from === from && known.number === number) {
      known.silentMs = 0
      return known
    }
    if (known?.from === from && known.number > number && number > 0) return undefined
    if (this.isLeaving && !this.deps.isClaimed(slot)) return undefined
    this.drop(slot)
    const incoming = { from, number, silentMs: 0 }
    this.incoming.set(slot, incoming)
    this.expiry.schedule(STATE_EXPIRY_POLL_MS)
    return incoming
  }

  private remove(slot: number): { incoming: IncomingTransfer | undefined; free: () => void } {
    const incoming = this.incoming.get(slot)
    this.incoming.delete(slot)
    this.incomingBytes -= incoming?.state?.length ?? 0
    DEV: invariant(
      this.incoming.size > 0 ? this.incomingBytes >= 0 : this.incomingBytes === 0,
      'only the states that are held to count towards the limit',
    )
    const reservation = incoming?.reservation
    return { incoming, free: () => void reservation?.then((free) => free()) }
  }

  /**
   * Discards the transfers whose sender has died or stopped sending. A transfer is retained if its
   * state is complete and its slot has already been assigned to this member.
   */
  private expire(): void {
    const { drainMs, roster, isClaimed } = this.deps
    // Allow the sender to be silent for `drainMs`, because it may spend that long in a hook between
    // two messages.
    const limitMs = drainMs + STATE_CALL_MS
    for (const [slot, incoming] of this.incoming) {
      if (isComplete(incoming) && isClaimed(slot)) continue
      incoming.silentMs += STATE_EXPIRY_POLL_MS
      if (incoming.silentMs > limitMs || !roster.isLive(incoming.from)) this.drop(slot)
    }
    if (this.incoming.size > 0) this.expiry.schedule(STATE_EXPIRY_POLL_MS)
  }
}

function isComplete(incoming: IncomingTransfer | undefined): boolean {
  return incoming?.state !== undefined && incoming.state.received === incoming.state.length
}
