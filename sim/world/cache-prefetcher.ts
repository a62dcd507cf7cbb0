import type { MemberDirectory, SwimNode, MemberIndex } from '../../lib/membership/core/index.js'
import type { SimulatedSwimProcess } from './simulated-swim-process.js'

/**
 * Simulations with fewer nodes than this do not prefetch, because their data already fits in the
 * CPU cache.
 */
export const MIN_NODES_FOR_PREFETCH = 2_000
/**
 * A timer event is not prefetched if the node's deadline is more than this many milliseconds away,
 * because the node will have nothing to do.
 */
const SOON_MS = 5

/**
 * Loads the data of the nodes that will run next into the CPU cache. With thousands of nodes,
 * processing an event takes more time waiting for memory than computing. Prefetching overlaps the
 * memory accesses of many nodes, and does not affect the results. Without prefetching, runs with
 * 10,000 nodes took 1.3 times as long.
 *
 * The engine's prefetch methods must read the same fields as its input handlers. If the two
 * diverge, runs become slower but stay correct.
 */
export class CachePrefetcher {
  private readonly processes: readonly SimulatedSwimProcess[]
  private readonly deadlines: Float64Array
  private readonly directory: MemberDirectory
  private readonly engines: SwimNode[] = []
  /** Accumulates all values that are read, so that the compiler cannot optimise the reads away. */
  private sum = 0

  constructor(
    processes: readonly SimulatedSwimProcess[],
    deadlines: Float64Array,
    directory: MemberDirectory,
  ) {
    this.processes = processes
    this.deadlines = deadlines
    this.directory = directory
  }

  /**
   * Prefetches the data for the next `count` events. In event i, `nodes[i]` receives a datagram
   * from `sources[i]`, or its timer fires if `sources[i]` is negative.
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
    // Each loop performs one step for all nodes. The loads within a loop are independent, so the
    // CPU can overlap them.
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
