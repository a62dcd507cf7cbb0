import type { KeyPage, KeyPageRequest } from '../../entities/stores/entity-store.js'

/** The first read of a range is short, because most of its rows may lie beyond the range. */
const FIRST_READ_ROWS = 64

interface IndexEntry {
  /** The text by which the index is sorted. */
  readonly indexed: string
  /** The key, encoded with `encodeText`. */
  readonly key: string
  /** Whether the row does not match `KeyPageRequest.containing`. */
  readonly isOmitted?: boolean
}

/** Reads up to `count` entries in the order of their UTF-8 bytes, starting at `first` inclusively. */
type IndexReader = (first: string, count: number) => Promise<readonly IndexEntry[]>

const isBefore = (a: string, b: string): boolean =>
  Buffer.compare(Buffer.from(a), Buffer.from(b)) < 0

/**
 * Returns the starts of the indexed texts among which all keys with a prefix are, in order. A key is
 * stored either as it is or as a JSON string literal.
 */
function rangesOf(prefix: string, further: readonly string[]): string[] {
  // A database cannot represent these characters, and a lone surrogate can also be half of a key's character.
  const [start] = prefix.split(/[\0\p{Surrogate}]/u, 1)
  const ranges = [...new Set([start, JSON.stringify(start).slice(0, -1), ...further])]
  return ranges
    .filter((range) => !ranges.some((other) => other !== range && range.startsWith(other)))
    .sort((a, b) => (isBefore(a, b) ? -1 : 1))
}

/**
 * Lists one page of keys from a sorted index, and reads only the ranges that can contain the prefix.
 * `further` has the starts of the indexed texts that do not reveal their key. The page can include keys
 * without the prefix. The cursor is the last indexed text, so it is also valid without a prefix.
 *
 * No read has an upper bound, so that a database can only follow its index, whatever its statistics are.
 */
export async function listFromIndex(
  { cursor = '', limit, prefix = '' }: KeyPageRequest,
  further: readonly string[],
  read: IndexReader,
): Promise<KeyPage> {
  const keys: string[] = []
  let scanned = 0
  for (const range of rangesOf(prefix, further)) {
    const isContinued = cursor.startsWith(range)
    if (!isContinued && isBefore(range, cursor)) continue
    const count = Math.min(limit - scanned, isContinued ? limit : FIRST_READ_ROWS)
    // The additional entry replaces that of the cursor.
    const entries = await read(isContinued ? cursor : range, count + 1)
    const found = entries.filter(({ indexed }) => indexed !== cursor && indexed.startsWith(range))
    for (const { key, isOmitted } of found.slice(0, count)) if (!isOmitted) keys.push(key)
    scanned += found.length
    if (found.length >= count) return { keys, cursor: found[count - 1].indexed }
  }
  return { keys }
}
