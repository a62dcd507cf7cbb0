import { type MemoryAccount, SHORT_SHARE } from '../../../base/load/memory-account.js'
import type { Cluster } from '../../../index.js'
import { parseName } from './replica-name.js'

/** The shares of its limit and of its room by which a member changes before it publishes a new note. */
const [LIMIT_STEP, ROOM_STEP] = [0.01, 0.08]

/** What a member tells the other hosts about its memory. */
export interface MemoryNote {
  /** Orders the notes of one process. */
  readonly number: number
  readonly storedBytes: number
  readonly limitBytes: number
  readonly reserveBytes: number
  /** The data that this leaving member must still hand over, because no staying member has it. */
  readonly lastCopyBytes: number
}

/** One other process that hosts a table. */
export interface BoardEntry {
  readonly instance: string
  /** Until its first note arrives, a member is assumed to have room. */
  note: MemoryNote | undefined
  /** The number of this member's latest note that the process has received. */
  told: number
  isBeingTold: boolean
}

/** A table of the memory store, as the board sees it. */
export interface BoardReader {
  readonly lastCopyBytes: number
  /** Called after any member's note has changed. */
  notesChanged(): void
}

const boards = new WeakMap<Cluster, MemoryBoard>()

/**
 * Keeps the latest note of each host, for all tables of one member. The notes travel with the messages
 * of the tables. A member publishes a note after each step of growth, and immediately when it crosses
 * its limit, so writes exceed the limit of a backup only by what is in flight.
 */
export class MemoryBoard {
  readonly account: MemoryAccount
  own: MemoryNote
  /** The growth that this member's turns have been granted, and whose commits have not finished. */
  grantedBytes = 0
  /** Whether any member is short of memory. */
  isTight = false
  /** The least room that another member has below its limit. */
  leastRoom: number = Infinity
  private readonly cluster: Cluster
  private readonly entries = new Map<string, BoardEntry>()
  private readonly readers = new Set<BoardReader>()
  /** The range of stored bytes within which the own note stays valid. */
  private low = 0
  private high = 0

  private constructor(cluster: Cluster) {
    this.cluster = cluster
    this.account = cluster.memory
    this.own = this.measure(0)
    this.summarise()
  }

  static of(cluster: Cluster): MemoryBoard {
    return boards.getOrInsertComputed(cluster, () => new MemoryBoard(cluster))
  }

  /** Returns a function that removes the reader. */
  add(reader: BoardReader): () => void {
    this.review()
    this.readers.add(reader)
    this.account.listeners.add(this.review)
    return () => {
      this.readers.delete(reader)
      if (this.readers.size === 0) this.account.listeners.delete(this.review)
      this.review()
    }
  }

  /** Call this method after the local rows may have changed. */
  check(): void {
    const { storedBytes } = this.account
    if (storedBytes >= this.high || storedBytes < this.low) this.review()
  }

  /** Publishes a new note if the current one is misleading. */
  readonly review = (): void => {
    const { own } = this
    const next = this.measure(own.number + 1)
    const differs = (name: keyof MemoryNote): boolean => {
      return next[name] !== own[name] && Math.abs(next[name] - own[name]) >= stepOf(own)
    }
    const isNews = differs('storedBytes') || differs('limitBytes') || levelOf(next) !== levelOf(own)
    if (isNews || next.lastCopyBytes !== own.lastCopyBytes) this.own = next
    this.summarise()
    if (this.own === own) return
    this.account.reclaim()
    for (const reader of this.readers) reader.notesChanged()
  }

  /** Records the note that a message of a replica has carried. */
  receive(name: string, note: MemoryNote): void {
    const entry = this.entryOf(name)
    if (entry === undefined || note.number <= (entry.note?.number ?? -1)) return
    entry.note = note
    this.summarise()
    // A first note precedes every decision that depends on it.
    if (note.number > 0) for (const reader of this.readers) reader.notesChanged()
  }

  /** Returns the published note of a replica's process. All members plan with the same numbers. */
  noteOf(name: string): MemoryNote | undefined {
    const { id, instance } = parseName(name)
    if (instance === this.cluster.instance) return this.own
    const entry = this.entries.get(id)
    return entry?.instance === instance ? entry.note : undefined
  }

  /** Returns undefined if the replica belongs to this process, or to one that has been replaced. */
  entryOf(name: string): BoardEntry | undefined {
    const { cluster, entries } = this
    const { id, instance } = parseName(name)
    const known = entries.get(id)
    if (known?.instance === instance) return known
    if (id === cluster.id || cluster.member(id)?.instance !== instance) return undefined
    for (const [other, entry] of entries) {
      const member = cluster.member(other)
      if (member?.instance !== entry.instance || member.state === 'left') entries.delete(other)
    }
    // The introductions carry the first note.
    return entries.set(id, { instance, note: undefined, told: 0, isBeingTold: false }).get(id)
  }

  private measure(number: number): MemoryNote {
    const { storedBytes, limitBytes, reserveBytes } = this.account
    const lastCopyBytes = [...this.readers].reduce((sum, one) => sum + one.lastCopyBytes, 0)
    return { number, storedBytes, limitBytes, reserveBytes, lastCopyBytes }
  }

  private summarise(): void {
    const { own } = this
    const { limitBytes, reserveBytes } = this.account
    const bounds = [-Infinity, limitBytes, limitBytes + reserveBytes, Infinity]
    const others = [...this.entries.values()].flatMap(({ note }) => note ?? [])
    this.low = Math.max(own.storedBytes - stepOf(own), bounds[levelOf(own)])
    this.high = Math.min(own.storedBytes + stepOf(own), bounds[levelOf(own) + 1])
    this.isTight = [own, ...others].some((one) => one.storedBytes >= SHORT_SHARE * one.limitBytes)
    this.leastRoom = Math.min(...others.map((one) => one.limitBytes - one.storedBytes))
  }
}

/** Without a limit, the steps still make the caches shrink as the rows grow. */
function stepOf({ storedBytes, limitBytes, reserveBytes }: MemoryNote): number {
  if (limitBytes === Infinity) return reserveBytes
  const leastBytes = LIMIT_STEP * (limitBytes + reserveBytes)
  return Math.max(1, leastBytes, ROOM_STEP * (limitBytes - storedBytes))
}

/** Returns 0 below the limit, 1 within the reserve, and 2 beyond the reserve. */
function levelOf({ storedBytes, limitBytes, reserveBytes }: MemoryNote): number {
  return Number(storedBytes >= limitBytes) + Number(storedBytes >= limitBytes + reserveBytes)
}
