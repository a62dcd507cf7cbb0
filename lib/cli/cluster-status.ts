import type { Endpoint } from '../base/endpoint.js'
import { errorMessage } from '../base/error.js'
import {
  type ClusterStatus,
  type MemberStatus,
  type OutsideOptions,
  askStatus,
  gatherReplies,
  readStatus,
} from '../cluster/index.js'
import { CONNECTION_FLAGS } from './admin/admin-client.js'
import { MemberClient } from './admin/member-client.js'

export const JSON_FLAGS: typeof CONNECTION_FLAGS & { readonly json: { readonly type: 'boolean' } } =
  {
    ...CONNECTION_FLAGS,
    json: { type: 'boolean' },
  }

/** Maximum number of members that are queried concurrently. */
const MAX_CONCURRENT_REQUESTS = 32

/** The statuses collected from the members of a cluster. */
export interface ClusterStatuses<T> {
  /** The full status of the member that was queried first. */
  readonly first: ClusterStatus
  /**
   * One entry for each member that responded, including the first member. Each entry is the value
   * that the `keep` callback of `fetchStatuses` extracted from that member's status.
   */
  readonly all: readonly T[]
  /** One line for each member that did not respond, with its id and the reason. */
  readonly silent: readonly string[]
}

/** Validates the status that an admin server has sent. */
function normaliseStatus(status: ClusterStatus): ClusterStatus {
  return readStatus(Buffer.from(JSON.stringify(status)), status.id)
}

/** Fetches the status of one member. @throws GyreError if the member cannot be queried */
export async function fetchStatus(
  member: MemberClient,
  options: OutsideOptions,
): Promise<ClusterStatus> {
  const ask = (endpoint: Endpoint): Promise<ClusterStatus> => askStatus(endpoint, options)
  const status = await member.ask(ask, 'status', 'members')
  return member.isAdminServer ? normaliseStatus(status) : status
}

/**
 * An entry in the admin server's `/cluster` response. It contains either a member's status or the
 * reason why the status could not be fetched.
 */
interface PageStatus {
  readonly member: string
  readonly status?: ClusterStatus
  readonly error?: string
}

/**
 * Fetches a member's status, and then the status of every other
 * live member. `keep` extracts the required fields from each status. The rest is discarded, because
 * a thousand full statuses would take 165 MB of memory.
 */
export async function fetchStatuses<T>(
  member: MemberClient,
  options: OutsideOptions,
  keep: (status: ClusterStatus) => T,
): Promise<ClusterStatuses<T>> {
  const first = await fetchStatus(member, options)
  const [all, silent]: [T[], string[]] = [[keep(first)], []]
  // A member that has shut down cannot query its former peers.
  if (first.phase === 'closed') return { first, all, silent }
  if (member.isAdminServer) {
    // Let the admin server query the other members, because this host may lack the route or the
    // keys to do so.
    const answers = (await member.admin.get('cluster')) as readonly PageStatus[]
    for (const { member: id, status, error } of answers) {
      if (status === undefined) silent.push(`${id}: ${error}`)
      else if (id !== first.id) all.push(keep(normaliseStatus(status)))
    }
    return { first, all, silent }
  }
  const own = await member.endpoint()
  const asked = first.members.filter(({ id, state }) => state === 'alive' && id !== first.id)
  const askOther = async ({ id, endpoint }: MemberStatus): Promise<void> => {
    // If this host cannot reach the member, ask the first member to relay the request.
    const status = await askStatus(endpoint, options).catch((error: unknown) => {
      const why = (): void => void silent.push(`${id}: ${errorMessage(error)}`)
      return askStatus(own, options, id).catch(why)
    })
    if (status) all.push(keep(status))
  }
  for await (const _ of gatherReplies(asked, askOther, MAX_CONCURRENT_REQUESTS, () => {}));
  return { first, all, silent }
}
