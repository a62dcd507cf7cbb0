// Some problems, such as failing workers, are known only to the member that has them.
import { useRef, useState } from 'preact/hooks'
import {
  type SharedProblem,
  describeParts,
  sharedProblems,
} from '../lib/base/status/shared-problems.ts'
import { compare, isLive, read, type Status, type Trouble } from './data.ts'
import { FAILURES, type TypeFigures } from './entity-figures.ts'
import { usePolling } from './polling.ts'

/** The size of `/cluster` grows with the square of the members, so a larger cluster is not queried. */
export const MAX_QUERIED_MEMBERS = 50
const POLL_MS = 3_000
/** The response waits for a hung member until the request to that member has timed out. */
const TIMEOUT_MS = 15_000
const MAX_NAMES = 4

export function hasTooManyPeers({ members }: Status): boolean {
  return members.filter(isLive).length > MAX_QUERIED_MEMBERS
}

/** Returns the latest statuses of the other live members. */
export function usePeers(status: Status | undefined): readonly Status[] {
  const [peers, setPeers] = useState<readonly Status[]>([])
  const live = new Set(status?.members.filter(isLive).map(({ id }) => id))
  const isNeeded = useRef(false)
  isNeeded.current = live.size > 1 && live.size <= MAX_QUERIED_MEMBERS
  usePolling(async () => {
    if (!isNeeded.current) return 250
    const request = read<{ status?: Status }[]>('cluster', undefined, TIMEOUT_MS)
    const responses = await request.catch(() => undefined)
    if (responses) setPeers(responses.flatMap((response) => response.status ?? []))
    return POLL_MS
  }, true)
  return peers.filter(({ id }) => isNeeded.current && live.has(id) && id !== status?.id)
}

/** A member's own status covers the membership, and the entities that are failing on other members. */
function isKnownToAll({ code }: Trouble): boolean {
  return code in FAILURES || code === 'MEMBERS_FAULTY' || code === 'MEMBERS_SUSPECT'
}

/** Merges the problems of all members. The figures cover the stores of a cluster of any size. */
export function withPeerTroubles(
  status: Status,
  peers: readonly Status[],
  types: readonly TypeFigures[],
): Status {
  // A member's status contains the problems in its figures too.
  const hosts = types
    .flatMap(({ members }) => members)
    .filter(({ member }) => ![status, ...peers].some(({ id }) => id === member))
    .map(({ member, troubles }) => ({ id: member, troubles }))
  const others = [...peers, ...hosts]
    .map(({ id, troubles }) => ({ id, troubles: troubles.filter((one) => !isKnownToAll(one)) }))
    .toSorted((one, other) => compare(one.id, other.id))
  const troubles = sharedProblems([status, ...others]).map((one) => withReporters(one, status.id))
  const sorted = troubles.toSorted((a, b) => Number(b.urgent) - Number(a.urgent))
  // The page shows only the first few problems, so each kind precedes all further variants.
  const kinds = [...Map.groupBy(sorted, ({ code, ring }) => `${code} ${ring}`).values()]
  const variants = kinds.flatMap((kind) => kind.slice(1))
  return { ...status, troubles: [...kinds.map(([first]) => first), ...variants] }
}

/** Names the members that report a problem. A long list would fill the headline, so it is shown below. */
function withReporters(
  { trouble, reporters, parts }: SharedProblem<Trouble>,
  self: string,
): Trouble {
  const ids = [...new Set(reporters)].toSorted(compare)
  // A schedule belongs to no member, so a name would blame the host that happens to know first.
  if (trouble.code.startsWith('SCHEDULES_') || ids.every((id) => id === self)) return trouble
  if (ids.includes(self) && trouble.members.length > 0)
    return { ...trouble, details: `Reported by ${ids.join(', ')}.` }
  const list = parts.length > 0 ? describeParts(parts) : ids.join(', ')
  const isLong = ids.length > MAX_NAMES
  const short = parts.length > 0 ? list : `reported by ${list}`
  const example = parts.find(({ keys }) => keys !== '')
  const details = [
    isLong && `Members: ${list}.`,
    example && `On ${example.id}, ${example.keys}.`,
  ].filter(Boolean)
  return {
    ...trouble,
    message: `${trouble.message} (${isLong ? `reported by ${ids.length} members` : short})`,
    members: trouble.members.length > 0 ? trouble.members : ids,
    details: details.join(' '),
  }
}
