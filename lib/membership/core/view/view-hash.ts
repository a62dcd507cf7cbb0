import { fmix32 } from '../../../base/hash.js'
import type { MemberTable } from './member-table.js'
import { isLive, type Word } from './status-word.js'

export const BUCKETS = 256

/**
 * A 64-bit hash of the membership list, which is updated in constant time on each change. The hash
 * consists of two wrapping sums over the live members, as specified in proto/gyre.proto. Tombstones
 * are excluded, so that two nodes have the same hash even if they expire tombstones at different
 * times.
 */
export class ViewHash {
  low = 0
  high = 0

  /**
   * Adds a member to the hash, given its id hashes and its packed incarnation and state. Members
   * that are not live are ignored.
   */
  add(idLow: number, idHigh: number, word: Word): void {
    if (!isLive(word)) return
    this.low = (this.low + lowOf(idLow, word)) | 0
    this.high = (this.high + highOf(idHigh, word)) | 0
  }

  /** Removes a member that was previously added with the same arguments. */
  subtract(idLow: number, idHigh: number, word: Word): void {
    if (!isLive(word)) return
    this.low = (this.low - lowOf(idLow, word)) | 0
    this.high = (this.high - highOf(idHigh, word)) | 0
  }

  /** Updates the hash after a member's incarnation or state has changed. */
  replace(idLow: number, idHigh: number, old: Word, word: Word): void {
    this.subtract(idLow, idHigh, old)
    this.add(idLow, idHigh, word)
  }
}

/**
 * Computes the membership hash separately for each bucket of ids, as eight bytes per bucket, for
 * comparison during a sync. The hashes are not cached, because a sync reads the whole table anyway.
 */
export function bucketHashes(table: MemberTable): Uint8Array {
  const sums = new Int32Array(2 * BUCKETS)
  for (let member = 0; member < table.bound; member++) {
    if (!table.has(member)) continue
    const word = table.word(member)
    if (!isLive(word)) continue
    const at = 2 * bucketOf(table.hash(member))
    sums[at] += lowOf(table.hash(member), word)
    sums[at + 1] += highOf(table.hashHigh(member), word)
  }
  const bytes = new Uint8Array(8 * BUCKETS)
  for (let i = 0; i < bytes.length; i++) bytes[i] = sums[i >> 2] >>> (8 * (i & 3))
  return bytes
}

/** Returns the bucket that an id belongs to, given the id's low hash. */
export function bucketOf(idLow: number): number {
  return idLow >>> 24
}

function lowOf(idLow: number, word: Word): number {
  return fmix32(idLow ^ Math.imul(word, 0x9e3779b1))
}

function highOf(idHigh: number, word: Word): number {
  return fmix32((idHigh + Math.imul(word, 0x85ebca77)) | 0)
}
