import { readEndpoint, type Endpoint } from '../../../base/endpoint.js'
import { assert } from '../../../base/error.js'
import type { GossipScheduler } from '../gossip/gossip-scheduler.js'
import type { Outbox } from '../packets/outbox.js'
import type { UpdateView } from '../packets/packet-reader.js'
import type { Counters } from '../telemetry/counters.js'
import { TIMER, type Timers } from '../time/timers.js'
import type { MemberIndex } from '../view/member-directory.js'
import { sameMeta, setAddress, type MemberTable } from '../view/member-table.js'
import * as W from '../view/status-word.js'
import type { ViewHash } from '../view/view-hash.js'

/** The values that this member's record has at startup. */
export interface InitialRecord {
  readonly endpoint: Endpoint
  readonly meta: Uint8Array
  readonly incarnation: number
}

interface LocalMemberRecordDeps {
  readonly self: MemberIndex
  readonly table: MemberTable
  readonly view: ViewHash
  readonly gossip: GossipScheduler
  readonly outbox: Outbox
  readonly counters: Counters
  readonly timers: Timers
}

/**
 * Manages this member's own record. Only a member itself may increase its incarnation, which it
 * does to refute accusations and to publish changes. This class also detects when a newer process
 * is using the same id.
 */
export class LocalMemberRecord {
  /** Number of refutations that have not yet been added to the local health score. */
  pendingRefutations = 0
  /**
   * True if the packet being handled reports us as suspect or faulty, in which case we must send a
   * refutation to the packet's sender.
   */
  isAccusedInPacket = false
  /**
   * True once this member has announced itself to the cluster. Before the announcement, this member
   * receives updates but does not publish its own record.
   */
  announced = false
  /**
   * Another process that reportedly uses our member id. We ping that process to verify that it
   * exists before we shut down and let it take over.
   */
  rival: { readonly endpoint: Endpoint; readonly incarnation: number } | undefined
  /**
   * The incarnation with which this process joined. A message that is addressed to a lower
   * incarnation was meant for an earlier process with the same member id.
   */
  startIncarnation = 0
  /** Metadata that is published with the next incarnation, whatever causes that incarnation. */
  stagedMeta: Uint8Array | undefined = undefined
  private readonly deps: LocalMemberRecordDeps

  constructor(deps: LocalMemberRecordDeps) {
    this.deps = deps
  }

  get word(): W.Word {
    return this.deps.table.word(this.deps.self)
  }

  get state(): W.State {
    return W.stateOf(this.word)
  }

  /** Adds this member's record to an empty member table. */
  initialise({ endpoint, meta, incarnation }: InitialRecord): void {
    const { self, table, view } = this.deps
    const word = W.wordOf(incarnation, W.ALIVE)
    table.add(self)
    setAddress(table, self, -1, { endpoint, meta, degraded: false })
    table.setWord(self, word)
    view.add(table.hash(self), table.hashHigh(self), word)
  }

  /** Changes this member's metadata and publishes it under a new incarnation. */
  setMeta(now: number, meta: Uint8Array): void {
    this.stagedMeta = meta
    this.bumpIncarnation(now, 0)
  }

  /**
   * Sets or clears this member's `degraded` flag under a new incarnation. The caller must publish
   * the record.
   */
  setDegraded(degraded: boolean): void {
    this.updateAddress({ degraded })
    this.store(this.nextWord(0))
  }

  /**
   * Increases our incarnation so that it exceeds both its current value and `above`, and gossips
   * our record.
   */
  bumpIncarnation(now: number, above: number): void {
    this.set(now, this.nextWord(above))
  }

  /** Applies the staged metadata, and returns the status word under which to publish it. */
  private nextWord(above: number): W.Word {
    const incarnation = Math.max(W.incarnationOf(this.word), above) + 1
    assert(
      incarnation <= W.MAX_INCARNATION,
      'the incarnation number to fit in 30 bits',
      incarnation,
    )
    if (this.stagedMeta !== undefined) this.updateAddress({ meta: this.stagedMeta })
    this.stagedMeta = undefined
    return W.wordOf(incarnation, W.ALIVE)
  }

  /** Ensures that our incarnation is higher than the given one. */
  outrank(now: number, incarnation: number): void {
    if (this.state === W.ALIVE && W.incarnationOf(this.word) <= incarnation)
      this.bumpIncarnation(now, incarnation)
  }

  /** Marks this member as having left, and gossips the change. */
  leave(now: number): void {
    this.set(now, this.word | W.LEFT)
  }

  /** Marks this member as having joined. The caller must publish the record. */
  markJoined(): void {
    this.announced = true
    this.startIncarnation = W.incarnationOf(this.word)
  }

  /** Handles an update that is about this member. */
  merge(now: number, update: UpdateView, bytes: Uint8Array): void {
    const { counters, self, table } = this.deps
    const own = this.word
    // After leaving there is nothing to refute, because `left` overrides any accusation of the same
    // incarnation.
    if (W.stateOf(own) === W.LEFT) return
    if (this.announced && W.stateOf(update.word) !== W.ALIVE) this.isAccusedInPacket = true
    if (W.outranks(own, update.word)) return
    const { endpointOffset, endpointLength } = update
    const ours = table.sameEndpoint(self, bytes, endpointOffset, endpointLength)
    if (!this.announced) {
      // We have not joined yet, so the update describes an earlier process with our id. Supersede
      // that process by choosing a higher incarnation.
      this.bumpIncarnation(now, W.incarnationOf(update.word))
    } else if (ours && update.word === own && sameMeta(table, self, update, bytes)) return
    else if (W.stateOf(update.word) !== W.ALIVE) {
      counters.refutations++
      this.pendingRefutations++
      this.bumpIncarnation(now, W.incarnationOf(update.word))
      // An earlier process at our address reached our incarnation or a higher one. Incarnations are
      // derived from the wall clock, so this happens after a quick restart or a change of the clock.
    } else if (ours) this.bumpIncarnation(now, W.incarnationOf(update.word))
    else
      this.handleIdConflict(now, update.word, readEndpoint(bytes, endpointOffset, endpointLength))
  }

  /**
   * Handles a peer's view of our own state, received over TCP. If the peer considers us suspect or
   * faulty, this method refutes the accusation and returns true.
   */
  refuteIfAccused(now: number, word: W.Word): boolean {
    const { counters } = this.deps
    const isOfNow = W.incarnationOf(word) === W.incarnationOf(this.word)
    const isAccused = W.stateOf(word) === W.SUSPECT || W.stateOf(word) === W.FAULTY
    if (!this.announced || this.state !== W.ALIVE || !isOfNow || !isAccused) return false
    counters.refutations++
    this.pendingRefutations++
    this.bumpIncarnation(now, 0)
    return true
  }

  /**
   * Handles a report that another process is using our id with an equal or higher incarnation. One
   * of the two processes must stop.
   */
  private handleIdConflict(now: number, word: W.Word, rival: Endpoint): void {
    // If both processes started in the same second, the process whose endpoint sorts last wins.
    if (word === this.word && this.deps.table.endpoint(this.deps.self) > rival) {
      this.bumpIncarnation(now, W.incarnationOf(word))
      return
    }
    if (this.rival === undefined) this.deps.timers[TIMER.rival] = now
    this.rival = { endpoint: rival, incarnation: W.incarnationOf(word) }
  }

  /**
   * Publishes a higher incarnation to override the record of another process. Call this when a
   * process that reportedly uses our id has not responded to our pings.
   */
  overrideRival(now: number): void {
    const { rival } = this
    this.rival = undefined
    if (rival === undefined || rival.incarnation < W.incarnationOf(this.word)) return
    this.deps.counters.refutations++
    this.bumpIncarnation(now, rival.incarnation)
  }

  private set(now: number, word: W.Word): void {
    this.deps.gossip.spread(now, this.deps.self, 0)
    this.store(word)
  }

  private store(word: W.Word): void {
    const { self, table, view, outbox } = this.deps
    const old = this.word
    view.replace(table.hash(self), table.hashHigh(self), old, word)
    table.setWord(self, word)
    outbox.changed(self, W.stateOf(old), W.stateOf(word))
  }

  /**
   * Changes our metadata or `degraded` flag in the member table, without increasing the
   * incarnation.
   */
  private updateAddress(
    part: { readonly meta: Uint8Array } | { readonly degraded: boolean },
  ): void {
    const { self, table } = this.deps
    const held = { endpoint: table.endpoint(self), meta: table.meta(self) }
    const address = { ...held, degraded: table.degraded(self), ...part }
    setAddress(table, self, table.addressIncarnation(self), address)
  }
}
