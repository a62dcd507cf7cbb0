import { utf8Write } from './utf8.js'

/** Allocating the bytes of a short string would cost more than hashing them. */
const SCRATCH = new Uint8Array(1_024)

/** Hashes the UTF-8 encoding of a string with `hash32`. */
export function hash32String(text: string, seed: number): number {
  // A code unit takes at most three bytes, except that a lone surrogate at the end takes four.
  const size = 3 * text.length + 1
  const bytes = size <= SCRATCH.length ? SCRATCH : new Uint8Array(size)
  return hash32(bytes, 0, utf8Write(text, bytes, 0), seed)
}

/**
 * Computes the 32-bit x86 variant of MurmurHash3 (Austin Appleby, public domain). The wire format
 * depends on this function, so its output must never change.
 */
export function hash32(bytes: Uint8Array, offset: number, length: number, seed: number): number {
  let h = seed
  const blocksEnd = offset + (length & ~3)
  let at = offset
  for (; at < blocksEnd; at += 4) {
    const k = bytes[at] | (bytes[at + 1] << 8) | (bytes[at + 2] << 16) | (bytes[at + 3] << 24)
    h ^= scramble(k)
    h = (h << 13) | (h >>> 19)
    h = (Math.imul(h, 5) + 0xe6546b64) | 0
  }
  let tail = 0
  for (let i = (length & 3) - 1; i >= 0; i--) tail = (tail << 8) | bytes[at + i]
  if (tail !== 0) h ^= scramble(tail)
  return fmix32(h ^ length)
}

/** Mixes one 32-bit input block of MurmurHash3. */
export function scramble(block: number): number {
  const k = Math.imul(block, 0xcc9e2d51)
  return Math.imul((k << 15) | (k >>> 17), 0x1b873593)
}

/** Applies the finaliser of MurmurHash3, which makes every output bit depend on every input bit. */
export function fmix32(value: number): number {
  let h = value
  h = Math.imul(h ^ (h >>> 16), 0x85ebca6b)
  h = Math.imul(h ^ (h >>> 13), 0xc2b2ae35)
  return h ^ (h >>> 16)
}
