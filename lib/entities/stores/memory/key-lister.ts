import { GyreError, badOption } from '../../../base/error.js'
import type { KeyPage, KeyPageRequest } from '../entity-store.js'
import type { View } from '../replication/index.js'
import { finite, type FrameReader, FrameWriter, integer, list, optional, text } from './frame.js'
import type { ReplicaDriver } from './replica-driver.js'
import { parseName } from './replica-name.js'
import type { TablePeers } from './table-peers.js'

/** Starts the key of every row that holds a page of a log. No entity key contains this character. */
export const PAGE_MARK = '\0'
const TOPIC = 'memory.list'
const MAX_PAGE_KEYS = 1_000

/** A key with its slot. Listings are ordered by slot, and then by key. */
type Position = readonly [slot: number, key: string]

interface Query {
  /** The slots to list, in ascending order. */
  readonly slots: readonly number[]
  /** If set, only the keys whose `wakeAt` is at most this time are listed. */
  readonly dueAt: number | undefined
  /** See `KeyPageRequest.from`. */
  readonly from: number | undefined
  readonly after: Position | undefined
  readonly limit: number
}

/** The response to a query has no keys if the member lacks a copy of one of the slots. */
interface Listing {
  readonly keys: readonly Position[] | undefined
}

/** Lists the keys of slots in pages. The keys of each slot come from the slot's primary. */
export class KeyLister {
  private readonly peers: TablePeers
  private readonly driver: ReplicaDriver
  /** The view of the latest finished listing of all due keys. A skipped slot clears it. */
  private listedView: View | undefined
  /** The view in which the current listing of all due keys has started. A skipped slot clears it. */
  private listingView: View | undefined

  constructor(peers: TablePeers, driver: ReplicaDriver) {
    this.peers = peers
    this.driver = driver
    peers.handle(TOPIC, decodeQuery, (query) => new FrameWriter().finish(this.listLocally(query)))
  }

  /**
   * Whether the due keys must be listed without `from`. After a skipped slot or a change of the view, the
   * caller can lack keys that it would not request again soon.
   */
  get needsSweep(): boolean {
    return this.listedView === undefined || this.listedView !== this.driver.replica.view
  }

  /** Returns whether `page` would request the keys of all these slots. */
  canList(slots: readonly number[]): boolean {
    const { replica, membership } = this.driver
    return slots.every((slot) =>
      membership.live.includes(replica.view?.slots[slot]?.holders[0] ?? ''),
    )
  }

  /**
   * Returns one page of the keys in `slots`. With `dueAt`, the slots that cannot be listed are
   * skipped, so that they do not delay the alarms of other slots.
   * @throws GyreError `BAD_OPTION`, or `UNOWNED` if a slot cannot be listed
   */
  async page(slots: readonly number[], request: KeyPageRequest, dueAt?: number): Promise<KeyPage> {
    const after = request.cursor === undefined ? undefined : parseCursor(request.cursor)
    const limit = Math.min(MAX_PAGE_KEYS, Math.max(1, Math.floor(request.limit) || 1))
    const slotsByPrimary = new Map<string | undefined, number[]>()
    const { view, name, rows } = this.driver.replica
    const { from } = request
    const isSweep = dueAt !== undefined && from === undefined
    if (isSweep && after === undefined) this.listingView = view
    const firstSlot = after?.[0] ?? 0
    // Every type is polled once per second, so an idle slot must cost next to nothing.
    const isWanted = (slot: number): boolean => {
      if (slot < firstSlot) return false
      return (
        dueAt === undefined ||
        view?.slots[slot].holders[0] !== name ||
        rows[slot].mayBeDue(dueAt, from)
      )
    }
    for (const slot of slots.filter(isWanted)) {
      const primary = view?.slots[slot].holders[0]
      const group = slotsByPrimary.getOrInsert(primary, [])
      group.push(slot)
    }
    const listings = await Promise.all(
      [...slotsByPrimary].map(([primary, group]) => {
        return this.listAt(primary, { slots: group, dueAt, from, after, limit })
      }),
    )
    const hasSkipped = listings.some(({ keys }) => keys === undefined)
    if (hasSkipped) this.listedView = this.listingView = undefined
    if (hasSkipped && dueAt === undefined) {
      throw new GyreError(
        'UNOWNED',
        'a slot moved while its keys were listed; request the page again',
      )
    }
    // The sort is stable, so the keys of each slot stay in order.
    const merged = listings.flatMap(({ keys }) => keys ?? []).sort(([one], [other]) => one - other)
    const keys = merged.slice(0, limit).map(([, key]) => key)
    if (merged.length >= limit) return { keys, cursor: merged[limit - 1].join(':') }
    if (isSweep) this.listedView = this.listingView
    return { keys }
  }

  private async listAt(primary: string | undefined, query: Query): Promise<Listing> {
    const { replica, membership } = this.driver
    if (primary === undefined || !membership.live.includes(primary)) return { keys: undefined }
    if (primary === replica.name) return this.listLocally(query)
    const frame = new FrameWriter().finish(query)
    const response = this.peers.request(parseName(primary).id, TOPIC, frame, decodeListing)
    return response.catch(() => ({ keys: undefined }))
  }

  private listLocally({ slots, dueAt, from, after, limit }: Query): Listing {
    const { view, name, rows } = this.driver.replica
    const keys: Position[] = []
    for (const slot of slots) {
      if (!view?.slots[slot].holders.includes(name)) return { keys: undefined }
      if (rows[slot].size === 0) continue
      const all =
        dueAt === undefined ? rows[slot].keys().filter(isEntityKey) : rows[slot].due(dueAt, from)
      const start = after?.[0] === slot ? after[1] : undefined
      for (const key of firstKeys(all, start, limit - keys.length)) keys.push([slot, key])
      if (keys.length === limit) break
    }
    return { keys }
  }
}

function isEntityKey(key: string): boolean {
  return !key.startsWith(PAGE_MARK)
}

/**
 * Returns the first `count` keys that follow `start`, in order. Sorting all keys of a large slot for
 * every page would block the event loop.
 */
export function firstKeys(
  all: readonly string[],
  start: string | undefined,
  count: number,
): string[] {
  const candidates: string[] = []
  let last: string | undefined
  for (const key of all) {
    if ((start !== undefined && key <= start) || (last !== undefined && key > last)) continue
    if (candidates.push(key) < 2 * count) continue
    candidates.sort().length = count
    last = candidates[count - 1]
  }
  return candidates.sort().slice(0, count)
}

function parseCursor(cursor: string): Position {
  const match = /^([0-9]{1,5}):(.*)$/s.exec(cursor)
  if (match !== null) return [Number(match[1]), match[2]]
  throw badOption(`cursor: expected the cursor of the previous page, got ${JSON.stringify(cursor)}`)
}

function decodePosition(value: unknown, reader: FrameReader): Position {
  const [slot, key] = list(value)
  return [reader.slot(slot), text(key)]
}

function decodeQuery(reader: FrameReader): Query {
  const { slots, dueAt, from, after, limit } = reader.header
  return {
    slots: list(slots).map((slot) => reader.slot(slot)),
    dueAt: optional(dueAt, finite),
    from: optional(from, finite),
    after: optional(after, (value) => decodePosition(value, reader)),
    limit: integer(limit, MAX_PAGE_KEYS),
  }
}

function decodeListing(reader: FrameReader): Listing {
  const keys = optional(reader.header.keys, (value) => list(value, MAX_PAGE_KEYS))
  return { keys: keys?.map((value) => decodePosition(value, reader)) }
}
