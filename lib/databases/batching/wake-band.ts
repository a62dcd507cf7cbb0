import { hashKey } from '../../rings/placement/index.js'
import type { DirectUse } from '../../entities/stores/built-in-store.js'
import type { EntityStoreContext, KeyPageRequest } from '../../entities/stores/entity-store.js'
import { decodeText } from './stored-text.js'

/** The first stored time of the band, which lies in March 1973, and the number of its times. */
const [FIRST, WIDTH] = [1e11, 2 ** 16]
/** The most ranges in a listing. Each range costs the server a search of its index. */
const MAX_RANGES = 1_024

/** Stored wake times, including both bounds. */
export type WakeRange = [from: number, until: number]

const isInBand = (time: number): boolean => time > FIRST - 1 && time < FIRST + WIDTH

/**
 * Stores the wake time 0 as a time in a reserved band, which contains the top bits of the key's hash. The
 * index of the wake times then sorts waiting rows by slot, so that a host can list only its own.
 * See docs/reference/storage-layout.md.
 *
 *     0 │ 1 … │ slot 0 │ slot 1 │ … │ … now
 *             └──────── band ───────┘
 *
 * Every table reads the band. Only a table that gyre uses directly writes it or lists by slot, because a
 * wrapper can change the keys.
 */
export class WakeBand {
  readonly listsBySlot: boolean
  private readonly ring: EntityStoreContext['ring'] | undefined

  constructor(ring?: EntityStoreContext['ring'], use?: DirectUse) {
    this.listsBySlot = use?.isPlacedByKey === true
    this.ring = this.listsBySlot ? ring : undefined
  }

  /** `key` is encoded with `encodeText`. A time within the band has long passed, and is treated as 0. */
  encode(key: string, wakeAt: number): number {
    if (wakeAt !== 0 && !isInBand(wakeAt)) return wakeAt
    return this.listsBySlot ? FIRST + (hashKey(decodeText(key)) >>> 16) : 0
  }

  decode(stored: number): number {
    return isInBand(stored) ? 0 : stored
  }

  /** Returns the ranges that contain the rows of a listing, in ascending order. */
  rangesOf(until: number, { from = -Infinity, slots }: KeyPageRequest): WakeRange[] {
    const all: WakeRange[] = [
      [from, Math.min(until, FIRST - 1)],
      ...(from <= 0 && until >= 0 ? this.bandOf(slots) : []),
      [Math.max(from, FIRST + WIDTH), until],
    ]
    let ranges = all.filter(([low, high]) => low <= high)
    let gap = 1
    // Adjacent ranges are always joined. A wider gap adds the rows of other slots, which is allowed.
    do ranges = joined(ranges, gap)
    while (ranges.length > MAX_RANGES && (gap *= 2))
    return ranges
  }

  private bandOf(slots: readonly number[] | undefined): WakeRange[] {
    if (slots === undefined || this.ring === undefined) return [[FIRST, FIRST + WIDTH - 1]]
    const count = this.ring.slots
    const startOf = (slot: number): number => FIRST + slot * (WIDTH / count)
    // The number of slots can change during a listing, which the host then repeats.
    return slots
      .filter((slot) => slot < count)
      .map((slot) => [startOf(slot), startOf(slot + 1) - 1])
  }
}

function joined(ranges: readonly WakeRange[], gap: number): WakeRange[] {
  const result: WakeRange[] = []
  for (const [from, until] of ranges) {
    const last = result.at(-1)
    if (last !== undefined && from - last[1] <= gap) last[1] = until
    else result.push([from, until])
  }
  return result
}
