import { GyreError, saidBy } from '../../../base/error.js'
import type { Reason } from '../../../ownership/index.js'
import { atMost, pause } from '../../../runtime/index.js'
import {
  type SlotState,
  decodeSlotState,
  decodeSlotStateReply,
  encodeSlotState,
  encodeSlotStateReply,
} from '../../../wire/index.js'
import { badOption, checkBody } from '../../messages/message.js'
import type { OwnershipDriverOptions } from '../driver/ownership-driver.js'
import type { Own, OwnSlot } from './own-slot-handle.js'
import type { RingParts } from './ring-events.js'

/** The longest state of one slot, in bytes. */
export const SLOT_STATE_BYTES_MAX: number = 64 * 1_024 * 1_024

/** Packs what this member keeps in memory for a slot, and unpacks it at the slot's next owner. */
export interface Carrier {
  /**
   * Packs the state of a slot that is about to move, once nothing runs for it any more: at most 64 MiB.
   * Nothing returned: there is none. If the move is called off, `acquire` gets the state back.
   */
  release(own: Own): Uint8Array | void | Promise<Uint8Array | void>
  /**
   * Unpacks the state of a slot that is this member's now; its runs and loops begin once this has ended.
   * `state` is undefined if there is none: the slot had no owner, or its owner died.
   */
  acquire(own: Own, state: Uint8Array | undefined): unknown
  /**
   * Drops what this member keeps in memory for a slot, or reads it again: a store has it, too, and another
   * owner may have changed it there, as in a partition. The slot stays; its runs and loops begin once this
   * has ended. Leave it out if memory is the only copy: that then stays as it is.
   */
  invalidate?(own: Own): unknown
}

/** State that has come, or is coming, for a slot that is not ours yet. */
interface IncomingState {
  readonly from: string
  /** Bytes of the whole state. */
  readonly length: number
  readonly come: Uint8Array[]
  /** Bytes that have come. */
  got: number
}

/** Upper bound on the bytes of a state in one call. */
const PART_BYTES = 1_024 * 1_024
/** How long one call with a part may take. */
const PART_MS = 5_000
/** How long slots wait for their states once no stream opens to anybody: soon after, others take them. */
const CUT_OFF_MS = 1_000
/** Upper bound on the bytes of states that wait for their slots. */
const INCOMING_BYTES_MAX = 4 * SLOT_STATE_BYTES_MAX
/** Upper bound on the states that are sent at one time, and unpacked; other slots go on with their work. */
const IN_FLIGHT_MAX = 8
/** Pause before a state that was refused is sent again. */
const PAUSE_MS = 50

type SlotStatesParts = Pick<RingParts, 'runtime' | 'notifier' | 'messenger'>

/** Carries the states of slots from owner to owner: see `Carrier`. */
export class SlotStates {
  private readonly parts: SlotStatesParts
  private readonly options: OwnershipDriverOptions
  private readonly topic: string
  private carrier: Carrier | undefined
  private readonly coming = new Map<number, IncomingState>()
  /** Last call of the carrier for each slot, while it is under way. */
  private readonly calls = new Map<number, Promise<void>>()
  /** Slots that are being packed, for this acquisition of ours. */
  private readonly packing = new Map<number, OwnSlot>()
  /** States that `release` has packed for slots that have not gone yet. */
  private readonly packed = new Map<number, Uint8Array>()
  /** Slots that are being packed, and that `invalidate` is called for once the carrier has them back. */
  private readonly outdated = new Set<number>()
  /** Turns of states that are to be sent. */
  readonly turns: Semaphore = new Semaphore(IN_FLIGHT_MAX)
  /** Turns of states that have come: a slow carrier has its time for each. */
  private readonly openings = new Semaphore(IN_FLIGHT_MAX)

  constructor(parts: SlotStatesParts, options: OwnershipDriverOptions) {
    this.parts = parts
    this.options = options
    this.topic = `state:${options.wireName}`
  }

  /** Whether slots carry state: there is a carrier. */
  get any(): boolean {
    return this.carrier !== undefined
  }

  /** @throws GyreError `BAD_OPTION` if there is a carrier already */
  carry(carrier: Carrier): () => void {
    if (this.carrier !== undefined)
      throw badOption(`the ring ${this.options.name} has a carrier already`)
    this.carrier = carrier
    const { messenger } = this.parts
    const stop = messenger.handlers.addInternal(this.topic, (bytes, from) => this.take(bytes, from))
    return () => {
      stop()
      this.carrier = undefined
      this.coming.clear()
    }
  }

  /** Reports slots that have gone without a hand-off, and so without what they carry. */
  lost(count: number, reason: Reason): void {
    if (!this.any) return
    const sentence = `the ring ${this.options.name} has given up ${count} slots without their state`
    this.parts.notifier.fault(new GyreError('STATE_LOST', `${sentence}: ${reason}`))
  }

  /** Drops states of slots that are announced to us: they belong to a hand-off that was called off. */
  announced(slots: readonly number[]): void {
    for (const slot of slots) this.coming.delete(slot)
  }

  /**
   * Sends the state of a slot to its next owner. Ends at `endsAt` at the latest, with or without success, and
   * as soon as `goes` says that the hand-off was called off.
   */
  async send(own: OwnSlot, to: string, endsAt: number, goes: () => boolean): Promise<void> {
    const { messenger, runtime, notifier } = this.parts
    const left = (): number => {
      const cutOffAt = messenger.paths.cutOffAt + CUT_OFF_MS
      return Math.max(0, Math.min(endsAt, cutOffAt) - runtime.now())
    }
    let isPacked = false
    const packing = this.pack(own).finally(() => (isPacked = true))
    await atMost(runtime, left(), packing)
    let cause: unknown
    while (left() > 0 && goes()) {
      const state = this.packed.get(own.slot)
      if (state === undefined) return
      try {
        if (await this.sendParts(own.slot, state, to, left)) return
      } catch (error) {
        cause = error
        if ((error as GyreError).code === 'NO_HANDLER') break
      }
      await pause(runtime, PAUSE_MS)
    }
    if (!goes()) return
    const why = isPacked ? '' : ': it was not packed in time'
    const message = `slot ${own.slot} of the ring ${this.options.name} goes to ${to} without its state${why}`
    notifier.fault(new GyreError('STATE_LOST', message, { cause }))
  }

  /**
   * Has the carrier unpack the state that came with a slot that is ours now. `from`: its last owner, where
   * that has handed it off.
   */
  unpack(own: OwnSlot, from: string | undefined): Promise<void> {
    const coming = this.coming.get(own.slot)
    this.coming.delete(own.slot)
    const isWhole = coming !== undefined && coming.from === from && coming.got === coming.length
    return this.open(own, isWhole ? Buffer.concat(coming.come) : undefined)
  }

  /** Returns its packed state to the carrier: the hand-off of the slot was called off. */
  async restore(own: OwnSlot): Promise<void> {
    await this.calls.get(own.slot)
    const state = this.packed.get(own.slot)
    this.packed.delete(own.slot)
    if (this.packing.delete(own.slot)) await this.open(own, state)
    if (this.outdated.delete(own.slot)) await this.invalidate(own)
  }

  /** Has the carrier drop what it has of a slot: another owner may have changed that in a store. */
  async invalidate(own: OwnSlot): Promise<void> {
    if (this.carrier?.invalidate === undefined) return
    if (this.packing.has(own.slot)) this.outdated.add(own.slot)
    else await this.inTurn(own, (carrier) => carrier.invalidate?.(own))
  }

  /** Forgets the packed state of a slot that is no longer ours. */
  gone(slot: number): void {
    this.packing.delete(slot)
    this.packed.delete(slot)
    this.outdated.delete(slot)
  }

  private pack(own: OwnSlot): Promise<void> {
    this.packing.set(own.slot, own)
    return this.call(own, async (carrier) => {
      // If it writes to a store after another owner has been outbid, that is refused.
      const state = (await carrier.release(own.present)) ?? undefined
      if (state === undefined) return
      checkBody('release', state, SLOT_STATE_BYTES_MAX)
      if (this.packing.get(own.slot) === own) this.packed.set(own.slot, state)
    })
  }

  private open(own: OwnSlot, state: Uint8Array | undefined): Promise<void> {
    return this.inTurn(own, (carrier) => carrier.acquire(own, state))
  }

  /** Calls the carrier for a slot whose runs wait for that, for `drainMs` at most. */
  private async inTurn(own: OwnSlot, call: (carrier: Carrier) => unknown): Promise<void> {
    const { runtime, notifier } = this.parts
    const { name, settings } = this.options
    const done = await this.openings.take()
    let isOver = false
    const called = this.call(own, call).then(() => void (isOver = true))
    await atMost(runtime, settings.drainMs, called)
    done()
    if (isOver) return
    const message = `the carrier of the ring ${name} is not done with slot ${own.slot}, whose work goes on`
    notifier.fault(new GyreError('HANDLER_FAILED', message))
  }

  /** Calls the carrier once its last call for this slot has ended, or has taken `drainMs`. */
  private call(own: OwnSlot, call: (carrier: Carrier) => unknown): Promise<void> {
    const { slot } = own
    const before = this.calls.get(slot)
    const guarded = (): Promise<void> => this.guard(own, call)
    const work = before === undefined ? guarded() : before.then(guarded)
    const ended = atMost(this.parts.runtime, this.options.settings.drainMs, work)
    this.calls.set(slot, ended)
    void ended.finally(() => {
      if (this.calls.get(slot) === ended) this.calls.delete(slot)
    })
    return work
  }

  /** Calls the carrier, and reports what it throws. */
  private async guard(own: OwnSlot, call: (carrier: Carrier) => unknown): Promise<void> {
    const { carrier } = this
    try {
      if (carrier !== undefined) await call(carrier)
    } catch (cause) {
      const { name } = this.options
      const message = `the carrier of the ring ${name} threw for slot ${own.slot}: ${saidBy(cause)}`
      this.parts.notifier.fault(new GyreError('HANDLER_FAILED', message, { cause }))
    }
  }

  /** Sends a state part by part. Returns whether the receiver has kept it. */
  private async sendParts(
    slot: number,
    state: Uint8Array,
    to: string,
    left: () => number,
  ): Promise<boolean> {
    const { messenger } = this.parts
    let offset = 0
    let isKept = true
    do {
      const part = state.subarray(offset, offset + PART_BYTES)
      const body = encodeSlotState({ slot, length: state.length, offset, part })
      const reply = await messenger.callInternal(
        to,
        this.topic,
        body,
        Math.min(PART_MS, left() + 1),
      )
      isKept = decodeSlotStateReply(reply)?.kept === true
      offset += part.length
    } while (isKept && offset < state.length)
    return isKept
  }

  /** Takes a part of a state. Returns the reply. */
  private take(bytes: Uint8Array, from: string): Uint8Array {
    const state = decodeSlotState(bytes)
    const kept = state !== undefined && this.keep(state, from)
    if (state === undefined) this.parts.messenger.counters.messagesMalformed++
    return encodeSlotStateReply({ kept })
  }

  private keep({ slot, length, offset, part }: SlotState, from: string): boolean {
    if (offset === 0) {
      this.coming.delete(slot)
      const waiting = [...this.coming.values()].reduce((sum, one) => sum + one.length, 0)
      if (length > SLOT_STATE_BYTES_MAX || waiting + length > INCOMING_BYTES_MAX) return false
      this.coming.set(slot, { from, length, come: [], got: 0 })
    }
    const coming = this.coming.get(slot)
    const fits = coming?.from === from && coming.got === offset && coming.length === length
    if (!fits || offset + part.length > length) return false
    coming.come.push(part)
    coming.got += part.length
    return true
  }
}

/** Limits how many tasks run at one time; the others wait for their turn, in order. */
class Semaphore {
  private readonly most: number
  private taken = 0
  private readonly queue: (() => void)[] = []

  constructor(most: number) {
    this.most = most
  }

  /** Waits for a turn. Call the returned function when the task is done. */
  async take(): Promise<() => void> {
    if (this.taken < this.most) this.taken++
    else await new Promise<void>((resolve) => void this.queue.push(resolve))
    return () => {
      const next = this.queue.shift()
      // The turn goes over to the next one.
      if (next === undefined) this.taken--
      else next()
    }
  }
}
