import { joinCluster, type Cluster, type ClusterOptions } from '../../lib/index.js'
import type { Test } from 'tap'
import { until } from './until.js'

// Helpers that start members on real sockets and close them when the test ends.

export async function join(t: Test, options: ClusterOptions = {}): Promise<Cluster> {
  const cluster = await joinCluster(options)
  t.teardown(() => cluster.close())
  return cluster
}

/**
 * Starts the members `m0`, `m1` and so on, with `m0` as the seed, and waits until they all see each
 * other.
 */
export async function cluster(
  t: Test,
  count: number,
  options: ClusterOptions = {},
): Promise<Cluster[]> {
  const first = await join(t, { id: 'm0', ...options })
  const seeds = [first.self.endpoint]
  const ids = Array.from({ length: count - 1 }, (_, i) => `m${i + 1}`)
  const rest = await Promise.all(ids.map((id) => join(t, { ...options, id, seeds })))
  const all = [first, ...rest]
  await until(() => all.every((one) => one.members.length === count))
  return all
}
