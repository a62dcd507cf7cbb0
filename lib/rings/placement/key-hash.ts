import { GyreError } from '../../base/error.js'
import { fmix32, hash32, scramble } from '../../base/hash.js'
import { utf8Length, utf8Write } from '../../base/utf8.js'

/**
 * A routing key, which the ring maps to a slot. Strings are hashed as UTF-8, so `'a'` and
 * `Uint8Array.of(97)` are the same key. Numbers must be safe integers, and `7` is a different key
 * from `'7'`.
 */
export type RingKey = string | Uint8Array | number

/** Maximum size of a routing key in bytes. */
export const MAX_KEY_BYTES = 65_535

/**
 * Hashes a routing key to a signed 32-bit integer, with the same result on every platform. The hash
 * is MurmurHash3 (x86, 32-bit, seed 0). Strings are hashed as UTF-8, and integers as eight bytes in
 * little-endian two's complement.
 * @throws GyreError `BAD_KEY` if the key has another type, contains a lone surrogate or exceeds
 * 65,535 bytes
 */
export function hashKey(key: RingKey): number {
  if (typeof key === 'number') return hashInteger(key)
  if (typeof key === 'string' || key instanceof Uint8Array) {
    if (key.length > MAX_KEY_BYTES) throw tooLong(key.length)
    return typeof key === 'string' ? hashText(key) : hash32(key, 0, key.length, 0)
  }
  throw new GyreError(
    'BAD_KEY',
    `expected the routing key to be a string, a Uint8Array or a safe integer, got ${typeof key}`,
  )
}

/**
 * Hashes an ASCII string four characters at a time without encoding it. If the string turns out to
 * contain other characters, it is hashed again as UTF-8.
 */
function hashText(text: string): number {
  const { length } = text
  const blocksEnd = length & ~3
  let h = 0
  let seen = 0
  let at = 0
  for (; at < blocksEnd; at += 4) {
    const a = text.charCodeAt(at)
    const b = text.charCodeAt(at + 1)
    const c = text.charCodeAt(at + 2)
    const d = text.charCodeAt(at + 3)
    seen |= a | b | c | d
    h = mixIn(h, a | (b << 8) | (c << 16) | (d << 24))
  }
  let tail = 0
  for (let i = length - 1; i >= at; i--) {
    const unit = text.charCodeAt(i)
    seen |= unit
    tail = (tail << 8) | unit
  }
  if (seen > 127) return hashWideText(text)
  return fmix32(h ^ scramble(tail) ^ length)
}

function hashWideText(text: string): number {
  const length = utf8Length(text)
  if (length < 0)
    throw new GyreError(
      'BAD_KEY',
      'expected the routing key to be well-formed Unicode, got a string with a lone surrogate',
    )
  if (length > MAX_KEY_BYTES) throw tooLong(length)
  const bytes = new Uint8Array(length)
  utf8Write(text, bytes, 0)
  return hash32(bytes, 0, length, 0)
}

function tooLong(length: number): GyreError {
  return new GyreError(
    'BAD_KEY',
    `expected a routing key of at most ${MAX_KEY_BYTES} bytes, got ${length}`,
  )
}

function hashInteger(key: number): number {
  if (!Number.isSafeInteger(key)) {
    throw new GyreError(
      'BAD_KEY',
      `expected the numeric routing key to be a safe integer, got ${key}`,
    )
  }
  const low = key | 0
  const high = Math.floor(key / 4_294_967_296) | 0
  return fmix32(mixIn(mixIn(0, low), high) ^ 8)
}

function mixIn(hash: number, block: number): number {
  const h = hash ^ scramble(block)
  return (Math.imul((h << 13) | (h >>> 19), 5) + 0xe6546b64) | 0
}

/**
 * Returns an integer key whose `hashKey` value is `hash`. Use this when only the hash of a key is
 * known. The returned key maps to the same slot as the original key in every ring.
 */
export function keyOfHash(hash: number): number {
  let h = unshift(hash, 16)
  h = unshift(Math.imul(h, inverse(0xc2b2ae35)), 13)
  h = unshift(Math.imul(h, inverse(0x85ebca6b)), 16) ^ 8
  // We choose a key whose upper 32 bits are 0. Undoing both mixing steps therefore yields the key's
  // lower 32 bits in scrambled form.
  h = unmix(unmix(h))
  h = Math.imul(h, inverse(0x1b873593))
  return Math.imul((h >>> 15) | (h << 17), inverse(0xcc9e2d51)) >>> 0
}

/** Undoes `h ^= h >>> bits`. */
function unshift(value: number, bits: number): number {
  let h = value
  for (let known = bits; known < 32; known += bits) h = value ^ (h >>> bits)
  return h
}

/** Inverts the mixing step that MurmurHash3 applies after each block. */
function unmix(value: number): number {
  const h = Math.imul(value - 0xe6546b64, inverse(5))
  return (h >>> 13) | (h << 19)
}

/** Returns the multiplicative inverse of an odd number modulo 2³², using Newton's method. */
function inverse(odd: number): number {
  let x = odd
  for (let bits = 3; bits < 32; bits *= 2) x = Math.imul(x, 2 - Math.imul(odd, x))
  return x
}
