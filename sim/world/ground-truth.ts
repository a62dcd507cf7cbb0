/** The longest lease that an owner holds in the simulator (`stopAfterMs`), in microseconds. */
const BLIND_US = 2_000_000

/**
 * The ground truth about each process, against which the checks compare the members' views. Each
 * array is indexed by node.
 */
export class GroundTruth {
  /** Holds 1 for each running process, and 0 otherwise. */
  readonly up: Uint8Array
  /** The number of times that each process has been started. */
  readonly boot: Int32Array
  /** The virtual time, in microseconds, until which each process is paused. */
  readonly stalledUntil: Float64Array
  /**
   * For each process, the virtual time until which the checks allow it to act on an expired lease.
   * A process whose clocks were all frozen cannot know that its lease has expired.
   */
  readonly blindUntil: Float64Array
  /** Holds 1 if the current instance of a process has announced that it is leaving. */
  readonly leaving: Uint8Array
  /** The incarnation in which each process announced that it is leaving, or -1 if it has not. */
  readonly leftIn: Int32Array
  /** The incarnation with which the current instance of each process started. */
  private readonly bootIncarnation: Int32Array
  /** The highest incarnation that each process has ever had. */
  readonly incarnation: Int32Array
  /** For each process, all incarnations in which it has announced itself as alive. */
  private readonly announced: (Set<number> | undefined)[] = []
  /** The incarnation with which all nodes start. */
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

  /** Records that all clocks of a process's machine are frozen until the process resumes. */
  frozen(index: number): void {
    this.blindUntil[index] = this.stalledUntil[index] + BLIND_US
  }

  /**
   * Returns true if the incarnation belongs to the running instance of the process, and not to an
   * earlier instance.
   */
  runsIn(index: number, incarnation: number): boolean {
    return this.up[index] === 1 && incarnation >= this.bootIncarnation[index]
  }

  /** Records that a process has announced that it is leaving. */
  left(index: number): void {
    this.leaving[index] = 1
    this.leftIn[index] = this.incarnation[index]
  }

  spoke(index: number, incarnation: number): void {
    this.incarnation[index] = Math.max(this.incarnation[index], incarnation)
    if (incarnation !== this.initialIncarnation)
      (this.announced[index] ??= new Set()).add(incarnation)
  }

  /** Returns true if the process has ever announced itself as alive in this incarnation. */
  hasSpoken(index: number, incarnation: number): boolean {
    if (incarnation === this.initialIncarnation) return this.boot[index] > 0
    return this.announced[index]?.has(incarnation) ?? false
  }
}
