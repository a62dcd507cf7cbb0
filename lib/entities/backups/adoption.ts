import { errorMessage, type GyreError } from '../../base/error.js'
import { attached } from '../../base/package-copies.js'
import type { Cluster, ClusterRing } from '../../index.js'

// A host that is refused is missing from its ring, so an adoption addresses every member.

const TOPIC = 'gyre:entities.adopt'
/** It is shorter than the time limit of the admin client. */
const TIMEOUT_MS = 12_000

/** The result of `adoptEntities`. */
export interface AdoptionResult {
  /** The types that belonged to another cluster, each with the name of that cluster. */
  readonly adopted: readonly { readonly type: string; readonly from: string }[]
  /** The members that have not responded, or that could not adopt one of their types. */
  readonly failed: readonly { readonly member: string; readonly error: string }[]
}

/** Adopts one type, and resolves with the name of the other cluster to which it belonged, if any. */
type Adopt = () => Promise<string | undefined>

function adoptersOf(cluster: Cluster): Map<string, Adopt> {
  return attached(cluster, 'entity adopters', () => new Map())
}

/** Includes the type that uses this ring in adoptions, until the ring closes. */
export function addAdopter(cluster: Cluster, ring: ClusterRing, adopt: Adopt): void {
  attached(cluster, 'adoption handler', () => {
    return cluster.handle(TOPIC, async () => Buffer.from(JSON.stringify(await adoptOwn(cluster))))
  })
  adoptersOf(cluster).set(ring.name, adopt)
  ring.once('closed', () => void adoptersOf(cluster).delete(ring.name))
}

/**
 * Gives the stored entities of all types that the running members host to this cluster, after the
 * cluster has been renamed or its database has been copied. The hosts of the former cluster are refused
 * from their next start. Call this function once from an operator's script, and never when a service
 * starts, because a service with the wrong database would then take over another cluster's data.
 *
 * @example
 * const { adopted, failed } = await adoptEntities(cluster)
 */
export async function adoptEntities(cluster: Cluster): Promise<AdoptionResult> {
  const others = cluster.members.filter(({ isSelf }) => !isSelf)
  return merge(
    await Promise.all([adoptOwn(cluster), ...others.map(({ id }) => relay(cluster, id))]),
  )
}

async function adoptOwn(cluster: Cluster): Promise<AdoptionResult> {
  const results = [...adoptersOf(cluster)].map(async ([type, adopt]) => {
    try {
      const from = await adopt()
      return { adopted: from === undefined ? [] : [{ type, from }], failed: [] }
    } catch (error) {
      return failure(cluster.id, error)
    }
  })
  return merge(await Promise.all(results))
}

async function relay(cluster: Cluster, id: string): Promise<AdoptionResult> {
  try {
    const response = await cluster.request(id, TOPIC, new Uint8Array(0), { timeoutMs: TIMEOUT_MS })
    return merge([JSON.parse(String(Buffer.from(response)))])
  } catch (error) {
    // A member that keeps no type in a database has no handler.
    return (error as GyreError).code === 'NO_HANDLER' ? merge([]) : failure(id, error)
  }
}

function failure(member: string, error: unknown): AdoptionResult {
  return { adopted: [], failed: [{ member, error: errorMessage(error) }] }
}

function merge(results: readonly AdoptionResult[]): AdoptionResult {
  return {
    adopted: results.flatMap(({ adopted }) => adopted),
    failed: results.flatMap(({ failed }) => failed),
  }
}
