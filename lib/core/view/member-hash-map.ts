import { fmix32 } from '../../base/hash.js'

const EMPTY = new Int32Array(0)

/**
 * A hash table from a member to a cell of numbers: open addressing in one small array, so that a look-up
 * touches one cache line. Its memory grows with the members in it, not with the member table.
 *
 *     cells   [member + 1, …]  [0, …]  [member + 1, …]  [0, …]      0: empty; at most half full
 */
export class MemberHashMap {
  size = 0
  cells: Int32Array = EMPTY
  /** Numbers in a cell, a power of two: the first is member + 1, the others are the user's. */
  private readonly stride: number

  constructor(stride: number) {
    this.stride = stride
  }

  /** The place where a member's cell begins, valid until the next `add` or `remove`; −1: it has none. */
  find(member: number): number {
    if (this.size === 0) return -1
    const { cells, stride } = this
    const mask = cells.length - 1
    for (let at = homeOf(member, stride, mask); cells[at] !== 0; at = (at + stride) & mask) {
      if (cells[at] === member + 1) return at
    }
    return -1
  }

  /** Adds a cell for a member that has none; returns where it begins. The user's numbers are undefined. */
  add(member: number): number {
    if (2 * this.stride * this.size >= this.cells.length) this.grow()
    this.size++
    return this.take(member)
  }

  /** Removes the cell that begins at `at`. Later ones move up, so that no look-up ends at the hole. */
  remove(at: number): void {
    const { cells, stride } = this
    const mask = cells.length - 1
    let hole = at
    for (let next = (hole + stride) & mask; cells[next] !== 0; next = (next + stride) & mask) {
      const home = homeOf(cells[next] - 1, stride, mask)
      if (((next - home) & mask) < ((next - hole) & mask)) continue
      cells.copyWithin(hole, next, next + stride)
      hole = next
    }
    cells[hole] = 0
    this.size--
  }

  private take(member: number): number {
    const { cells, stride } = this
    const mask = cells.length - 1
    let at = homeOf(member, stride, mask)
    while (cells[at] !== 0) at = (at + stride) & mask
    cells[at] = member + 1
    return at
  }

  private grow(): void {
    const { cells: old, stride } = this
    this.cells = new Int32Array(Math.max(4 * stride, 2 * old.length))
    for (let from = 0; from < old.length; from += stride) {
      if (old[from] === 0) continue
      const to = this.take(old[from] - 1)
      for (let i = 1; i < stride; i++) this.cells[to + i] = old[from + i]
    }
  }
}

/** The place where the look-up of a member starts in `cells`. */
function homeOf(member: number, stride: number, mask: number): number {
  return Math.imul(fmix32(member), stride) & mask
}
