import { GyreError } from '../../../base/error.js'
import type {
  Conflict,
  HeldSlot,
  Ownership,
  Reason,
  RingMembers,
  SlotWork,
  Term,
} from '../../../ownership/index.js'
import type { Ring } from '../../../ring/index.js'
import { type Emitter, atMost, pause } from '../../../runtime/index.js'
import { OwnSlots } from './own-slots.js'
import {
  type OwnershipDriverOptions,
  OwnershipDriver,
  type RingSurroundings,
} from '../driver/ownership-driver.js'
import type { RingSettings } from '../options/ring-settings.js'
import { OwnerLookup, type RingTally } from './ring-status.js'
import { SlotStates } from './state-transfer.js'
import { LeaseClient } from '../driver/lease-client.js'
import { type RingChange, type RingParts, shareOf, termsAsText } from './ring-events.js'
import type { OwnSlot } from './own-slot-handle.js'

/** The parts of a ring that last over all of its generations. */
export interface GenerationParts
  extends RingParts, Pick<RingSurroundings, 'failed' | 'votersChanged'> {
  /** The ring, whose listeners are told what happens. */
  readonly emitter: Emitter
  readonly ringTally: RingTally
}

interface GenerationOptions extends OwnershipDriverOptions {
  /** Time of the latest term that is known here, in milliseconds since 1970; 0: none is. */
  readonly latestTermMs: number
}

/** Polling interval of `leave`: have all slots gone? */
const POLL_MS = 10
/** Upper bound on the time for the messages of a hand-off, beside that for listeners and runs. */
const MESSAGES_MS = 2_000
/** Upper bound on the wait for the last short runs of a slot whose turn has come; then others go first. */
const SHORT_RUNS_MS = 100

/**
 * A ring for as long as its options stay as they are: its slots, who owns them, and the work for those that
 * are ours. `ClusterRing` goes on over all of its generations.
 *
 * Ownership calls the methods of `SlotWork`: they tell listeners, and end runs and loops before slots move.
 */
export class RingGeneration implements SlotWork {
  readonly settings: RingSettings
  readonly ring: Ring
  readonly ringMembers: RingMembers
  readonly ownershipDriver: OwnershipDriver
  readonly ownership: Ownership
  readonly ownSlots: OwnSlots
  readonly ownerLookup: OwnerLookup
  readonly leases: LeaseClient | undefined
  private readonly parts: GenerationParts
  private readonly states: SlotStates

  constructor(parts: GenerationParts, options: GenerationOptions) {
    const { name, wireName, settings, latestTermMs } = options
    const { driver, messenger, roster, runtime, voterMemories } = parts
    const { ownershipDriverOf = (...of) => new OwnershipDriver(...of) } = parts
    this.parts = parts
    this.settings = settings

    // Who owns the slots: the state machine, on our clock and datagrams.
    this.leases = leaseClientOf(parts, options)
    const surroundings: RingSurroundings = {
      ...parts,
      latestTermMs,
      aloneWaitMs: Math.max(0, parts.aloneUntil() - runtime.now()),
      voterMemory: voterMemories.of(name),
      remember: (memory) => voterMemories.remember(name, memory),
      isUnwritten: () => voterMemories.isUnwritten,
      whenKept: (then) => voterMemories.whenKept(then),
      post: (to, bytes) => {
        if (roster.isLive(to)) driver.post(to, bytes)
      },
      detour: (to, bytes) => {
        if (roster.isLive(to)) messenger.detour(to, bytes)
      },
      askStore: (ask, answer) => this.leases?.ask(ask, answer),
      work: this,
      placed: (moves) => this.tellChange({ moves }),
      begunWithout: (ids) => {
        const sentence = `the ring ${name} has begun without ${ids.join(', ')}`
        const why = 'most of its members have heard nothing from there for 10 s'
        parts.notifier.fault(new GyreError('MEMBER_SILENT', `${sentence}: ${why}`))
      },
    }
    this.ownershipDriver = ownershipDriverOf(surroundings, { name, wireName, settings })
    const { ring, ringMembers, ownership, follower } = this.ownershipDriver
    this.ring = ring
    this.ringMembers = ringMembers
    this.ownership = ownership

    // The work for those that are ours, and look-ups of all.
    this.states = new SlotStates(parts, options)
    this.ownSlots = new OwnSlots({ ...parts, ownership, states: this.states }, { name })
    this.ownerLookup = new OwnerLookup({ ...parts, ring, ringMembers, ownership, follower })
  }

  async prepare(from: string, move: number, slots: readonly number[]): Promise<void> {
    const { emitter, notifier, runtime } = this.parts
    this.states.announced(slots)
    this.ownSlots.runner.expect(slots)
    const listeners = notifier.askOf(emitter, 'prepare', { slots, from })
    await atMost(runtime, this.settings.drainMs, listeners)
    this.ownershipDriver.prepared(from, move)
  }

  acquired(slots: readonly number[], term: Term, from: string | undefined, reason: Reason): void {
    this.parts.ringTally.count('acquired', slots.length, reason)
    const isGained = this.ownSlots.of(slots).length === 0
    this.ownSlots.acquire(slots, term, from, reason)
    this.ownSlots.runner.acquired(slots)
    if (isGained) this.tellChange({ gained: slots })
  }

  raised(slots: readonly number[], term: Term): void {
    this.ownSlots.raise(slots, term)
  }

  outbid(slots: readonly number[], term: Term, from: string | undefined): void {
    this.ownSlots.outbid(slots, term, from)
  }

  released(gone: readonly HeldSlot[], reason: Reason, to: string | undefined): void {
    this.parts.ringTally.count('released', gone.length, reason)
    if (reason === 'superseded') this.states.lost(gone.length, reason)
    this.ownSlots.release(gone, reason, to)
    this.ownSlots.runner.released()
    this.tellChange({ lost: gone.map(({ slot }) => slot) })
  }

  lost(slots: readonly number[], reason: Reason): void {
    for (const slot of slots) this.states.gone(slot)
    this.states.lost(slots.length, reason)
  }

  refused(): void {
    this.parts.messenger.counters.messagesMalformed++
  }

  conflict(conflict: Conflict): void {
    this.parts.ringTally.contest(conflict.won)
    this.parts.notifier.tellOf(this.parts.emitter, 'conflict', termsAsText({ ...conflict }))
  }

  /**
   * Ends the work for slots that we hand off, within `drainMs`, each by itself, so that none waits for the
   * work of another. A slot can go as soon as nothing runs for it; from then on new runs wait. Slots that
   * become free together go together.
   */
  drain(move: number, slots: readonly number[], to: string): void {
    let free: number[] = []
    const add = (slot: number): void => {
      free.push(slot)
      if (free.length > 1) return
      this.parts.runtime.soon(() => {
        const together = free
        free = []
        this.ownershipDriver.drained(move, together)
      })
    }
    for (const [own, ended] of this.finish(this.ownSlots.of(slots), 'moved', to)) {
      void ended.then(() => add(own.slot))
    }
  }

  /**
   * Waits until all slots are handed off, after we have announced that we leave the ring. Waits also for
   * slots with state whose lease has ended: it may be renewed. Where no member is left to take them, ends the
   * work for them. Gives up at `endsAt`, or when no slot has gone for longer than one may take. Returns the
   * number of slots left that others could have had.
   */
  async leave(hasHeirs: () => boolean, endsAt: number): Promise<number> {
    const { ownSlots } = this
    const { runtime } = this.parts
    // The next owner prepares, we drain, and then send the state.
    const mostMs = 3 * this.settings.drainMs + MESSAGES_MS
    let [left, wentAt] = [ownSlots.size, runtime.now()]
    const isBusy = (): boolean => ownSlots.isBusy || (this.states.any && this.ownership.hasLapsed)
    while (isBusy() && runtime.now() < Math.min(endsAt, wentAt + mostMs)) {
      if (!hasHeirs()) {
        const ends = this.finish(ownSlots.of(ownSlots.slots), 'leave', undefined).values()
        await atMost(runtime, Math.max(0, endsAt - runtime.now()), Promise.all(ends))
        return 0
      }
      await pause(runtime, POLL_MS)
      if (ownSlots.size < left) [left, wentAt] = [ownSlots.size, runtime.now()]
    }
    return ownSlots.size
  }

  private tellChange(change: Partial<RingChange>): void {
    const members = this.ring.size
    const whole = { gained: [], lost: [], moves: [], members, ...change }
    this.parts.notifier.tellOf(this.parts.emitter, 'change', whole)
  }

  private finish(
    owns: readonly OwnSlot[],
    reason: Reason,
    to: string | undefined,
  ): Map<OwnSlot, Promise<void>> {
    const { runtime, notifier } = this.parts
    const { loops } = this.ownSlots
    const endsAt = runtime.now() + this.settings.drainMs
    // Loops end first. Meanwhile new runs still begin, or requests would have to wait for the loops.
    for (const own of owns) {
      own.isTold = true
      own.leave(reason)
      if (loops.has(own)) own.abort(reason)
    }
    const told =
      this.parts.emitter.listenerCount('release') > 0 && owns.length > 0
        ? notifier.askOf(this.parts.emitter, 'release', shareOf(owns, reason, undefined, to))
        : undefined
    const finishOne = async (own: OwnSlot): Promise<void> => {
      if (told !== undefined || loops.has(own)) {
        const ended = Promise.all([told, loops.ended(own)])
        await atMost(runtime, Math.max(0, endsAt - runtime.now()), ended)
      }
      if (to === undefined || !this.states.any) await own.runs.park(endsAt)
      else await this.carry(own, to, endsAt)
    }
    return new Map(owns.map((own) => [own, finishOne(own)]))
  }

  /**
   * Ends the runs of a slot until `endsAt`, and sends its state to the next owner within `drainMs` after its
   * turn has come.
   */
  private async carry(own: OwnSlot, to: string, endsAt: number): Promise<void> {
    const { runtime } = this.parts
    const goes = (): boolean => !own.isGone && this.ownSlots.goesTo(own.slot, to)
    const done = await this.turn(own, endsAt, goes)
    try {
      await own.runs.park(Math.max(endsAt, runtime.now() + SHORT_RUNS_MS))
      if (!goes()) return
      // Their changes would not be in the state.
      if (own.runs.any) own.abort('moved')
      own.runs.pack()
      await this.states.send(own, to, runtime.now() + this.settings.drainMs, goes)
    } finally {
      done()
    }
  }

  /** Waits for a slot's turn to be sent. While long runs are under way, others go first. */
  private async turn(own: OwnSlot, endsAt: number, goes: () => boolean): Promise<() => void> {
    const { runtime } = this.parts
    for (;;) {
      await own.runs.outlast(endsAt)
      const done = await this.states.turns.take()
      await own.runs.park(Math.min(endsAt, runtime.now() + SHORT_RUNS_MS))
      if (!own.runs.any || runtime.now() >= endsAt || !goes()) return done
      own.runs.unpark()
      done()
    }
  }
}

/** Undefined but in mode `lease`. */
function leaseClientOf(
  parts: GenerationParts,
  { name, settings }: GenerationOptions,
): LeaseClient | undefined {
  const { leases: store, takeAfterMs: ttlMs, stopAfterMs } = settings
  if (store === undefined) return undefined
  // One request that gets lost must not cost us our slots.
  const answerMs = stopAfterMs / 3
  return new LeaseClient({ ...parts, store }, { ring: `${parts.cluster}/${name}`, ttlMs, answerMs })
}
