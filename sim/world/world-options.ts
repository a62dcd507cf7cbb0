import type * as core from '../../lib/core/index.js'
import type { NetworkOptions } from '../network/network.js'
import type { Observer } from './observer.js'

/** Seconds between 2026-01-01 and the start of virtual time. */
export const EPOCH_SECONDS = 10_000_000
export interface WorldOptions {
  /** How many nodes: 1…100,000. */
  readonly nodes: number
  /**
   * The same seed gives the same run, byte for byte.
   * @default 1
   */
  readonly seed?: number
  /** @default 'lan' */
  readonly profile?: core.ProfileName
  /** Options of the protocol that differ from those of the profile. */
  readonly protocol?: Partial<core.ProtocolOptions>
  /** Latency and loss of the network; by default 0.5…1 ms one way, without loss. */
  readonly network?: NetworkOptions
  /**
   * `together`: all nodes run and know each other when time starts. `empty`: no process runs yet; see
   * `World.boot`.
   *
   * @default 'together'
   */
  readonly start?: 'together' | 'empty'
  /**
   * Extra processes for a prelude, whose indexes follow those of the nodes: first `members` of the cluster of
   * node 0, then `strangers`, which form a second cluster with the same name and no common seed.
   */
  readonly extras?: { readonly members: number; readonly strangers: number }
  /** Checks, measurements, exports. */
  readonly observers?: readonly Observer[]
  /**
   * Both give equal runs; `heap` exists to prove that.
   *
   * @default 'wheel'
   */
  readonly scheduler?: 'wheel' | 'heap'
  /**
   * How nodes that start together keep their tables: `shared`, in memory that grows with their
   * disagreements; or `dense`, each by itself as in production. Both give equal runs.
   *
   * @default 'shared'
   */
  readonly layout?: 'shared' | 'dense'
  /**
   * The name of each node's cluster. Clusters with different names share only the network.
   *
   * @default all in one
   */
  readonly clusterOf?: (index: number) => string
  /**
   * Whether processes look for members that they miss, as clusters do with their seeds; up to 256 nodes.
   *
   * @default true
   */
  readonly seeds?: boolean
  /**
   * The number of hosts: node i runs on host i mod `hosts`, on a port of its own.
   *
   * @default a host for each node
   */
  readonly hosts?: number
  /**
   * The id of each node.
   *
   * @default `node-<index>`
   */
  readonly idOf?: (index: number) => string
}

/**
 * State that a process finds on disk when it starts again: that of its end (`kept`), that of its last start
 * (`stale`), or nothing (`lost`). `synced`: as `stale`, and of the memory of voters all that had been
 * synced when the power failed.
 */
export type Memory = 'kept' | 'stale' | 'lost' | 'synced'
