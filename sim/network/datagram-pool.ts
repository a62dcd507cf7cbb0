/** The number of 32-bit words in a block. One block fills a 64-byte cache line. */
const BLOCK = 16
/**
 * Offsets of the header words that precede a datagram's bytes. In a free entry, the first word
 * links to the next free entry.
 */
const SOURCE = 0
const NEXT = 0
const TARGET = 1
const LENGTH = 2
const SIZE_CLASS = 3
const HEADER = 4
/** The number of blocks that the pool starts with. */
const INITIAL_BLOCKS = 64
const NONE = -1

/**
 * A reusable buffer for one datagram, used to copy datagrams into and out of the `DatagramPool`.
 */
export class DatagramBuffer {
  source = 0
  target = 0
  length = 0
  /** The datagram's position in the pool, which is unique among the datagrams in flight. */
  place = 0
  readonly bytes: Uint8Array
  /** A view of `bytes` as 32-bit words, for faster copying. */
  readonly words: Int32Array

  constructor(maxBytes: number) {
    this.words = new Int32Array((maxBytes + 3) >> 2)
    this.bytes = new Uint8Array(this.words.buffer, 0, maxBytes)
  }
}

/**
 * Stores all in-flight datagrams in one typed array. After a crash in a large cluster, tens of
 * thousands are in flight, and allocating an object and a buffer for each would cost more than
 * processing them. An entry occupies a power-of-two number of blocks, and each size class has its
 * own free list.
 */
export class DatagramPool {
  private words = new Int32Array(INITIAL_BLOCKS * BLOCK)
  private used = 0
  private readonly free: number[] = []

  /** Reserves an entry for a datagram of `length` bytes, and returns its position. */
  allocate(length: number): number {
    const sizeClass = sizeClassOf(length)
    while (this.free.length <= sizeClass) this.free.push(NONE)
    const known = this.free[sizeClass]
    const place = known === NONE ? this.extend(BLOCK << sizeClass) : known
    if (known !== NONE) this.free[sizeClass] = this.words[known * BLOCK + NEXT]
    this.words[place * BLOCK + SIZE_CLASS] = sizeClass
    return place
  }

  /**
   * Copies a datagram into its reserved entry. The datagram may have been truncated since the entry
   * was reserved.
   */
  put(place: number, buffer: DatagramBuffer): void {
    const { words } = this
    const at = place * BLOCK
    words[at + SOURCE] = buffer.source
    words[at + TARGET] = buffer.target
    words[at + LENGTH] = buffer.length
    const end = (buffer.length + 3) >> 2
    for (let i = 0; i < end; i++) words[at + HEADER + i] = buffer.words[i]
  }

  /** Copies the datagram at `place` into `buffer`. */
  read(place: number, buffer: DatagramBuffer): void {
    const { words } = this
    const at = place * BLOCK
    buffer.place = place
    buffer.source = words[at + SOURCE]
    buffer.target = words[at + TARGET]
    buffer.length = words[at + LENGTH]
    const end = (buffer.length + 3) >> 2
    for (let i = 0; i < end; i++) buffer.words[i] = words[at + HEADER + i]
  }

  release(place: number): void {
    const at = place * BLOCK
    const sizeClass = this.words[at + SIZE_CLASS]
    this.words[at + NEXT] = this.free[sizeClass]
    this.free[sizeClass] = place
  }

  private extend(words: number): number {
    const at = this.used
    this.used += words
    if (this.used > this.words.length) {
      const larger = new Int32Array(Math.max(2 * this.words.length, this.used))
      larger.set(this.words)
      this.words = larger
    }
    return at / BLOCK
  }
}

/**
 * Returns the size class for a datagram of `length` bytes. The size class is the base-2 logarithm
 * of the number of blocks that the datagram needs.
 */
function sizeClassOf(length: number): number {
  const blocks = Math.ceil((HEADER + (length + 3) / 4) / BLOCK)
  return 32 - Math.clz32(blocks - 1)
}
