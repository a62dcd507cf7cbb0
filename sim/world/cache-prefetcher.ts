import type { Directory, SwimNode, MemberIndex } from '../../lib/core/index.js'
import type { EngineProcess } from './engine-process.js'

/** Smaller worlds do without it: their data fits into the caches of a processor anyway. */
export const MIN_NODES_FOR_PREFETCH = 2_000
/**
 * A node whose deadline is further away than this, in ms, has nothing to do when it is woken: it is
 * skipped.
 */
const SOON_MS = 5

/**
 * Reads the data of the next nodes into the processor's cache before their turn. With thousands of nodes
 * an event waits longer for memory than it works, one load after another; read ahead, the loads of many
 * nodes overlap. It changes nothing. Without it, runs of 10,000 nodes took 1.3 times as long.
 *
 * `SwimNode.warm` must read what an input reads. If it falls behind, that costs speed, not correctness.
 */
export class CachePrefetcher {
  private readonly processes: readonly EngineProcess[]
  private readonly deadlines: Float64Array
  private readonly directory: Directory
  private readonly engines: SwimNode[] = []
  /** The result of all reads: it is kept so that they cannot be optimised away. */
  private sum = 0

  constructor(processes: readonly EngineProcess[], deadlines: Float64Array, directory: Directory) {
    this.processes = processes
    this.deadlines = deadlines
    this.directory = directory
  }

  /**
   * Reads ahead for the next `count` entries: `nodes[i]` receives a datagram from `sources[i]`, or is
   * woken by its timer if that is negative.
   */
  prefetch(nodes: Int32Array, sources: Int32Array, count: number, now: number): void {
    const { engines, processes, deadlines, directory } = this
    let { sum } = this
    let found = 0
    for (let i = 0; i < count; i++) {
      const node = nodes[i]
      if (sources[i] < 0 && deadlines[node] > now + SOON_MS) continue
      const { engine } = processes[node]
      if (engine !== undefined) engines[found++] = engine
    }
    // One step for all nodes, then the next step: within a step no load depends on another one.
    for (let i = 0; i < found; i++) sum ^= engines[i].self
    for (let i = 0; i < found; i++) sum ^= engines[i].warm()
    for (let i = 0; i < found; i++) sum ^= engines[i].warmInside()
    for (let i = 0; i < count; i++) {
      const source = sources[i]
      if (source >= 0)
        sum ^= directory.warm(source as MemberIndex) ^ processes[source].endpoint.charCodeAt(9)
    }
    this.sum = sum
  }
}
