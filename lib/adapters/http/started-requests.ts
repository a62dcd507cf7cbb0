import { createHash } from 'node:crypto'
import { attached } from '../../base/package-copies.js'
import type { ClusterRing } from '../../index.js'

/** An id is remembered until at least this many newer requests have started. */
const MAX_IDS_PER_GENERATION = 10_000
/** The number of processes for which the latest forgotten request is remembered. */
const MAX_SENDERS = 10_000
const PREFIX_LENGTH = 10

/**
 * Returns an id that no other request of any process has. A random id would take longer to create,
 * and would change the random numbers that a simulated program receives.
 */
export function nextRequestId({ peers: { tokens } }: ClusterRing): string {
  const ids = attached(tokens, 'request ids', () => ({
    prefix: createHash('sha256').update(tokens.own).digest('base64url').slice(0, PREFIX_LENGTH),
    count: 0,
  }))
  return ids.prefix + (ids.count++).toString(36)
}

/**
 * Remembers the forwarded requests that are not idempotent, and whose handler has started. If a
 * connection breaks before `102 Processing` has arrived, the forwarding member retries the request
 * here, because the connection was usually stale. Only the owner knows whether that response was lost instead.
 */
export class StartedRequests {
  private newer = new Set<string>()
  private older = new Set<string>()
  /** The highest count of a forgotten id, by prefix, with the oldest prefix first. */
  private readonly forgotten = new Map<string, number>()

  has(id: string): boolean {
    return this.newer.has(id) || this.older.has(id)
  }

  /** Returns whether a request is so old that `has` proves nothing. */
  mayHaveForgotten(id: string): boolean {
    return countOf(id) <= (this.forgotten.get(id.slice(0, PREFIX_LENGTH)) ?? -1)
  }

  add(id: string): void {
    if (this.newer.add(id).size < MAX_IDS_PER_GENERATION) return
    const { forgotten } = this
    for (const old of this.older) {
      const prefix = old.slice(0, PREFIX_LENGTH)
      forgotten.set(prefix, Math.max(countOf(old), forgotten.get(prefix) ?? 0))
    }
    for (const prefix of forgotten.keys())
      if (forgotten.size > MAX_SENDERS) forgotten.delete(prefix)
    this.older = this.newer
    this.newer = new Set()
  }
}

function countOf(id: string): number {
  return Number.parseInt(id.slice(PREFIX_LENGTH), 36)
}
