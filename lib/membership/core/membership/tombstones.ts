import type { EngineOptions } from '../options/protocol-options.js'
import { TIMER, type Timers } from '../time/timers.js'
import { NO_MEMBER, type MemberIndex } from '../view/member-directory.js'
import type { MemberTable } from '../view/member-table.js'
import { FAULTY, outranks, stateOf, type Word } from '../view/status-word.js'

/**
 * Maximum number of members in the `left` state whose full records are kept in the member table.
 * The corresponding limit for faulty members is never lower than this.
 */
const MAX_RECENT = 256

/**
 * Tracks members that have failed or left. Recently departed members stay in the member table,
 * because rings and reconnection attempts need their records. Older tombstones move to a compact
 * archive, which is used to reject replayed records until `tombstoneMs` has passed. The table and
 * the archive together hold at most `tombstonesMax` tombstones.
 */
export class Tombstones {
  /** Faulty members in the table, oldest first. */
  readonly faulty: MemberIndex[] = []
  /**
   * Number of faulty members that have not been replaced by a new member. These members may still
   * be running on the other side of a partition.
   */
  missing = 0
  /** Departure times of the members in the table, oldest first. */
  private readonly since = new Map<MemberIndex, number>()
  private readonly archive = new Map<string, { readonly word: Word; readonly since: number }>()
  /**
   * Maximum number of faulty members in the table. This limit grows to the largest cluster size
   * seen so far, so that members on the other side of a partition are never archived.
   */
  private maxFaulty = MAX_RECENT
  private readonly options: EngineOptions
  private readonly table: MemberTable
  private readonly timers: Timers

  constructor(options: EngineOptions, table: MemberTable, timers: Timers) {
    this.options = options
    this.table = table
    this.timers = timers
  }

  /** Number of tombstones in the member table. */
  get size(): number {
    return this.since.size
  }

  get archived(): number {
    return this.archive.size
  }

  get oldest(): MemberIndex {
    return this.since.keys().next().value as MemberIndex
  }

  timeOf(member: MemberIndex): number {
    return this.since.get(member) as number
  }

  /**
   * Records that a member has failed or left. `clusterSize` is the number of live members before
   * this departure.
   */
  add(member: MemberIndex, now: number, clusterSize: number): void {
    const { timers, options } = this
    this.maxFaulty = Math.max(this.maxFaulty, clusterSize)
    this.since.set(member, now)
    this.reclassify(member)
    if (timers[TIMER.reconnect] === Infinity) timers[TIMER.reconnect] = now + options.reconnectMs
  }

  /** Updates the `faulty` list after the state of a departed member has changed. */
  reclassify(member: MemberIndex): void {
    this.unlist(member)
    if (stateOf(this.table.word(member)) !== FAULTY) return
    this.faulty.push(member)
    this.missing++
  }

  delete(member: MemberIndex): void {
    this.unlist(member)
    this.since.delete(member)
    if (this.size === 0) this.timers[TIMER.reconnect] = Infinity
  }

  /**
   * Records that a new member has joined. The new member is assumed to replace the faulty member
   * that has been missing for the longest time.
   */
  noteArrival(): void {
    this.missing = Math.max(0, this.missing - 1)
  }

  /**
   * Enforces the size limits. Returns a member that the caller must remove from the table, or
   * `NO_MEMBER` if there is none.
   */
  evict(): MemberIndex {
    const { archive, faulty, since } = this
    const { table, options } = this
    if (since.size > options.tombstonesMax) return this.oldest
    if (since.size + archive.size > options.tombstonesMax) {
      archive.delete(archive.keys().next().value as string)
    }
    let member = faulty.length > this.maxFaulty ? faulty[0] : NO_MEMBER
    if (since.size - faulty.length > MAX_RECENT) {
      member = [...since.keys()].find((one) => stateOf(table.word(one)) !== FAULTY) as MemberIndex
    }
    if (member !== NO_MEMBER) {
      archive.set(table.id(member), { word: table.word(member), since: this.timeOf(member) })
    }
    return member
  }

  /**
   * Returns the member's archived state and incarnation if they are newer than `claim`, and
   * undefined otherwise.
   */
  findOutranking(id: string, claim: Word): Word | undefined {
    const word = this.archive.get(id)?.word
    return word !== undefined && outranks(word, claim) ? word : undefined
  }

  /**
   * Checks an update against the archive. Returns false if the archive has a newer state for the
   * member. Otherwise, removes the member from the archive and returns true.
   */
  admit(id: string, claim: Word): boolean {
    if (this.findOutranking(id, claim) !== undefined) return false
    this.archive.delete(id)
    return true
  }

  /** Returns the members in the table that departed at or before `time`. */
  departedBy(time: number): MemberIndex[] {
    return [...this.since].filter(([, since]) => since <= time).map(([member]) => member)
  }

  expireArchive(time: number): void {
    for (const [id, { since }] of this.archive) if (since <= time) this.archive.delete(id)
  }

  private unlist(member: MemberIndex): void {
    const place = this.faulty.indexOf(member)
    if (place < 0) return
    if (place >= this.faulty.length - this.missing) this.missing--
    this.faulty.splice(place, 1)
  }
}
