import { fmix32 } from '../../../lib/base/hash.js'

/**
 * Stateless objects that are shared instead of being copied. They are also excluded from hashes.
 */
export type Shared = WeakSet<object>

/**
 * Makes a deep copy of a value, including maps, sets, arrays and class instances. Functions and the
 * objects in `shared` are not copied.
 */
export function copyOf<T>(value: T, shared: Shared): T {
  const copies = new Map<object, object>()
  const copy = (one: unknown): unknown => {
    if (typeof one !== 'object' || one === null || shared.has(one)) return one
    const known = copies.get(one)
    if (known !== undefined) return known
    const note = <C extends object>(made: C): C => {
      copies.set(one, made)
      return made
    }
    if (Array.isArray(one)) {
      const made = note([] as unknown[])
      for (const item of one) made.push(copy(item))
      return made
    }
    if (ArrayBuffer.isView(one)) return note((one as Uint8Array).slice())
    if (one instanceof Map) {
      const made = note(new Map<unknown, unknown>())
      for (const [key, item] of one) made.set(key, copy(item))
      return made
    }
    if (one instanceof Set) return note(new Set(one))
    const made = note(
      Object.create(Object.getPrototypeOf(one) as object) as Record<string, unknown>,
    )
    for (const name of Object.keys(one)) made[name] = copy((one as Record<string, unknown>)[name])
    return made
  }
  return copy(value) as T
}

/**
 * Returns a 53-bit hash of a value's contents. The insertion order of maps and sets does not affect
 * the hash, and neither do the fields whose names are in `ignored`.
 */
export function hashOf(value: unknown, shared: Shared, ignored?: ReadonlySet<string>): number {
  const seen = new Set<object>()
  let [low, high] = [1, 2]
  const mix = (bits: number): void => {
    low = fmix32(low ^ bits)
    high = fmix32((high + bits) | 0)
  }
  const text = (words: string): void => {
    for (let i = 0; i < words.length; i++) mix(words.charCodeAt(i))
    mix(0x10000)
  }
  const visit = (one: unknown): void => {
    if (typeof one === 'number') {
      mix(one | 0)
      mix(Math.floor(one / 2 ** 32) | 0)
    } else if (typeof one === 'bigint') {
      mix(Number(BigInt.asIntN(32, one)))
      mix(Number(BigInt.asIntN(32, one >> 32n)))
    } else if (typeof one === 'string') text(one)
    else if (typeof one === 'boolean') mix(one ? 3 : 5)
    else if (typeof one !== 'object' || one === null) mix(7)
    else if (!shared.has(one) && !seen.has(one)) {
      seen.add(one)
      inside(one)
    }
  }
  const inside = (one: object): void => {
    if (one instanceof Map) {
      for (const key of [...one.keys()].toSorted()) {
        visit(key)
        visit(one.get(key))
      }
      mix(11)
    } else if (one instanceof Set) {
      for (const item of [...one].toSorted()) visit(item)
      mix(13)
    } else {
      for (const name of Object.keys(one)) {
        if (!ignored?.has(name)) visit((one as Record<string, unknown>)[name])
      }
      mix(17)
    }
  }
  visit(value)
  return (low >>> 0) * 2 ** 21 + (high & 0x1fffff)
}
