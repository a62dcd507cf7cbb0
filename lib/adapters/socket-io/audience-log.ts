import { hash32String } from '../../base/hash.js'

/** Rooms that share a bucket cause a needless reconnection, but never a missed one. */
const BUCKETS = 16_384
/** The least distance between two positions, in milliseconds. */
const STEP_MS = 0.001

/** The clients for which an event is meant. An empty list of rooms selects the whole namespace. */
export interface Audience {
  readonly nsp: string
  readonly rooms: readonly unknown[]
}

/** Describes the events that a server has missed. Ages are in milliseconds. */
export interface Gap {
  /** The bucket of each audience, and the age of the latest event for that audience. */
  readonly ages: readonly (readonly [bucket: number, ageMs: number])[]
  /** The age of the latest event whose audience is unknown, if there may have been one. */
  readonly anyAgeMs?: number | undefined
}

/**
 * Remembers when this member last emitted to each room, so that it can tell a server which clients have
 * missed events. The memory is constant, however long the gap is. A position is a time that is unique
 * to one event.
 */
export class AudienceLog {
  /** The position of the latest event, or 0. */
  position = 0
  private readonly positions = new Float64Array(BUCKETS)

  /** Starts a new position, and returns it. */
  advance(): number {
    return (this.position = Math.max(performance.now(), this.position + STEP_MS))
  }

  record({ nsp, rooms }: Audience): void {
    const position = this.advance()
    if (rooms.length === 0) this.positions[bucketOf(nsp)] = position
    for (const room of rooms) this.positions[bucketOf(nsp, room)] = position
  }

  /**
   * Describes the events after a position, or returns undefined if there are none. `unknownAt` is the
   * position of an event whose audience is unknown.
   */
  gapAfter(position: number, unknownAt: number = 0): Gap | undefined {
    const now = performance.now()
    const ageOf = (at: number): number => Math.max(0, Math.floor(now - at))
    const ages: [number, number][] = []
    this.positions.forEach((at, bucket) => at > position && ages.push([bucket, ageOf(at)]))
    if (unknownAt > position) return { ages, anyAgeMs: ageOf(unknownAt) }
    return ages.length > 0 ? { ages } : undefined
  }
}

/** Returns whether a client that is in `rooms`, and has been connected for `connectedMs`, may have missed an event. */
export type MissCheck = (nsp: string, rooms: Iterable<unknown>, connectedMs: number) => boolean

/**
 * The transit of a gap makes its events look younger, which can only select more clients. `silentMs` is the
 * time since the arrival of the sender's previous event. After a pause, that event can reach a client that
 * has connected after the gap, and that client then needs the newer events too.
 */
export function missCheckOf({ ages, anyAgeMs }: Gap, silentMs: number = Infinity): MissCheck {
  const byBucket = new Map(ages)
  return (nsp, rooms, connectedMs) => {
    const isRecent = (ageMs: number | undefined): boolean =>
      ageMs !== undefined && Math.min(ageMs, silentMs) <= connectedMs
    const isMissed = (room?: unknown): boolean => isRecent(byBucket.get(bucketOf(nsp, room)))
    return isRecent(anyAgeMs) || isMissed() || [...rooms].some(isMissed)
  }
}

/** The buckets travel between servers, so this function must never change. */
function bucketOf(nsp: string, room?: unknown): number {
  const hash = hash32String(nsp, 0)
  return (room === undefined ? hash : hash32String(String(room), hash)) & (BUCKETS - 1)
}
