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
import { MemberClient } from './admin/member-client.js'

/** Flags of the commands that ask a member over its own port, or its page. */
export const MEMBER_FLAGS = {
  member: { type: 'string' },
  at: { type: 'string' },
  'key-file': { type: 'string' },
  cluster: { type: 'string' },
} as const

export const JSON_FLAGS: typeof MEMBER_FLAGS & { readonly json: { readonly type: 'boolean' } } = {
  ...MEMBER_FLAGS,
  json: { type: 'boolean' },
}

/** Members that are asked at one time. */
const MAX_CONCURRENT_REQUESTS = 32

/** Answers of the members of a cluster. */
export interface ClusterStatuses<T> {
  /** The member that was asked first. */
  readonly first: ClusterStatus
  /** The parts of the answers that are kept, that of the first included. */
  readonly all: readonly T[]
  /** Members that have not answered, each with the reason. */
  readonly silent: readonly string[]
}

/** Reads a status as a page tells it: that of an earlier release has fewer fields. */
function normaliseStatus(status: ClusterStatus): ClusterStatus {
  return readStatus(Buffer.from(JSON.stringify(status)), status.id)
}

/** The status of a member. @throws GyreError as `AskedMember.ask` */
export async function fetchStatus(
  member: MemberClient,
  options: OutsideOptions,
): Promise<ClusterStatus> {
  const ask = (endpoint: Endpoint): Promise<ClusterStatus> => askStatus(endpoint, options)
  const status = await member.ask(ask, 'status', 'members')
  return member.isAdminServer ? normaliseStatus(status) : status
}

/** The status of a member, or why there is none, as a page tells it. */
interface PageStatus {
  readonly member: string
  readonly status?: ClusterStatus
  readonly error?: string
}

/**
 * Asks a member for its status and, with `isForAll`, all others that it knows to be alive. `keep` takes what
 * is needed of each status: a thousand whole ones would take 165 MB.
 */
export async function fetchStatuses<T>(
  member: MemberClient,
  options: OutsideOptions,
  includeOthers: boolean,
  keep: (status: ClusterStatus) => T,
): Promise<ClusterStatuses<T>> {
  const first = await fetchStatus(member, options)
  const [all, silent]: [T[], string[]] = [[keep(first)], []]
  if (member.isAdminServer) {
    // Behind a page members ask each other: this host may not reach them, nor have their keys.
    const answers = includeOthers
      ? ((await member.admin.get('cluster')) as readonly PageStatus[])
      : []
    for (const { member: id, status, error } of answers) {
      if (status === undefined) silent.push(`${id}: ${error}`)
      else if (id !== first.id) all.push(keep(normaliseStatus(status)))
    }
    return { first, all, silent }
  }
  const own = await member.endpoint()
  const asked = first.members.filter(({ id, state }) => {
    return includeOthers && state === 'alive' && id !== first.id
  })
  const askOther = async ({ id, endpoint }: MemberStatus): Promise<void> => {
    // Another member may reach it where this host does not.
    const status = await askStatus(endpoint, options).catch((error: unknown) => {
      const why = (): void => void silent.push(`${id}: ${errorMessage(error)}`)
      return askStatus(own, options, id).catch(why)
    })
    if (status) all.push(keep(status))
  }
  for await (const _ of gatherReplies(asked, askOther, MAX_CONCURRENT_REQUESTS, () => {}));
  return { first, all, silent }
}
