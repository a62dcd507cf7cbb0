import type { ProtocolOptions } from '../options/protocol-options.js'
import { TIMER, type Timers } from '../time/timers.js'
import { NO_MEMBER, type MemberIndex } from '../view/directory.js'
import type { MemberTable } from '../view/member-table.js'
import { FAULTY, outranks, stateOf, type Word } from '../view/status-word.js'

/** Number of left members, and minimum number of faulty members, that keep their full records. */
const MAX_RECENT = 256

/**
 * Tracks departed members. Recent ones stay in the member table, where healing and rings need them. Older
 * ones move to an archive of ids and words, which rejects replayed records until `tombstoneMs` has passed.
 * Both together hold at most `tombstonesMax` entries.
 */
export class Tombstones {
  /** Faulty members in the table, oldest first. */
  readonly faulty: MemberIndex[] = []
  /** Number of faulty members that no new member has replaced. These may be behind a partition. */
  missing = 0
  /** Departure times of the members in the table, oldest first. */
  private readonly since = new Map<MemberIndex, number>()
  private readonly archive = new Map<string, { readonly word: Word; readonly since: number }>()
  /** Rises to the largest cluster size, so that a partition never archives the other side. */
  private maxFaulty = MAX_RECENT
  private readonly options: ProtocolOptions
  private readonly table: MemberTable
  private readonly timers: Timers

  constructor(options: ProtocolOptions, table: MemberTable, timers: Timers) {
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

  /** `clusterSize` is the number of live members before this departure. */
  add(member: MemberIndex, now: number, clusterSize: number): void {
    const { timers, options } = this
    this.maxFaulty = Math.max(this.maxFaulty, clusterSize)
    this.since.set(member, now)
    this.reclassify(member)
    if (timers[TIMER.reconnect] === Infinity) timers[TIMER.reconnect] = now + options.reconnectMs
  }

  /** Updates `faulty` after the word of a departed member has changed. */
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

  /** A new member is assumed to replace the oldest missing member. */
  noteArrival(): void {
    this.missing = Math.max(0, this.missing - 1)
  }

  /** Applies the limits. Returns the member that must be removed from the table, or `NO_MEMBER`. */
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

  /** Returns the archived word that outranks a claim, or undefined if there is none. */
  findOutranking(id: string, claim: Word): Word | undefined {
    const word = this.archive.get(id)?.word
    return word !== undefined && outranks(word, claim) ? word : undefined
  }

  /** Returns false for a stale claim about an archived member. A newer claim removes the archive entry. */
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
