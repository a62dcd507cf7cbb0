import { existsSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join as pathTo } from 'node:path'
import type { Test } from 'tap'
import { joinCluster, type Cluster, type ClusterRing } from '../../lib/index.js'

// Members of a ring in mode majority, with what they keep across restarts.

export interface VotingNode {
  readonly cluster: Cluster
  readonly ring: ClusterRing
}

/** Longer than a busy machine may take over anything. */
export const RIGHTS = {
  mode: 'majority',
  slots: 16,
  stopAfterMs: 1_200,
  takeAfterMs: 1_600,
} as const

/**
 * Removed once the members have ended, which write there until then. In memory where there is such a folder:
 * a disk that other tests keep busy takes longer than an owner may wait for new voters.
 */
export function directory(t: Test): string {
  const parent = existsSync('/dev/shm') ? '/dev/shm' : tmpdir()
  const dir = mkdtempSync(pathTo(parent, 'gyre-voters-'))
  t.teardown(() => rmSync(dir, { recursive: true }))
  return dir
}

/** A member with the ring. `dir`: where it keeps its snapshot; without it, it forgets all. */
export async function votingNode(
  t: Test,
  id: string,
  voters: readonly string[],
  { dir, seed }: { readonly dir?: string; readonly seed?: VotingNode } = {},
): Promise<VotingNode> {
  const seeds = seed === undefined ? [] : [seed.cluster.self.endpoint]
  const snapshot = dir === undefined ? undefined : pathTo(dir, `${id}.json`)
  const cluster = await joinCluster({ id, seeds, snapshot, profile: 'local' })
  t.teardown(() => cluster.close())
  return { cluster, ring: cluster.ring('jobs', { ...RIGHTS, voters }) }
}
