import type { RingStatus, Status } from './data.ts'

/** The keys of one ring. A member is absent if it has not responded. */
export type RingKeys = ReadonlyMap<string, number | 'no list'>

const hasKeys = ({ runningKeys }: RingStatus): boolean => runningKeys !== undefined

/** Returns the keys that each member runs, for every ring on which this member has called `eachKey`. */
export function runningKeysOf(
  status: Status,
  peers: readonly Status[],
): ReadonlyMap<string, RingKeys> {
  const rings = status.rings.filter(hasKeys)
  return new Map(rings.map(({ name }) => [name, keysOf(name, [status, ...peers])]))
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
