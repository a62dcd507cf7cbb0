import { appended } from '../../../base/appended.js'
import { FollowerLink, type PendingEntry, type RoomFor } from './follower-link.js'
import { memoize } from './memoize.js'
import type { Addressed, Confirmation, Entry, Row } from './messages.js'
import type { Operation, Outcome } from './operation.js'
import type { TableRows } from './table-rows.js'
import type { Assignment, View } from './view.js'

/**
 * Executes operations on the slots that the local replica leads. An operation is applied locally,
 * and finishes when every follower of its slot has confirmed it. The followers are the backups, and
 * the learners whose copy has started.
 */
export class Primary {
  private readonly name: string
  private readonly rows: TableRows
  private readonly finished: Operation[]
  private readonly links = new Map<string, FollowerLink>()
  /** The same links, in the form that is fastest to scan after each operation. */
  private linkList: readonly FollowerLink[] = []
  /** The links to the followers of each slot that this replica leads. Slots share equal lists. */
  private readonly followers: (readonly FollowerLink[] | undefined)[]

  constructor(name: string, rows: TableRows, finished: Operation[]) {
    this.name = name
    this.rows = rows
    this.finished = finished
    this.followers = rows.slots.map(() => undefined)
  }

  /** Whether `takeBatches` would return a batch. */
  get hasBatches(): boolean {
    return this.linkList.some((link) => link.hasBatch)
  }

  /** The sequence number of the batch that each follower has yet to confirm. */
  get unconfirmed(): Map<string, number> {
    const waiting = [...this.links].filter(([, link]) => link.isWaiting)
    return new Map(waiting.map(([name, link]) => [name, link.sequence]))
  }

  leads(slot: number): boolean {
    return this.followers[slot] !== undefined
  }

  execute(operation: Operation): void {
    const { slot, key } = operation
    const followers = this.followers[slot]
    if (followers === undefined || followers.some(({ isFull }) => isFull)) {
      return this.interrupt(operation)
    }
    const pending = { entry: this.apply(operation, this.rows.slots[slot].get(key)), operation }
    const confirmers = this.confirmersOf(pending.entry, followers)
    operation.unconfirmed = confirmers.length
    for (const link of confirmers) link.push(pending)
    if (confirmers.length === 0) this.finished.push(operation)
  }

  /**
   * Safety rule: every follower confirms every operation. Writes thereby reach all holders. Reads
   * need the confirmation too, because this replica may have been replaced without knowing it.
   */
  confirmersOf(_entry: Entry, followers: readonly FollowerLink[]): readonly FollowerLink[] {
    return followers
  }

  /** Decides the outcome of an operation, and returns the entry that the followers must confirm. */
  private apply(operation: Operation, stored: Row | undefined): Entry {
    const { kind, slot, key, etag, row } = operation
    const check: Entry = { kind: 'check', slot, key, etag: stored?.etag }
    if (kind === 'load') {
      operation.outcome = 'done'
      operation.found = stored
      return check
    }
    const earlier = operation.mayHaveWritten ? this.earlierOutcome(operation, stored) : undefined
    operation.outcome = earlier ?? (stored?.etag === etag ? 'done' : 'conflict')
    if (earlier !== undefined || operation.outcome === 'conflict' || row === undefined) return check
    operation.mayHaveWritten = true
    this.rows.put(slot, key, row ?? undefined)
    return { kind: 'put', slot, key, row: row ?? undefined }
  }

  /**
   * Safety rule: a repeated write is never applied twice or reported as a conflict. Returns
   * undefined if the earlier attempt certainly had no effect. A missing row does not prove that,
   * because the row may have been created and deleted again.
   */
  earlierOutcome({ etag, row }: Operation, stored: Row | undefined): Outcome | undefined {
    if (stored === undefined) return 'unknown'
    if (stored.etag === etag) return undefined
    return stored.etag === row?.etag ? 'done' : 'unknown'
  }

  /** Returns the batches that are ready to be sent. */
  takeBatches(copier: { roomOn(follower: string): RoomFor }): Addressed[] {
    let batches: Addressed[] | undefined
    for (const link of this.linkList) {
      if (link.isCopying)
        for (const slot of link.queueChunk(this.rows.slots, copier.roomOn(link.follower)))
          this.follow(slot, link)
      if (link.hasBatch) batches = appended(batches, { to: link.follower, body: link.nextBatch() })
    }
    return batches ?? []
  }

  /** Safety rule: a learner confirms every operation from the moment that its copy starts. */
  follow(slot: number, link: FollowerLink): void {
    const followers = this.followers[slot] as FollowerLink[]
    if (!followers.includes(link)) this.followers[slot] = followers.concat(link)
  }

  /** Gives each copy that waits for room another attempt. */
  retryBlocked(): void {
    for (const link of this.linkList) link.unblock()
  }

  /** Returns the slots whose copy waits for room on a learner. */
  blockedSlots(): number[] {
    const slots = new Set<number>()
    for (const link of this.linkList) link.blockedSlots.forEach((slot) => slots.add(slot))
    return [...slots]
  }

  /** Handles a confirmation. Returns whether it completed the last copy to that follower. */
  confirm(from: string, { sequence, mismatches }: Confirmation): boolean {
    const link = this.links.get(from)
    if (link === undefined) return false
    const mismatched = mismatches.length > 0 ? new Set(mismatches) : undefined
    let hasCopied = false
    link.confirm(sequence).forEach(({ entry, operation, isEndOfCopy }, index) => {
      if (isEndOfCopy) link.copiedSlots.add(entry.slot)
      if (operation === undefined) hasCopied = true
      else if (mismatched?.has(index)) this.repair(link, operation)
      else if (--operation.unconfirmed === 0) this.finished.push(operation)
    })
    return hasCopied && !link.isCopying
  }

  /**
   * Safety rule: a row is not returned until all followers have it. A follower's row differs if an
   * earlier write reached only some of the holders.
   */
  repair(link: FollowerLink, operation: Operation): void {
    const { slot, key } = operation
    link.push({ entry: { kind: 'put', slot, key, row: this.rows.slots[slot].get(key) }, operation })
  }

  /** Sends the batch in flight to a follower again. */
  resend(follower: string): void {
    this.links.get(follower)?.resend()
  }

  /** Returns the slots whose learners have all received a complete copy. */
  copiedSlots(view: View): number[] {
    const slots: number[] = []
    view.slots.forEach(({ learners }, slot) => {
      if (learners.length === 0 || this.followers[slot] === undefined) return
      let copies = 0
      while (copies < learners.length && this.hasCopied(learners[copies], slot)) copies++
      if (copies === learners.length) slots.push(slot)
    })
    return slots
  }

  /** Safety rule: a copy is complete only when the learner has confirmed its last entry. */
  hasCopied(learner: string, slot: number): boolean {
    return (this.links.get(learner) as FollowerLink).copiedSlots.has(slot)
  }

  /** Switches to a new view, in which the assignments of some slots have changed. */
  adopt(view: View, hasChanged: (slot: number) => boolean): void {
    const discarded = [...this.links.values()].flatMap((link) => link.discard(hasChanged))
    this.interruptAll(discarded)
    const backupsOf = memoize(({ holders }: Assignment) => {
      return holders.slice(1).map((name) => this.linkTo(name))
    })
    const used = new Set<FollowerLink>()
    const use = (link: FollowerLink): unknown => used.add(link)
    for (let slot = 0; slot < view.slots.length; slot++) {
      if (hasChanged(slot)) this.assign(slot, view.slots[slot], backupsOf)
      this.followers[slot]?.forEach(use)
    }
    for (const [name, link] of this.links) {
      if (used.has(link) || link.isCopying || link.blockedSlots.size > 0) link.resend()
      else this.links.delete(name)
    }
    this.linkList = [...this.links.values()]
  }

  /** Safety rule: an operation that was not confirmed before its slot changed starts again. */
  interruptAll(discarded: readonly PendingEntry[]): void {
    for (const operation of new Set(discarded.map((pending) => pending.operation))) {
      if (operation !== undefined) this.interrupt(operation)
    }
  }

  /** Finishes an operation without a result, so that it is executed again. */
  interrupt(operation: Operation): void {
    operation.outcome = 'retry'
    this.finished.push(operation)
  }

  private assign(
    slot: number,
    assignment: Assignment,
    backupsOf: (assignment: Assignment) => readonly FollowerLink[],
  ): void {
    const isLed = assignment.holders[0] === this.name
    this.followers[slot] = isLed ? backupsOf(assignment) : undefined
    if (isLed) for (const name of assignment.learners) this.linkTo(name).slotsToCopy.add(slot)
  }

  private linkTo(name: string): FollowerLink {
    return this.links.getOrInsertComputed(name, () => new FollowerLink(name))
  }
}
