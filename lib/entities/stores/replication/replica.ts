import { type Space, needsLastCopy } from './copy-budget.js'
import type { RoomFor } from './follower-link.js'
import { Follower } from './follower.js'
import { LINEAGE } from './lineage.js'
import type { Addressed, Ballot, Body, Message, Report } from './messages.js'
import type { Operation } from './operation.js'
import { Primary } from './primary.js'
import { isMajority, QUORUM_RULE } from './quorum-rule.js'
import { type StoredSlot, TableRows } from './table-rows.js'
import { ViewAgreement } from './view-agreement.js'
import { type Plan, ViewPlanner } from './view-planner.js'
import { ViewReports } from './view-reports.js'
import {
  type Assignment,
  isAssigned,
  isSameHistory,
  MAX_SMALL_TABLE,
  type Membership,
  namesIn,
  NO_MEMBERSHIP,
  type View,
} from './view.js'

/** A response from another view needs no reaction, because its request is repeated or obsolete. */
const RESPONSE_TYPES: readonly Body['type'][] = ['confirm', 'promise', 'accepted', 'rejected']

export interface ReplicaOptions {
  /** The replica's name, which no other replica has had or will have. */
  readonly name: string
  readonly slots: number
  /** The number of copies of each slot in addition to the primary's. */
  readonly backups: number
  /** A new store creates its first view, and starts to serve, only when it has this many hosts. */
  readonly minMembers: number
  readonly space?: Space
  /**
   * Whether a large table pauses after each view until `resume` is called, so that hosts which start
   * together share views. The coordinator sends each view to every host. A failure ends the pause.
   */
  readonly batchesJoins?: boolean
}

/** Reports slots whose confirmed writes may have been lost. */
export interface Loss {
  readonly slots: readonly number[]
  /** The voters that were given up, if the reason is `uncertain`. */
  readonly voters?: readonly string[]
  /**
   * `emptied` if the slots restarted empty because all their holders were gone. `diverged` if the
   * local copies belonged to a second history, or to a branch of the history, which was discarded.
   * `uncertain` if the table continues without voters that may have confirmed writes on their own.
   */
  readonly reason: 'emptied' | 'diverged' | 'uncertain'
}

/** The output of a replica. The driver removes the items after each input. */
export interface Outbox {
  readonly messages: { readonly to: string; readonly message: Message }[]
  readonly finished: Operation[]
  readonly losses: Loss[]
}

/**
 * One member's part of a replicated table. The replica processes only messages that were sent in
 * its own view, so adopting a view fences every primary that is still in an older view.
 */
export class Replica {
  readonly name: string
  readonly outbox: Outbox = { messages: [], finished: [], losses: [] }
  /** The local copy of each slot. It is empty unless this replica is a holder or a learner. */
  readonly rows: readonly StoredSlot[]
  /** The latest decided view that this replica knows. */
  view: View | undefined
  /** Whether a view that would add hosts waits for `resume`. See `ReplicaOptions.batchesJoins`. */
  isPaused = false
  private membership: Membership
  private agreement: ViewAgreement
  private reports: ViewReports
  /**
   * The slots of which the view makes this replica a holder, although it has dropped its copy on the
   * losing branch of a split.
   */
  private readonly dropped = new Set<number>()
  private readonly backups: number
  private readonly batchesJoins: boolean
  private readonly space: Space | undefined
  /** The bytes of each slot with rows, as its primary has last reported them to this coordinator. */
  private readonly sizes = new Map<number, number>()
  private readonly table: TableRows
  private readonly planner: ViewPlanner
  private readonly primary: Primary
  private readonly follower: Follower

  constructor({ name, slots, backups, minMembers, space, batchesJoins = false }: ReplicaOptions) {
    this.name = name
    const targets: (readonly string[])[] = Array(slots).fill(NO_MEMBERSHIP.hosts)
    this.table = new TableRows(slots, space?.account)
    this.rows = this.table.slots
    this.membership = { ...NO_MEMBERSHIP, live: [name], targets }
    this.reports = new ViewReports(name)
    this.backups = backups
    this.batchesJoins = batchesJoins
    this.space = space
    this.agreement = new ViewAgreement(name)
    this.planner = new ViewPlanner(backups, minMembers)
    this.primary = new Primary(name, this.table, this.outbox.finished)
    this.follower = new Follower(name, this.table)
  }

  /**
   * The replica that should propose views. It is the first live voter, unless more
   * primaries have reported it as stalled than some other voter.
   */
  get coordinator(): string {
    const { view, membership } = this
    const stalls = this.reports.stalls(view, membership)
    const count = (name: string): number => stalls.filter((one) => one.follower === name).length
    const voters = (view?.voters ?? []).map(({ name }) => name)
    const candidates = voters.filter((name) => membership.live.includes(name))
    return candidates.sort((a, b) => count(a) - count(b))[0] ?? membership.live.toSorted()[0]
  }

  /** Whether the live replicas could decide a successor of the current view. */
  get hasQuorum(): boolean {
    const { view, membership } = this
    return (
      view !== undefined && QUORUM_RULE.evaluate(view, membership.live, membership) !== undefined
    )
  }

  /** The sequence number of the batch that each follower has yet to confirm. */
  get unconfirmed(): Map<string, number> {
    return this.primary.unconfirmed
  }

  /** The ballot with which this replica is trying to decide a view, if it is doing so. */
  get ballot(): Ballot | undefined {
    return this.agreement.ballot
  }

  /** Whether `flush` would send anything. */
  get needsFlush(): boolean {
    return this.primary.hasBatches
  }

  setMembership(membership: Membership): void {
    const known = this.membership.live
    this.membership = membership
    this.advance(false)
    this.propose()
    // The other replicas have already been asked whether they have a view.
    if (this.view === undefined) this.report(membership.live.filter((one) => !known.includes(one)))
  }

  /** Ends the pause that follows a view. */
  resume(): void {
    this.isPaused = false
    this.propose()
  }

  /** Returns whether this replica executes the operations of a slot in its current view. */
  leads(slot: number): boolean {
    return this.primary.leads(slot) && !this.hasDropped(slot)
  }

  /** Starts an operation, which later appears in `outbox.finished`. */
  execute(operation: Operation): void {
    if (this.hasDropped(operation.slot)) this.primary.interrupt(operation)
    else this.primary.execute(operation)
  }

  /** Sends the queued entries. Calling this method less often produces larger batches. */
  flush(): void {
    this.send(this.primary.takeBatches(this))
  }

  /** Tells the primary how much a learner can take on. */
  roomOn(learner: string): RoomFor {
    return (slot, hasStarted) => {
      const { holders, learners } = (this.view as View).slots[slot]
      const isLastCopy = learner === learners[0] && needsLastCopy(holders, this.membership.leaving)
      return this.space?.roomOf(learner, isLastCopy, hasStarted) ?? Infinity
    }
  }

  /** Repeats the requests that `peer` has not answered, because they may have been lost. */
  resend(peer: string): void {
    this.primary.resend(peer)
    this.send(this.agreement.repeat(peer))
  }

  /** Ends the wait of the current attempt, which continues if a quorum has responded. */
  timeout(): void {
    this.advance(true)
  }

  /** Recovers from lost announcements and failed attempts. Call this method periodically. */
  sync(): void {
    this.report()
    this.primary.retryBlocked()
    this.propose()
  }

  /**
   * Requests a response from the other voters, if they could evict this replica and could then all
   * crash without the loss of a slot. The responses later prove that they did not evict it. Returns
   * whether the current view needs such requests.
   */
  probe(): boolean {
    const { view, name, membership } = this
    if (view === undefined || view.voters.length > 2 * Math.max(1, this.backups)) return false
    const others = view.voters.map((voter) => voter.name).filter((one) => one !== name)
    if (!isMajority(view, others)) return false
    const body = this.agreement.probe()
    this.send(others.filter((to) => membership.live.includes(to)).map((to) => ({ to, body })))
    return true
  }

  /** Handles a message, and returns the response to its sender, if there is one. */
  receive(from: string, message: Message): Message | undefined {
    const response = this.respond(from, message)
    return response && this.stamp(response)
  }

  private hasDropped(slot: number): boolean {
    return this.dropped.size > 0 && this.dropped.has(slot)
  }

  private respond(from: string, message: Message): Body | undefined {
    const { body, viewId, viewNumber } = message
    // A replica uses a view only once it is decided, so the sender proves the decision.
    const { acceptedView } = this.agreement
    if (acceptedView?.id === viewId) this.adopt(acceptedView)
    if (body.type === 'view' && this.shouldAdopt(body.view)) this.adopt(body.view)
    const { view } = this
    if (this.isInSameView(message)) return this.handle(from, body)
    if (RESPONSE_TYPES.includes(body.type)) return undefined
    const isRequestForView = body.type === 'outdated' || body.type === 'view'
    if (view === undefined || (viewNumber > view.number && !isRequestForView)) {
      return { type: 'outdated' }
    }
    if (viewNumber === 0 && body.type === 'report' && this.leavesToCoordinator(from))
      return undefined
    // The sender ignores this replica's requests until it has the view, so they must follow it.
    this.send([{ to: from, body: { type: 'view', view } }])
    this.resend(from)
    return undefined
  }

  /**
   * A new replica reports to all replicas, but needs only one copy of the view. In a large table, the
   * other replicas therefore send the view only if the report is repeated.
   */
  private leavesToCoordinator(newcomer: string): boolean {
    const { viewless } = this.reports
    if (this.membership.live.length <= MAX_SMALL_TABLE || viewless.has(newcomer)) return false
    viewless.add(newcomer)
    return this.coordinator !== this.name
  }

  /** Safety rule: a message from another view has no effect on rows, operations or votes. */
  isInSameView({ viewId }: Message): boolean {
    return viewId === (this.view?.id ?? '')
  }

  private handle(from: string, body: Body): Body | undefined {
    switch (body.type) {
      case 'batch':
        return this.view && this.follower.receive(from, body, this.view)
      case 'confirm':
        if (this.primary.confirm(from, body)) this.report()
        return undefined
      case 'report':
        this.noteReport(from, body)
        return undefined
      case 'outdated':
      case 'view':
        return undefined
      default: {
        if (body.type === 'accept' && this.view === undefined && !this.consentsTo(body.view)) {
          return { type: 'rejected', ballot: { round: body.ballot.round + 1, proposer: this.name } }
        }
        const response = this.agreement.receive(from, body)
        this.advance(false)
        return response
      }
    }
  }

  /** A member that the founder has not asked may know an existing history. */
  private consentsTo({ voters }: View): boolean {
    const { hosts, strangers } = this.membership
    const asked = [...voters.map(({ name }) => name), this.name, ...this.reports.viewless]
    return strangers.length === 0 && hosts.every((host) => asked.includes(host))
  }

  private report(candidates: readonly string[] = this.membership.live): void {
    const { view, coordinator, name } = this
    const body = {
      ...this.reportOf(view ? this.primary.copiedSlots(view) : []),
      ...this.roomReport(),
    }
    // Without a view, this replica does not know which of the others might have one.
    const receivers = view ? [coordinator] : candidates
    this.send(receivers.filter((to) => to !== name).map((to) => ({ to, body })))
    if (coordinator === name) this.noteReport(name, body)
  }

  private reportOf(copied: readonly number[]): Report {
    const { stalled } = this.membership
    const dropped = [...this.dropped]
    return {
      type: 'report',
      copied,
      ...(stalled.length > 0 && { stalled }),
      ...(dropped.length > 0 && { dropped }),
    }
  }

  private roomReport(): Pick<Report, 'blocked' | 'sizes'> {
    if (this.space === undefined) return {}
    const blocked = this.primary.blockedSlots()
    const sizes = this.rows.filter((_, slot) => this.primary.leads(slot)).map(({ bytes }) => bytes)
    return { ...(blocked.length > 0 && { blocked }), ...(sizes.some(Boolean) && { sizes }) }
  }

  private noteReport(from: string, report: Report): void {
    const hasShrunk = this.noteSizes(from, report.sizes)
    if (this.reports.note(from, report, this.view) || hasShrunk) this.propose()
  }

  /** Returns whether a slot has shrunk, so that it may now fit where it did not. */
  private noteSizes(from: string, reported: readonly number[] | undefined): boolean {
    if (reported === undefined) return false
    const { sizes } = this
    let [at, hasShrunk] = [0, false]
    this.view?.slots.forEach(({ holders }, slot) => {
      if (holders[0] !== from) return
      const bytes = reported[at++] ?? 0
      hasShrunk ||= bytes < (sizes.get(slot) ?? 0)
      if (bytes > 0) sizes.set(slot, bytes)
      else sizes.delete(slot)
    })
    return hasShrunk
  }

  private sizeOf(slot: number): number {
    const isHeld = (this.view as View).slots[slot].holders.includes(this.name)
    return isHeld ? this.rows[slot].bytes : (this.sizes.get(slot) ?? 0)
  }

  /** Starts an attempt if this replica is the coordinator and the view needs to change. */
  private propose(): void {
    const { live } = this.membership
    if (this.ballot !== undefined || this.coordinator !== this.name || this.awaitsJoins()) return
    if ((this.view !== undefined && !this.hasQuorum) || this.plan(live) === undefined) return
    this.send(this.agreement.start(live))
    this.advance(false)
  }

  /** Returns whether the next view can wait, because it would add hosts and nothing has failed. */
  private awaitsJoins(): boolean {
    const { view, membership, reports } = this
    const { live, hosts, strangers } = membership
    if (!this.isPaused || view === undefined || live.length <= MAX_SMALL_TABLE) return false
    const names = namesIn(view)
    const hasFailure =
      [...names].some((name) => !live.includes(name)) ||
      reports.droppedBy.size + reports.stalls(view, membership).length > 0
    return !hasFailure && (strangers.length > 0 || hosts.some((name) => !names.has(name)))
  }

  private plan(responders: readonly string[]): Plan | undefined {
    const { view, membership, reports, space } = this
    const { copied, blocked, droppedBy } = reports
    const copies = space && { space, copied, blocked, sizeOf: (slot: number) => this.sizeOf(slot) }
    const stalls = reports.stalls(view, membership)
    if (view)
      return this.planner.next(view, { membership, copied, droppedBy, responders, stalls, copies })
    const haveHostsResponded = membership.hosts.every((name) => responders.includes(name))
    return haveHostsResponded ? this.planner.first(this.name, membership) : undefined
  }

  private advance(isOverdue: boolean): void {
    const { view, membership } = this
    const plan = ({ round }: Ballot, responders: readonly string[]): View | undefined => {
      const next = this.plan(responders)
      return (
        next && { ...next, id: `${next.history.startedAt}/${next.number}/${round}/${this.name}` }
      )
    }
    const { requests, decided } = this.agreement.advance({ view, membership, isOverdue, plan })
    this.send(requests)
    if (decided === undefined) return
    if (decided.quorum === 'uncertain') {
      const names = (view as View).voters.map(({ name }) => name)
      const voters = names.filter((name) => !membership.live.includes(name))
      this.reportLoss({ reason: 'uncertain', slots: [...this.rows.keys()], voters })
    }
    this.adopt(decided.view, true)
  }

  private shouldAdopt(other: View): boolean {
    return this.view === undefined || LINEAGE.supersedes(other, this.view)
  }

  private adopt(view: View, shouldAnnounce: boolean = false): void {
    const hasChanged = this.updateRows(this.view, view)
    this.view = view
    this.isPaused = this.batchesJoins
    this.agreement = new ViewAgreement(this.name)
    this.forgetCopies()
    this.follower.reset()
    this.primary.adopt(view, hasChanged)
    const others = shouldAnnounce ? this.membership.live.filter((to) => to !== this.name) : []
    this.send(others.map((to) => ({ to, body: this.reportOf([]) })))
    if (this.primary.copiedSlots(view).length + this.dropped.size > 0) this.report()
    this.propose()
  }

  /** Safety rule: a report of a complete copy is valid only in the view in which it was made. */
  forgetCopies(): void {
    this.reports = new ViewReports(this.name)
  }

  /** Drops obsolete copies and reports losses. Returns a test of whether a slot has changed. */
  private updateRows(old: View | undefined, view: View): (slot: number) => boolean {
    if (old === undefined) return () => true
    const all = view.slots.map((_, slot) => slot)
    const isForeign = !isSameHistory(old, view)
    const hasDiverged = LINEAGE.haveDiverged(old, view)
    const emptied = new Set(
      all.filter((slot) => !isForeign && view.slots[slot].emptiedIn > old.number),
    )
    this.reportLoss({ reason: 'emptied', slots: [...emptied] })
    if (hasDiverged) {
      // The winning branch may rely on a copy that this replica has dropped on the losing branch.
      const isHeld = (slot: number): boolean => {
        return [old, view].some(({ slots }) => slots[slot].holders.includes(this.name))
      }
      const hasData = (slot: number): boolean => !isForeign || this.rows[slot].size > 0
      this.reportLoss({ reason: 'diverged', slots: all.filter(isHeld).filter(hasData) })
    }
    const hasChanged = (slot: number): boolean => {
      return hasDiverged || view.slots[slot].changedIn > old.number
    }
    for (let slot = 0; slot < all.length; slot++) {
      if (!hasChanged(slot)) continue
      const before = old.slots[slot]
      const after = view.slots[slot]
      if (isForeign || this.isObsolete(after, old)) this.table.clear(slot)
      const isIntact = before.holders.includes(this.name) && before.emptiedIn <= after.emptiedIn
      if (!after.holders.includes(this.name) || emptied.has(slot)) this.dropped.delete(slot)
      else if (hasDiverged && (isForeign || !isIntact)) this.dropped.add(slot)
    }
    return hasChanged
  }

  /** Safety rule: rows from before a slot restarted empty never reappear. */
  isObsolete(assignment: Assignment, old: View): boolean {
    return assignment.emptiedIn > old.number || !isAssigned(assignment, this.name)
  }

  /** Safety rule: every loss that this replica learns of is reported. */
  reportLoss(loss: Loss): void {
    if (loss.slots.length > 0) this.outbox.losses.push(loss)
  }

  private send(messages: readonly Addressed[]): void {
    for (const { to, body } of messages)
      this.outbox.messages.push({ to, message: this.stamp(body) })
  }

  private stamp(body: Body): Message {
    return { viewId: this.view?.id ?? '', viewNumber: this.view?.number ?? 0, body }
  }
}
