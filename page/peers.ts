// Some problems, such as failing workers, are known only to the member that has them.
import { useRef, useState } from 'preact/hooks'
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

/** Adds the problems that only other members report. The figures cover the stores of any cluster. */
export function withPeerTroubles(
  status: Status,
  peers: readonly Status[],
  types: readonly TypeFigures[],
): Status {
  const hosts = types.flatMap(({ members }) => members)
  // The status is more recent than the figures of the same member.
  const reports = [...hosts, ...peers.map(({ id, troubles }) => ({ member: id, troubles }))]
    .filter(({ member }) => member !== status.id)
    .flatMap(({ member, troubles }) => troubles.map((trouble) => ({ member, trouble })))
    .filter(({ trouble }) => !isKnownToAll(trouble))
  const keyOf = ({ code, ring }: Trouble): string => `${code} ${ring}`
  const troubles = [...status.troubles]
  for (const [key, group] of Map.groupBy(reports, ({ trouble }) => keyOf(trouble))) {
    if (status.troubles.some((own) => keyOf(own) === key)) continue
    // A single name would suggest that only one machine is affected.
    const members = [...new Set(group.map(({ member }) => member))].toSorted(compare)
    const names = members.length > MAX_NAMES ? `${members.length} members` : members.join(', ')
    const [{ trouble }] = group
    troubles.push({ ...trouble, message: `${trouble.message} (reported by ${names})`, members })
  }
  return { ...status, troubles: troubles.toSorted((a, b) => Number(b.urgent) - Number(a.urgent)) }
}
