import { fmix32 } from '../../../base/hash.js'

const EMPTY = new Int32Array(0)

/**
 * A hash map from a member index to a fixed-size cell of integers. It uses open addressing in one
 * typed array, so a lookup usually touches one cache line, and its size depends on the number of
 * entries rather than on the cluster size.
 *
 *    cells   [member + 1, …]  [0, …]  [member + 1, …]  [0, …]
 *
 * A cell that starts with 0 is empty, and at most half of the cells are occupied.
 */
export class MemberHashMap {
  size = 0
  cells: Int32Array = EMPTY
  /**
   * Number of integers per cell, which must be a power of two. The first integer holds the member
   * index plus one, and the caller can use the rest.
   */
  private readonly stride: number

  constructor(stride: number) {
    this.stride = stride
  }

  /**
   * Returns the offset of a member's cell, or −1 if it has none. The offset is valid until the next
   * `add` or `remove`.
   */
  find(member: number): number {
    if (this.size === 0) return -1
    const { cells, stride } = this
    const mask = cells.length - 1
    for (let at = homeOf(member, stride, mask); cells[at] !== 0; at = (at + stride) & mask) {
      if (cells[at] === member + 1) return at
    }
    return -1
  }

  /**
   * Adds a cell for a member that is not in the map, and returns its offset. The caller must
   * initialise the cell's values.
   */
  add(member: number): number {
    if (2 * this.stride * this.size >= this.cells.length) this.grow()
    this.size++
    return this.take(member)
  }

  /**
   * Removes the cell at offset `at`, and shifts the following cells back so that lookups do not
   * stop at the gap.
   */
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

/** Returns the offset in `cells` at which the lookup for a member starts. */
function homeOf(member: number, stride: number, mask: number): number {
  return Math.imul(fmix32(member), stride) & mask
}
