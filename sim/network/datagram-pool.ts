/** Words of 4 bytes in a block: one line of a cache. */
const BLOCK = 16
/** The words before the bytes of a datagram. In a free place, the first one has the next free place. */
const SOURCE = 0
const NEXT = 0
const TARGET = 1
const LENGTH = 2
const SIZE_CLASS = 3
const HEADER = 4
/** The number of blocks at the start. */
const INITIAL_BLOCKS = 64
const NONE = -1

/** A buffer for one datagram: filled before it is put into `Mail`, and when it is read from there. */
export class DatagramBuffer {
  source = 0
  target = 0
  length = 0
  /** Its place in `Mail`, unique among the datagrams on their way. */
  place = 0
  readonly bytes: Uint8Array
  /** The same bytes. */
  readonly words: Int32Array

  constructor(maxBytes: number) {
    this.words = new Int32Array((maxBytes + 3) >> 2)
    this.bytes = new Uint8Array(this.words.buffer, 0, maxBytes)
  }
}

/**
 * The datagrams on their way, side by side in one array. After a death there are tens of thousands at
 * once, and an object and a buffer for each would cost more time than all that is done with them. A
 * place is a run of 1, 2, 4 … blocks; there is a list of free places for each of these sizes.
 */
export class DatagramPool {
  private words = new Int32Array(INITIAL_BLOCKS * BLOCK)
  private used = 0
  private readonly free: number[] = []

  /** Reserves a place for a datagram of `length` bytes. */
  allocate(length: number): number {
    const sizeClass = sizeClassOf(length)
    while (this.free.length <= sizeClass) this.free.push(NONE)
    const known = this.free[sizeClass]
    const place = known === NONE ? this.extend(BLOCK << sizeClass) : known
    if (known !== NONE) this.free[sizeClass] = this.words[known * BLOCK + NEXT]
    this.words[place * BLOCK + SIZE_CLASS] = sizeClass
    return place
  }

  /** Puts a letter, which may be shorter by now, in the place that was allocated for it. */
  put(place: number, buffer: DatagramBuffer): void {
    const { words } = this
    const at = place * BLOCK
    words[at + SOURCE] = buffer.source
    words[at + TARGET] = buffer.target
    words[at + LENGTH] = buffer.length
    const end = (buffer.length + 3) >> 2
    for (let i = 0; i < end; i++) words[at + HEADER + i] = buffer.words[i]
  }

  /** Reads what lies in a place. */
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

  /** The target and the source of the datagram in a place. */
  targetOf(place: number): number {
    return this.words[place * BLOCK + TARGET]
  }

  sourceOf(place: number): number {
    return this.words[place * BLOCK + SOURCE]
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

/** The kind of place for `length` bytes: the logarithm, to base 2, of the number of its blocks. */
function sizeClassOf(length: number): number {
  const blocks = Math.ceil((HEADER + (length + 3) / 4) / BLOCK)
  return 32 - Math.clz32(blocks - 1)
}
