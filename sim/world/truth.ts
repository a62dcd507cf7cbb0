/** The longest right of an owner in the simulator, in microseconds: `stopAfterMs`. */
const BLIND_US = 2_000_000

/** The true state of each process, as opposed to what other members hold of it. */
export class Truth {
  /** Whether the process runs. */
  readonly up: Uint8Array
  /** How often it has been started. */
  readonly boot: Int32Array
  /** It stands still until this virtual time, in microseconds. */
  readonly stalledUntil: Float64Array
  /**
   * Until this virtual time it may act under rights that have ended: all of its clocks have stood still.
   */
  readonly blindUntil: Float64Array
  /** Whether it has announced its leave in this life. */
  readonly leaving: Uint8Array
  /** The incarnation in which it announced its leave; −1: it has not. */
  readonly leftIn: Int32Array
  /** The incarnation with which its present life began. */
  private readonly bootIncarnation: Int32Array
  /** The greatest incarnation that it ever had. */
  readonly incarnation: Int32Array
  /** All incarnations in which it called itself alive. */
  private readonly announced: (Set<number> | undefined)[] = []
  /** The incarnation that all started with. */
  private readonly initialIncarnation: number

  constructor(nodes: number, initialIncarnation: number) {
    this.up = new Uint8Array(nodes)
    this.boot = new Int32Array(nodes)
    this.leaving = new Uint8Array(nodes)
    this.stalledUntil = new Float64Array(nodes)
    this.blindUntil = new Float64Array(nodes)
    this.leftIn = new Int32Array(nodes).fill(-1)
    this.bootIncarnation = new Int32Array(nodes)
    this.incarnation = new Int32Array(nodes).fill(-1)
    this.initialIncarnation = initialIncarnation
  }

  booted(index: number, incarnation: number): void {
    this.up[index] = 1
    this.stalledUntil[index] = 0
    this.blindUntil[index] = 0
    this.leaving[index] = 0
    this.boot[index]++
    this.bootIncarnation[index] = incarnation
    this.spoke(index, incarnation)
  }

  /** All clocks of its machine stand still until it runs again. */
  frozen(index: number): void {
    this.blindUntil[index] = this.stalledUntil[index] + BLIND_US
  }

  /**
   * Whether news of a member in this incarnation concern a process that runs, rather than an earlier
   * life.
   */
  runsIn(index: number, incarnation: number): boolean {
    return this.up[index] === 1 && incarnation >= this.bootIncarnation[index]
  }

  /** It announces its leave. */
  left(index: number): void {
    this.leaving[index] = 1
    this.leftIn[index] = this.incarnation[index]
  }

  spoke(index: number, incarnation: number): void {
    this.incarnation[index] = Math.max(this.incarnation[index], incarnation)
    if (incarnation !== this.initialIncarnation)
      (this.announced[index] ??= new Set()).add(incarnation)
  }

  /** Whether the process ever called itself alive in this incarnation. */
  hasSpoken(index: number, incarnation: number): boolean {
    if (incarnation === this.initialIncarnation) return this.boot[index] > 0
    return this.announced[index]?.has(incarnation) ?? false
  }
}
