import { hash32String } from '../../base/hash.js'
import { BUCKETS, type Pin, type PinPage } from './messages.js'

/** Limits the response to one poll, because a larger burst of datagrams would be dropped. */
const MAX_PAGES_PER_POLL = 64

/** The winning pin of a slot. */
interface Winner {
  readonly member: string
  readonly rank: number
  /** Whether another member that can own slots also has a pin of the slot. */
  isContested: boolean
}

interface StoredPage extends PinPage {
  readonly bucket: number
  readonly hash: number
}

/**
 * Holds the pins that the members of a ring have published, and determines the winner of each slot.
 * Only a member itself changes its pages, so a version number shows which of two copies is newer.
 */
export class PinTable {
  /** The member to which each pinned slot belongs. The map is replaced whenever it changes. */
  owners: ReadonlyMap<number, string> = new Map()
  private winners = new Map<number, Winner>()
  private readonly pages = new Map<string, StoredPage[]>()
  /** The `balanceId` of each known member that has one. */
  private balanceIds: ReadonlyMap<string, number> = new Map()
  /** The members whose pins apply. */
  private eligible: readonly string[] = []

  /**
   * Discards the pins of the processes that have ended. The pins of a faulty member are retained but
   * do not apply, so that they return together with the member when a partition heals.
   */
  follow(balanceIds: ReadonlyMap<string, number>, eligible: readonly string[]): void {
    for (const member of this.pages.keys()) {
      if (balanceIds.get(member) !== this.balanceIds.get(member)) this.pages.delete(member)
    }
    this.balanceIds = balanceIds
    this.eligible = eligible
    this.resolve()
  }

  winnerOf(slot: number): Readonly<Winner> | undefined {
    return this.winners.get(slot)
  }

  pagesOf(member: string): StoredPage[] {
    return Object.values(this.pages.get(member) ?? [])
  }

  pinsOf(member: string, index: number): readonly Pin[] {
    return this.pages.get(member)?.[index]?.pins ?? []
  }

  /** Returns a number that increases whenever any page of a member changes. */
  versionOf(member: string): number {
    return this.pagesOf(member).reduce((sum, { version }) => sum + version, 0) >>> 0
  }

  /** Returns whether a page comes from its member's current process, and differs from the stored copy. */
  isNew(page: PinPage): boolean {
    if (this.balanceIds.get(page.member) !== page.balanceId) return false
    const known = this.pages.get(page.member)?.[page.index]
    if (known === undefined) return true
    return page.version === known.version ? hashOf(page) > known.hash : page.version > known.version
  }

  store(page: PinPage): void {
    const { member, balanceId, index, version, pins } = page
    const pages = this.pages.getOrInsert(member, [])
    const bucket = ((hash32String(member, 0) >>> 0) + index) % BUCKETS
    pages[index] = { member, balanceId, index, version, pins, bucket, hash: hashOf(page) }
    this.resolve()
  }

  /** Replaces a page of the local member, under a version that is also higher than `above`. */
  write(member: string, index: number, pins: readonly Pin[], above: number = 0): PinPage {
    const version = Math.max(above, this.pages.get(member)?.[index]?.version ?? 0) + 1
    const page = { member, balanceId: this.balanceIds.get(member) as number, index, version, pins }
    this.store(page)
    return page
  }

  hashes(): number[] {
    const hashes: number[] = Array(BUCKETS).fill(0)
    for (const { bucket, hash } of this.applying()) hashes[bucket] = (hashes[bucket] + hash) >>> 0
    return hashes
  }

  /** Returns the pages of the buckets that differ. `start` selects those that go first if there are many. */
  differing(theirs: readonly number[], start: number): PinPage[] {
    const ours = this.hashes()
    const order = ({ bucket }: StoredPage): number => (bucket + start) % BUCKETS
    return this.applying()
      .filter(({ bucket }) => ours[bucket] !== theirs[bucket])
      .sort((one, other) => order(one) - order(other))
      .slice(0, MAX_PAGES_PER_POLL)
  }

  private applying(): StoredPage[] {
    return this.eligible.flatMap((member) => this.pagesOf(member))
  }

  private resolve(): void {
    const winners = new Map<number, Winner>()
    for (const { member, pins } of this.applying()) {
      for (const { slot, rank } of pins) {
        const best = winners.get(slot)
        const wins = !best || rank > best.rank || (rank === best.rank && member > best.member)
        if (wins) winners.set(slot, { member, rank, isContested: best !== undefined })
        else best.isContested = true
      }
    }
    this.winners = winners
    const owners = [...winners].map(([slot, { member }]) => [slot, member] as const)
    const isSame = owners.every(([slot, member]) => this.owners.get(slot) === member)
    if (!isSame || owners.length !== this.owners.size) this.owners = new Map(owners)
  }
}

function hashOf({ member, index, version, pins }: PinPage): number {
  const listed = pins.map(({ slot, rank }) => `${slot}:${rank}`)
  return hash32String(`${member} ${index} ${version} ${listed.join()}`, 0) >>> 0
}
