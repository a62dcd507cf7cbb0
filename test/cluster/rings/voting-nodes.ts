import { existsSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join as pathTo } from 'node:path'
import type { Test } from 'tap'
import {
  joinCluster,
  type Cluster,
  type ClusterRing,
  type ProfileName,
} from '../../../lib/index.js'

// Helpers that start members of a ring in `majority` mode, with snapshots that persist across
// restarts.

export interface VotingNode {
  readonly cluster: Cluster
  readonly ring: ClusterRing
}

interface VotingOptions {
  readonly dir?: string
  readonly seed?: VotingNode
  readonly lease?: object
  readonly profile?: ProfileName
}

/** Ring options whose lease times are longer than the usual delays on a busy machine. */
export const MAJORITY_OPTIONS = {
  mode: 'majority',
  slots: 16,
  stopAfterMs: 1_200,
  takeAfterMs: 1_600,
} as const

/** Returns a function that says whether this process has just stalled for a third of a short lease. */
function watchStalls(t: Test): () => boolean {
  const { stopAfterMs } = MAJORITY_OPTIONS
  let checkedAt = performance.now()
  let stalledAt = -Infinity
  const hasJustStalled = (): boolean => {
    const now = performance.now()
    if (now - checkedAt > stopAfterMs / 3) stalledAt = now
    checkedAt = now
    return now - stalledAt < stopAfterMs
  }
  const timer = setInterval(hasJustStalled, 20)
  t.teardown(() => clearInterval(timer))
  return hasJustStalled
}

/** Records the reason for every slot release from now on, except for leases that expire in a stall. */
export function recordReleases(t: Test, members: readonly VotingNode[]): string[] {
  const reasons: string[] = []
  const hasJustStalled = watchStalls(t)
  for (const { ring } of members) {
    ring.on('release', ({ reason }) => {
      const hasExpired = reason === 'minority' || reason === 'stalled'
      if (!hasExpired || !hasJustStalled()) reasons.push(reason)
    })
  }
  return reasons
}

/**
 * Creates a folder for snapshots, and removes it after the members that use it have stopped. The
 * folder is in memory if possible. On a disk that other tests keep busy, a write can take longer
 * than an owner is allowed to wait for new voters.
 */
export function directory(t: Test): string {
  const parent = existsSync('/dev/shm') ? '/dev/shm' : tmpdir()
  const dir = mkdtempSync(pathTo(parent, 'gyre-voters-'))
  t.teardown(() => rmSync(dir, { recursive: true }))
  return dir
}

/**
 * Starts a member and opens the ring. The member stores its snapshot in `dir`, and persists nothing
 * if `dir` is omitted.
 */
export async function votingNode(
  t: Test,
  id: string,
  voters: readonly string[],
  { dir, seed, lease, profile }: VotingOptions = {},
): Promise<VotingNode> {
  const seeds = seed === undefined ? [] : [seed.cluster.self.endpoint]
  const snapshot = dir === undefined ? undefined : pathTo(dir, `${id}.json`)
  const cluster = await joinCluster({ id, seeds, snapshot, profile })
  t.teardown(() => cluster.close())
  return { cluster, ring: cluster.ring('jobs', { ...MAJORITY_OPTIONS, ...lease, voters }) }
}
