import type * as core from '../../lib/membership/core/index.js'
import type { NetworkOptions } from '../network/network.js'
import type { Observer } from './observer.js'

/** The number of seconds between 2026-01-01 and the start of virtual time. */
export const EPOCH_SECONDS = 10_000_000
export interface WorldOptions {
  /** The number of nodes, from 1 to 100,000. */
  readonly nodes: number
  /**
   * The seed for all random choices. The same seed produces the same run, byte for byte.
   *
   * @default 1
   */
  readonly seed?: number
  /**
   * The preset of protocol timings that every node uses.
   *
   * @default 'lan'
   */
  readonly profile?: core.EngineProfile
  /** Protocol options that override those of the profile. */
  readonly protocol?: Partial<core.EngineOptions>
  /**
   * The latency and packet loss of the network. By default, the one-way latency is 0.5 to 1 ms and
   * no packets are lost.
   */
  readonly network?: NetworkOptions
  /**
   * With `together`, all nodes are running and know each other at the start. With `empty`, no
   * process runs until you call `World.boot`.
   *
   * @default 'together'
   */
  readonly start?: 'together' | 'empty'
  /**
   * The numbers of temporary processes for the warm-up phase. Their indexes follow those of the
   * regular nodes. The `members` come first and join the cluster of node 0. The `strangers` form a
   * second cluster that has the same name but shares no seed with the first.
   */
  readonly extras?: { readonly members: number; readonly strangers: number }
  /** Observers to register from the start, such as checks, measurements and exporters. */
  readonly observers?: readonly Observer[]
  /**
   * The implementation of the event queue. Both implementations produce identical runs, and `heap`
   * exists only to verify the timing wheel.
   *
   * @default 'wheel'
   */
  readonly scheduler?: 'wheel' | 'heap'
  /**
   * How member tables are stored when the nodes start together. `shared` stores identical records
   * only once, so it uses less memory. `dense` gives each node its own table, as in production.
   * Both layouts produce identical runs.
   *
   * @default 'shared'
   */
  readonly layout?: 'shared' | 'dense'
  /**
   * Returns the name of a node's cluster. Clusters with different names share only the network. By
   * default, all nodes belong to one cluster.
   */
  readonly clusterOf?: (index: number) => string
  /**
   * If true, each process periodically tries to reach missing members, in the same way that a real
   * member periodically contacts its seeds. This option has no effect above 256 nodes.
   *
   * @default true
   */
  readonly seeds?: boolean
  /**
   * The number of hosts. Node i runs on host `i % hosts`, on its own port. By default, every node
   * has its own host.
   */
  readonly hosts?: number
  /**
   * Returns the member id of a node.
   *
   * @default `node-<index>`
   */
  readonly idOf?: (index: number) => string
}

/**
 * The state that a process finds on disk when it restarts:
 *
 * - `kept`: the state at its last exit.
 * - `stale`: the state at its last start.
 * - `lost`: no state.
 * - `synced`: the same as `stale`, plus the voter state that had been synced before a power
 *   failure.
 */
export type Memory = 'kept' | 'stale' | 'lost' | 'synced'
