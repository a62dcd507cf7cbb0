import {
  NO_TERM,
  OwnershipProtocol,
  RingMembers,
  STORE,
  type Ask,
  type Participant,
  type Grant,
  type OwnershipHost,
  type RingMessage,
  type SlotWork,
  type Term,
  type VoterMemory,
  type VotersUpdate,
  type VoterVote,
} from '../../../ownership/index.js'
import { Ring, type Move } from '../../../ring/index.js'
import { soonOrAfter, type Runtime } from '../../../runtime/index.js'
import { encodeUserPacket } from '../../../wire/index.js'
import type { RingSettings } from '../options/ring-settings.js'
import { PlacementFollower } from './placement-follower.js'
import { roleOf } from './message-roles.js'
import { RingPathSelector } from '../../connectivity/ring-path-selector.js'

/** Time in which an announcement reaches all members and comes back, in gossip intervals. */
const FIRST_WAIT_INTERVALS = 5
/** Upper bound on how long a member that claims slots may be missing from the ring, in gossip intervals. */
const GRACE_INTERVALS = 20

/** Host of a ring's ownership: a cluster, or a node of the simulator. */
export interface OwnershipDriverHost {
  /** Our member's id. */
  readonly id: string
  /** Incarnation with which this process started. */
  readonly incarnation: number
  /** Time of the latest term that an earlier run of the member has seen; 0: none. */
  readonly latestTermMs: number
  readonly protocol: { readonly gossipIntervalMs: number; readonly fanout: number }
  /** Upper bound on the wait for the first other member before we take slots. */
  readonly aloneWaitMs: number
  readonly runtime: Omit<Runtime, 'epochSeconds'>
  /** Memory that an earlier run of the member had of the ring's voters; undefined: none. */
  readonly voterMemory: VoterMemory | undefined
  /** Keeps the memory across restarts. */
  remember(memory: VoterMemory): void
  /** Whether the memory is still on its way to the disk; never where none is kept. */
  isUnwritten(): boolean
  /** Calls back once the memory is on disk, or with false if it cannot be. */
  whenKept(then: (isKept: boolean) => void): void
  /** Sends a datagram to a live member; does nothing where none has the id. */
  post(to: string, bytes: Uint8Array): void
  /** Sends a packet to a live member that datagrams do not reach: over a stream, or another member. */
  detour(to: string, bytes: Uint8Array): void
  /** Requests leases from the store, in mode `lease`. */
  askStore(ask: Ask, answer: (grant: Grant) => void): void
  readonly work: SlotWork
  /** Reports a change of the placement: these slots are to have other owners. */
  placed(moves: readonly Move[]): void
  /** Reports a change of the voters, in mode `majority`. */
  votersChanged(): void
  /** Reports that the ring has begun without live members that most others do not hear. */
  begunWithout(ids: readonly string[]): void
  /** Reports a bug in gyre: nothing is ours any more, and no other method is called. */
  failed(error: unknown): void
}

export interface OwnershipDriverOptions {
  readonly name: string
  /** Name of the ring in datagrams. */
  readonly wireName: string
  readonly settings: RingSettings
}

/** Creates the driver of a ring: `new OwnershipDriver(…)`, or one that the simulator can observe. */
export type OwnershipDriverFactory = (
  ...of: ConstructorParameters<typeof OwnershipDriver>
) => OwnershipDriver

/**
 * Runs the state machine of lib/ownership on a clock, one timer and datagrams: the placement follows the
 * members, ownership follows the placement. Call `follow` with each new list of members.
 */
export class OwnershipDriver implements OwnershipHost {
  readonly ring: Ring
  readonly ringMembers: RingMembers
  readonly follower: PlacementFollower
  readonly ownership: OwnershipProtocol
  private readonly parts: OwnershipDriverHost
  /** Name of the ring in datagrams. */
  private readonly wireName: string
  private readonly detours = new RingPathSelector()
  private cancelTick: () => void = () => {}
  private tickAt = Infinity
  private closed = false

  constructor(parts: OwnershipDriverHost, of: OwnershipDriverOptions) {
    const { runtime, protocol, aloneWaitMs, id, incarnation, latestTermMs } = parts
    const { voterMemory } = parts
    const { name, wireName, settings } = of
    const { voters, mode, takeAfterMs, suspectOwns, batchMs, movesMax, hangMs } = settings
    // After `hangMs` others may have taken our slots.
    const stopAfterMs = Math.min(settings.stopAfterMs, mode === 'available' ? hangMs : Infinity)
    const { gossipIntervalMs: intervalMs, fanout } = protocol
    this.parts = parts
    this.wireName = wireName
    this.ring = new Ring({ ...settings.ring, seed: name })
    const { ring } = this
    const graceMs = GRACE_INTERVALS * intervalMs
    this.ringMembers = new RingMembers(ring, { suspectOwns, graceMs })
    const firstWaitMs = FIRST_WAIT_INTERVALS * intervalMs
    const waits = { aloneWaitMs, firstWaitMs, minorityWaitMs: settings.minorityWaitMs }
    const rules = { mode, voters, stopAfterMs, takeAfterMs, intervalMs, movesMax, ...waits }
    this.ownership = new OwnershipProtocol({
      host: this,
      work: parts.work,
      view: this.ringMembers,
      id,
      incarnation,
      latestTermMs,
      voterMemory,
      slots: settings.ring.slots,
      options: { ...rules, fanout: Math.max(1, fanout) },
      now: runtime.now(),
    })
    this.ringMembers.setVoters(this.voterLists)
    const onPlacementUpdated = (moves: readonly Move[]): void => this.onPlacementUpdated(moves)
    const failed = (error: unknown): void => {
      this.input(() => {
        throw error
      })
    }
    const { ringMembers } = this
    this.follower = new PlacementFollower({
      ring,
      ringMembers,
      runtime,
      batchMs,
      followed: onPlacementUpdated,
      failed,
    })
  }

  /** Takes the list of all members: the placement follows it, in slices. */
  follow(members: readonly Participant[]): void {
    if (!this.closed) this.follower.follow(members)
  }

  /** Takes a message from another member of the ring. `isDetoured`: it has come over a stream. */
  receive(from: string, message: RingMessage, viaFallback: boolean = false): void {
    this.detours.recordReceived(this.now, from, roleOf(message) === 'response', viaFallback)
    this.ringMembers.recordMessage(this.now, from)
    this.input((now) => this.ownership.receive(now, from, message))
  }

  /** Notes that the work is ready for the slots of a hand-off to us: see `SlotWork.prepare`. */
  prepared(from: string, move: number): void {
    this.input((now) => this.ownership.prepared(now, from, move))
  }

  /** Notes that the work for these slots of a hand-off has ended: see `SlotWork.drain`. */
  drained(move: number, slots: readonly number[]): void {
    this.input((now) => this.ownership.drained(now, move, slots))
  }

  /** Requests a change of the voters; undefined: the user waits for it no longer. */
  changeVoters(newVoters: readonly string[] | undefined): void {
    this.input((now) => this.ownership.changeVoters(now, newVoters))
  }

  /** Notes a term that a store has seen. */
  observe(term: Term, slot: number | undefined): void {
    this.input((now) => this.ownership.observe(now, term, slot))
  }

  /** Gives up all slots at once; `silent`: without telling the other members. */
  close(silent: boolean): void {
    // If the state machine has a bug, this may throw: the ring then ends without it.
    this.input(() => (this.ownership.close(silent), Infinity))
    this.end()
  }

  private end(): void {
    this.closed = true
    this.cancelTick()
    this.follower.stop()
  }

  // `OwnershipHost`.

  send(to: string, message: RingMessage): void {
    if (to === this.parts.id) {
      return void this.parts.runtime.soon(() => this.receive(to, message))
    }
    if (to !== STORE) {
      const packet = encodeUserPacket({ ring: { name: this.wireName, message } })
      if (this.detours.isDue(this.now, to, roleOf(message) === 'request'))
        this.parts.detour(to, packet)
      else this.parts.post(to, packet)
      return
    }
    this.parts.askStore(message as Ask, (grant) => {
      this.receive(STORE, grant)
    })
  }

  persist(memory: VoterMemory): void {
    this.parts.remember(memory)
  }

  hasPendingWrite(): boolean {
    return this.parts.isUnwritten()
  }

  sendAfterPersist(to: string, message: VotersUpdate | VoterVote | Grant): void {
    this.parts.whenKept((isKept) => {
      if (message.kind !== 'grant') this.send(to, { ...message, isKept })
      else this.send(to, isKept ? message : { ...message, slots: [], seen: NO_TERM })
    })
  }

  votersChanged(): void {
    this.ringMembers.setVoters(this.voterLists)
    this.parts.votersChanged()
  }

  bootstrappedWithout(ids: readonly string[]): void {
    this.parts.begunWithout(ids)
  }

  wallMs(): number {
    return this.parts.runtime.wallMs()
  }

  random(): number {
    return this.parts.runtime.random()
  }

  /** Voters in force; during a change also the next ones. */
  private get voterLists(): (readonly string[])[] {
    const voters = this.ownership.voterConfig?.voters
    return voters === undefined ? [] : [voters.ids, voters.next].filter(({ length }) => length > 0)
  }

  private get now(): number {
    return this.parts.runtime.now()
  }

  /** Has ownership follow the placement, which has caught up with the members. */
  private onPlacementUpdated(moves: readonly Move[]): void {
    this.ringMembers.prune(this.now, this.parts.id)
    if (moves.length > 0) this.parts.placed(moves)
    this.input((now) => this.ownership.membersChanged(now))
  }

  /**
   * Runs one input of the state machine, which returns the time of its next tick. An exception is a bug, and
   * ends the ring.
   */
  private input(run: (now: number) => number): void {
    if (this.closed) return
    try {
      this.arm(run(this.now))
    } catch (error) {
      this.end()
      this.parts.failed(error)
    }
  }

  private arm(deadline: number): void {
    if (deadline >= this.tickAt || this.closed) return
    this.cancelTick()
    this.tickAt = deadline
    const waitMs = Math.max(0, deadline - this.now)
    this.cancelTick = soonOrAfter(this.parts.runtime, waitMs, () => {
      this.tickAt = Infinity
      this.ringMembers.prune(this.now, this.parts.id)
      this.input((now) => this.ownership.tick(now))
    })
  }
}
