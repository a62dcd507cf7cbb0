import { badOption } from '../../base/error.js'

/** Slots that have been read up to the same position. */
export interface ScanPart<Position> {
  /** The slots, in ascending order. */
  readonly slots: readonly number[]
  /** It is undefined if the slots have not been read yet. */
  readonly position: Position | undefined
  /** If set, `position` is valid only while the slots have these terms. */
  readonly terms?: string | undefined
}

/** Returns the cursor for the parts that remain, or undefined if the scan is complete. */
export function encodeCursor(
  parts: readonly ScanPart<unknown>[],
  slotCount: number,
): string | undefined {
  if (parts.length === 0) return undefined
  const encoded = parts.map(({ slots, position, terms }) => {
    // A cursor must fit into a URL, so each slot takes one bit.
    const bits = Buffer.alloc(Math.ceil(slotCount / 8))
    for (const slot of slots) bits[slot >> 3] |= 1 << (slot & 7)
    return { slots: bits.toString('base64'), position, terms }
  })
  return Buffer.from(JSON.stringify({ slotCount, parts: encoded })).toString('base64url')
}

/**
 * Returns the parts that remain, or undefined if the ring has changed its number of slots.
 * @throws GyreError `BAD_OPTION`
 */
export function decodeCursor<Position>(
  cursor: string | undefined,
  slotCount: number,
): ScanPart<Position>[] | undefined {
  const all = Array.from({ length: slotCount }, (_, slot) => slot)
  if (cursor === undefined) return [{ slots: all, position: undefined }]
  try {
    const saved = JSON.parse(String(Buffer.from(cursor, 'base64url')))
    const [first, ...later] = saved.parts
    const parts = [first, ...later].map(({ slots, position, terms }) => {
      const bits = Buffer.from(slots as string, 'base64')
      return { slots: all.filter((slot) => bits[slot >> 3] & (1 << (slot & 7))), position, terms }
    })
    return saved.slotCount === slotCount ? parts : undefined
  } catch {
    throw badOption('cursor: expected the cursor of the previous page')
  }
}
