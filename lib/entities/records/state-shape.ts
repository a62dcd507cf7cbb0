import { textBytes } from '../../base/load/memory-account.js'

/** Estimates of the heap that V8 needs, apart from the characters of strings. */
const [OBJECT_BYTES, MEMBER_BYTES, VALUE_BYTES] = [56, 8, 16]
/** The same for a distinct key with its hidden class, an entry of a hash table, and an object's integer keys. */
const [KEY_BYTES, ENTRY_BYTES, ELEMENTS_BYTES] = [96, 48, 96]

/** V8 copies an object slowly if it has more keys, or if the state has more distinct keys. */
const [MAX_FAST_KEYS, MAX_DISTINCT_KEYS] = [127, 256]
/** Up to this integer key, a copy can allocate an element for every lower integer, unlike `JSON.parse`. */
const MAX_DENSE_INDEX = 5_000
const INTEGER_KEY = /^(0|[1-9]\d{0,9})$/

/** The time that a copy saves or loses, relative to the saving for one object, string or fraction. */
const GAIN = {
  value: 1,
  character: 1 / 200,
  slowKey: -3.5,
  denseKey: -2,
  sparseKey: -8,
  elements: -8,
  hole: -0.5,
}

/**
 * Estimates the heap of a parsed state, and whether copying the state is cheaper than parsing its text.
 * The parts are weighed against each other, so that one small map does not disqualify a large list.
 * `bench/release-costs/workloads.js` measures states on both sides of the limit.
 */
export class StateShape {
  bytes = 0
  private gain = 0
  private readonly keys = new Set<string>()

  constructor(value: unknown) {
    this.add(value)
  }

  get isCheapToCopy(): boolean {
    return this.gain > 0
  }

  private add(value: unknown): void {
    this.bytes += MEMBER_BYTES
    if (Number.isInteger(value)) return
    this.gain += GAIN.value
    if (typeof value === 'string') {
      this.bytes += VALUE_BYTES + textBytes(value)
      this.gain += GAIN.character * value.length
    } else if (typeof value === 'object' && value !== null) {
      this.bytes += OBJECT_BYTES
      if (!Array.isArray(value)) this.addKeys(Object.keys(value))
      for (const child of Object.values(value)) this.add(child)
    } else this.bytes += VALUE_BYTES
  }

  private addKeys(keys: readonly string[]): void {
    // An object lists its integer keys first, in ascending order.
    let integers = 0
    while (integers < keys.length && INTEGER_KEY.test(keys[integers])) integers++
    if (integers > 0) {
      const highest = Number(keys[integers - 1])
      const perKey = highest > 2 * integers ? GAIN.sparseKey : GAIN.denseKey
      const holes = Math.max(0, Math.min(highest, MAX_DENSE_INDEX) - integers)
      this.bytes += ELEMENTS_BYTES
      this.gain += GAIN.elements + perKey * integers + GAIN.hole * holes
    }
    // A single integer key slows down the copy of all keys.
    const isSlow = integers > 0 || keys.length > MAX_FAST_KEYS
    if (isSlow) this.bytes += ENTRY_BYTES * keys.length
    for (const key of keys) {
      const isNew = !this.keys.has(key)
      if (isNew) {
        this.keys.add(key)
        this.bytes += KEY_BYTES + textBytes(key)
      }
      if (isSlow || (isNew && this.keys.size > MAX_DISTINCT_KEYS)) this.gain += GAIN.slowKey
    }
  }
}
