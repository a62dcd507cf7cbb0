import { ClaimTable } from './model/claim-table.js'
import { VoterConfig } from './voters/voter-config.js'
import { AwaitedSlots } from './handoff/awaited-slots.js'
import { OwnedSlots } from './handoff/owned-slots.js'
import type { HeldSlot, OwnershipHost, RingView, SlotWork } from './model/host.js'
import { ClaimSync } from './claims/claim-sync.js'
import { PartitionHealPolicy } from './claims/partition-heal-policy.js'
import { RecentConflicts } from './claims/recent-conflicts.js'
import { type Grant, type RingMessage, type RunId, isValidMessage } from './model/messages.js'
import { type Flip, HandoffReceiver } from './handoff/handoff-receiver.js'
import { HandoffSender } from './handoff/handoff-sender.js'
import { OutgoingHandoffs } from './handoff/outgoing-handoffs.js'
import { LeaseManager } from './leases/lease-manager.js'
import { ClaimReceiver } from './takeover/claim-receiver.js'
import { PlacementReconciler } from './takeover/placement-reconciler.js'
import { TakeoverPolicy } from './takeover/takeover-policy.js'
import { TakeoverQuorum } from './takeover/takeover-quorum.js'
import { type Term, TermClock } from './model/term.js'
import { LeaseVoter } from './leases/lease-voter.js'
import { type OwnershipOptions, STORE, type VoterMemory } from './model/voters.js'
import { StallDetector } from './stall-detector.js'

/**
 * The state machine that decides which slots of a ring this member owns, and tracks the owners of
 * the other slots. The placement determines who should own a slot, whereas this class determines
 * who does. It has no timers: each input receives the current time and returns when `tick` must be
 * called next.
 *
 *     unowned ──────────────► this member    the slot is placed here and nobody claims it
 *     departed owner ───────► this member    this member is the owner's first replica
 *     this member ◄─────────► other member   a handoff
 *     this member ──────────► other member   a claim with a higher term arrives
 *     this member ──────────► unowned        the lease expires or the process stalls
 *
 * Members gossip claims, which state who owns a slot under which term, and the claim with the
 * higher term wins. A member takes a slot without a handoff only if no live member claims it.
 */
export class OwnershipProtocol {
  readonly claims: ClaimTable
  readonly id: string
  /** The slots with recent conflicting claims. Lookups report their `confidence` as `contested`. */
  readonly conflicts: RecentConflicts
  /** The voter configuration in `majority` mode, and undefined in the other modes. */
  readonly voterConfig: VoterConfig | undefined
  private readonly parts: ReturnType<typeof createComponents>
  private readonly stalls: StallDetector
  private tickedAt: number
  private closed = false

  constructor({ host, work, view }: OwnershipParts, of: OwnershipSettings) {
    const parts = createComponents({ host, work, view }, of)
    this.parts = parts
    this.id = of.id
    this.claims = parts.claims
    this.conflicts = parts.conflicts
    this.voterConfig = parts.voterConfig
    this.tickedAt = of.now
    this.stalls = new StallDetector({ now: of.now, limitMs: of.options.stopAfterMs })
  }

  /** The slots that this member owns, with their terms. */
  get heldSlots(): ReadonlyMap<number, HeldSlot> {
    return this.parts.held
  }

  /** The time of the latest known term, in milliseconds since 1970. */
  get latestTermMs(): number {
    return this.parts.clock.latestMs
  }

  /** The members that have recently refused a handoff because their clocks are too far behind. */
  get refusers(): readonly string[] {
    return this.parts.sender.refusers
  }

  /** The highest term that this member accepts from other members. */
  get latestAccepted(): Term {
    return this.parts.clock.maxAccepted()
  }

  /** Whether any handoff from this member is in flight. */
  get hasOutgoingHandoffs(): boolean {
    return this.parts.outgoing.size > 0
  }

  /** Whether any slot has an expired lease that may still be renewed. See `OwnedSlots.lapse`. */
  get hasLapsed(): boolean {
    return this.parts.ownedSlots.lapsed.size > 0
  }

  /** Whether the initial sync of claims is complete. */
  get hasSyncedClaims(): boolean {
    return this.parts.claimSync.hasSyncedClaims
  }

  /** Whether this member may act for a slot under the given term at the time `now`. */
  check(now: number, slot: number, term: Term): boolean {
    if (this.parts.held.get(slot)?.term !== term || this.stalls.isStalled(now)) return false
    if (this.parts.leases !== undefined) return now < this.parts.leases.until(slot)
    return !this.parts.claimSync.mayBeStale
  }

  /** Returns the member to which an owned slot should move, or undefined if the slot stays here. */
  destination(slot: number): string | undefined {
    return this.parts.outgoing.destination(slot)
  }

  /** Stops the handoffs in progress from moving these slots, which are kept and drained again. */
  restartHandoffs(slots: readonly number[]): void {
    for (const slot of slots) this.parts.outgoing.restart(slot)
  }

  /**
   * Handles a change of the membership or the placement. Like every input, it returns when to call
   * `tick` next.
   */
  membersChanged(now: number): number {
    if (this.closed) return Infinity
    this.recordInput(now)
    this.parts.sender.abandon(now)
    // A member that is leaving the ring hands off its slots without waiting for the membership to
    // stabilise.
    if (this.parts.view.participants.includes(this.id))
      this.parts.sender.postpone(now, this.parts.options.intervalMs)
    if (this.parts.view.minority) this.parts.healPolicy.enterMinority(this.parts.held.keys())
    else this.parts.healPolicy.leaveMinority(now)
    if (!this.parts.view.alone) this.parts.healPolicy.recordPeerContact(now)
    this.parts.claimSync.tryBootstrap(now)
    this.parts.quorum.membersChanged()
    this.parts.reconciler.reconcileAll(now)
    return this.finishInput(now)
  }

  /** Runs the periodic work that is due, and returns when to call `tick` next. */
  tick(now: number): number {
    if (this.closed) return Infinity
    this.recordInput(now)
    if (this.parts.reconciler.hasMoreSlices) this.parts.reconciler.reconcileNextSlice(now)
    if (
      this.parts.reconciler.hasMoreSlices &&
      now < this.tickedAt + this.parts.options.intervalMs
    ) {
      return this.finishInput(now)
    }
    this.tickedAt = now
    if (this.parts.leases !== undefined) {
      const lapsed = this.parts.leases.lapsed(now, this.parts.held.keys())
      this.parts.ownedSlots.lapse(lapsed, 'minority', this.parts.leases)
    }
    this.parts.claimSync.round(now)
    this.parts.sender.retransmit()
    this.voterConfig?.round(now)
    if (this.parts.leases !== undefined) this.askVoters(now, this.parts.leases)
    const quietIsOver = this.parts.reconciler.tryResume(now)
    const begins = this.parts.claimSync.tryBootstrap(now)
    const isDue = now >= this.parts.reconciler.dueAt
    // A member can become gone just because a grace period expires, without any membership change.
    if (isDue) this.parts.sender.abandon(now)
    if (this.parts.leases !== undefined) this.parts.sender.settle(now)
    const mayTakeOver = this.parts.quorum.round(now)
    if (begins || quietIsOver || isDue || mayTakeOver) this.parts.reconciler.reconcileAll(now)
    return this.finishInput(now)
  }

  /** Handles a message from another member. A message with an invalid slot or term is ignored. */
  receive(now: number, from: string, message: RingMessage): number {
    if (this.closed) return Infinity
    this.recordInput(now)
    const latest = from === STORE ? undefined : this.parts.clock.maxAccepted()
    if (!isValidMessage(message, this.claims.slots, latest)) {
      this.parts.work.refused()
      return this.finishInput(now)
    }
    const { kind } = message
    if (kind === 'claims') {
      for (const claim of message.claims) this.parts.incoming.receive(now, from, claim)
    } else if (kind === 'digest') {
      if (message.voters !== this.parts.claimSync.votersHash)
        this.voterConfig?.sendVoters(from, true)
      const isInformed = this.parts.claimSync.compare(now, from, message)
      const mayTakeOver = !message.asks && this.parts.quorum.replied(now, from)
      if (isInformed || mayTakeOver) this.parts.reconciler.reconcileAll(now)
    } else if (kind === 'prepare') this.parts.receiver.prepare(now, from, message)
    else if (kind === 'ready') this.drain(now, from, message.move)
    else if (kind === 'refused') this.parts.sender.refused(now, from, message.move)
    else if (kind === 'flip') this.accept(now, from, message)
    else if (kind === 'taken') this.parts.sender.confirmed(from, message.move)
    else if (this.parts.leases === undefined) return this.finishInput(now)
    else if (kind === 'grant') this.granted(now, from, message, this.parts.leases)
    else if (kind === 'ask') this.parts.voter?.answer(now, from, message)
    else this.voterConfig?.receive(now, from, message)
    return this.finishInput(now)
  }

  /**
   * Handles a report that an external store has seen `term`, for one slot or, if `slot` is omitted,
   * for any slot. Owned slots whose term is not higher get a new term above it.
   */
  observe(now: number, term: Term, slot?: number): number {
    if (this.closed) return Infinity
    this.recordInput(now)
    const { claimSync, clock, held, leases, ownedSlots } = this.parts
    clock.observe(term)
    const isLow = (own: HeldSlot): boolean => own.term <= term && own.slot === (slot ?? own.slot)
    const low = [...held.values()].filter(isLow).map((own) => own.slot)
    if (leases !== undefined) leases.requestHigherTerm(low, term)
    else if (!claimSync.mayBeStale) ownedSlots.outbid(low, clock.mint(), undefined)
    return this.finishInput(now)
  }

  /** Reports that this member is ready to receive the slots of a handoff. */
  prepared(now: number, from: string, move: number): number {
    if (!this.closed) this.parts.receiver.prepared(now, from, move)
    return this.finishInput(now)
  }

  /**
   * Reports that the work for these slots of a handoff has finished, so that they can be
   * transferred.
   */
  drained(now: number, move: number, slots: readonly number[]): number {
    this.parts.clock.tick(now)
    if (!this.closed) this.parts.sender.drained(now, move, slots)
    return this.finishInput(now)
  }

  /**
   * Releases all slots immediately, and notifies the other members unless `silent` is true. To
   * avoid leaving slots without an owner, wait for all handoffs to complete first.
   */
  close(silent: boolean): void {
    if (this.closed) return
    const slots = [...this.parts.held.keys()]
    this.parts.ownedSlots.release(slots, 'leave', undefined)
    this.closed = true
    if (silent || this.parts.claimSync.others.length === 0) return
    this.parts.ownedSlots.lose(this.parts.ownedSlots.lapsed.keys(), 'leave')
    this.parts.claimSync.claim(slots, undefined, this.parts.clock.mint())
    for (const to of this.parts.claimSync.others) this.parts.claimSync.sendClaims(to, slots)
  }

  /**
   * Starts draining a handoff whose next owner is ready, and registers the new term with the
   * voters.
   */
  private drain(now: number, from: string, move: number): void {
    this.parts.sender.ready(from, move)
    if (this.parts.leases !== undefined) this.askVoters(now, this.parts.leases)
  }

  /** Accepts the slots that another member has handed off. */
  private accept(now: number, from: string, flip: Flip): void {
    const slots = this.parts.receiver.accept(now, from, flip)
    // The placement may have changed during the handoff, so some of the slots may have to move
    // again.
    if (slots.length > 0) this.parts.reconciler.reconcile(now, slots)
  }

  private askVoters(now: number, leases: LeaseManager): void {
    leases.raiseRefusedTerms(now)
    for (const { voter, ask } of leases.dueRequests(now)) this.parts.host.send(voter, ask)
  }

  /** Starts changing the voters in `majority` mode. Passing undefined withdraws the request. */
  changeVoters(now: number, wish: readonly string[] | undefined): number {
    if (!this.closed) this.voterConfig?.want(wish)
    return this.finishInput(now)
  }

  private granted(now: number, from: string, grant: Grant, leases: LeaseManager): void {
    for (const [term, slots] of leases.granted(now, from, grant)) {
      this.parts.reconciler.win(now, slots, term, leases)
    }
    for (const [term, slots] of leases.takeGrantedRaises(now))
      this.parts.ownedSlots.raise(slots, term)
    const lost = this.parts.ownedSlots.lose(leases.outbid(from, grant.seen), 'superseded')
    this.parts.reconciler.reconcile(now, lost)
    this.parts.sender.settle(now)
  }

  /**
   * Records an input and checks for a stall. If the process was paused for longer than
   * `stopAfterMs`, other members may have taken its slots. With leases, the slots are released.
   * Without leases, the member stops acting until a peer has confirmed its claims.
   */
  private recordInput(now: number): void {
    this.parts.clock.tick(now)
    if (!this.stalls.recordInput(now)) return
    this.parts.reconciler.pause(now)
    if (this.parts.leases === undefined) this.parts.claimSync.requestConfirmation()
    else this.parts.ownedSlots.lapse([...this.parts.held.keys()], 'stalled', this.parts.leases)
  }

  private finishInput(now: number): number {
    if (this.closed) return Infinity
    const { claimSync, host, leases, options, reconciler, sender, voterConfig } = this.parts
    if (voterConfig !== undefined && voterConfig.hash !== claimSync.votersHash) {
      claimSync.votersHash = voterConfig.hash
      leases?.votersChanged()
      host.votersChanged()
    }
    sender.start(now)
    const busy =
      this.hasOutgoingHandoffs || claimSync.isBusy || leases?.isBusy || voterConfig?.isBusy
    const soon = busy || reconciler.isPaused || this.parts.quorum.isWaiting
    const nextAt = this.tickedAt + options.intervalMs
    const laterAt = Math.min(claimSync.dueAt, reconciler.dueAt, sender.dueAt, this.stalls.dueAt)
    const regularAt = soon ? nextAt : Math.max(nextAt, laterAt)
    return reconciler.hasMoreSlices ? now : Math.max(now, regularAt)
  }
}

/**
 * Creates the components of the protocol in dependency order, which is also the order of the
 * folders in rules.js.
 */
function createComponents({ host, work, view }: OwnershipParts, of: OwnershipSettings) {
  const { id, incarnation, options, now, voterMemory: memory } = of
  const held = new Map<number, HeldSlot>()
  const claims = new ClaimTable(of.slots)
  const wallMs = (): number => host.wallMs()
  const clock = new TermClock({ wallMs }, { id, latestMs: of.latestTermMs, now })
  const runId: RunId = `${id}/${incarnation}`
  const shared = { id, runId, options, claims, clock, held, host, work, view }

  // Replication of claims.
  const conflicts = new RecentConflicts(shared)
  const healPolicy = new PartitionHealPolicy(shared)
  const claimSync = new ClaimSync(shared, { now })
  const told = { ...shared, conflicts, healPolicy, claimSync }

  // Leases, which are granted by voters or by a store.
  const hasLeases = options.mode !== 'available'
  const voterConfig = options.mode === 'majority' ? new VoterConfig(shared, { memory }) : undefined
  const voter = voterConfig && new LeaseVoter({ ...shared, voterConfig }, { now })
  // In `available` mode there are no leases, and a member keeps a slot until it receives a higher
  // claim.
  const leases = hasLeases ? new LeaseManager({ ...shared, voterConfig }) : undefined
  claimSync.votersHash = voterConfig?.hash ?? 0

  // Handoffs.
  const outgoing = new OutgoingHandoffs(shared)
  const awaited = new AwaitedSlots(shared)
  const ownedSlots = new OwnedSlots({ ...told, leases, outgoing, awaited })
  const owning = { ...told, leases, outgoing, awaited, ownedSlots }
  const sender = new HandoffSender(owning)
  const receiver = new HandoffReceiver(owning)

  // Takeovers, which acquire slots without a handoff.
  const successor = new TakeoverPolicy(shared)
  const quorum = new TakeoverQuorum(owning)
  const reconciler = new PlacementReconciler({
    ...owning,
    takeoverPolicy: successor,
    quorum,
    receiver,
  })
  const defends = hasLeases ? undefined : healPolicy
  const incoming = new ClaimReceiver({ ...owning, healPolicy: defends, reconciler })
  return { ...owning, voterConfig, voter, sender, receiver, reconciler, incoming, quorum }
}

interface OwnershipParts {
  readonly host: OwnershipHost
  readonly work: SlotWork
  readonly view: RingView
}

interface OwnershipSettings {
  readonly id: string
  /** The incarnation with which this process started. */
  readonly incarnation: number
  /**
   * The time of the latest term that this member saw before it restarted, or 0 if there is none.
   */
  readonly latestTermMs?: number
  /** The voter state that was persisted before a restart, in `majority` mode. */
  readonly voterMemory?: VoterMemory | undefined
  readonly slots: number
  readonly options: OwnershipOptions
  readonly now: number
}
