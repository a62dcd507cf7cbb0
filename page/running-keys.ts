import { useRef, useState } from 'preact/hooks'
import { isLive, read, type RingStatus, type Status } from './data.ts'
import { usePolling } from './polling.ts'

/** The size of `/cluster` grows with the square of the members, so a larger cluster is not queried. */
export const MAX_QUERIED_MEMBERS = 50
const POLL_MS = 3_000
/** The response waits for a hung member until the request to that member has timed out. */
const TIMEOUT_MS = 15_000

/** The keys of one ring. A member is absent if it has not responded. */
export type RingKeys = ReadonlyMap<string, number | 'no list'>

const hasKeys = ({ runningKeys }: RingStatus): boolean => runningKeys !== undefined

/** Returns the keys that each member runs, for every ring on which this member has called `eachKey`. */
export function useRunningKeys(status: Status | undefined): ReadonlyMap<string, RingKeys> {
  const [peers, setPeers] = useState<readonly Status[]>([])
  const live = new Set(status?.members.filter(isLive).map(({ id }) => id))
  const rings = status?.rings.filter(hasKeys) ?? []
  const isNeeded = useRef(false)
  isNeeded.current = rings.length > 0 && live.size <= MAX_QUERIED_MEMBERS
  usePolling(async () => {
    if (!isNeeded.current) return 250
    const request = read<{ status?: Status }[]>('cluster', undefined, TIMEOUT_MS)
    const responses = await request.catch(() => undefined)
    if (responses) setPeers(responses.flatMap((response) => response.status ?? []))
    return POLL_MS
  })
  const others = peers.filter(({ id }) => isNeeded.current && live.has(id) && id !== status?.id)
  const statuses = status === undefined ? [] : [status, ...others]
  return new Map(rings.map(({ name }) => [name, keysOf(name, statuses)]))
}

function keysOf(name: string, statuses: readonly Status[]): RingKeys {
  const keys = new Map<string, number | 'no list'>()
  for (const { id, rings } of statuses) {
    const ring = rings.find((one) => one.name === name)
    const isOwner = ring?.shares.some((share) => share.id === id && share.owned > 0)
    if (isOwner && ring?.hasKeyList === false) keys.set(id, 'no list')
    else if (typeof ring?.runningKeys === 'number') keys.set(id, ring.runningKeys)
  }
  return keys
}
