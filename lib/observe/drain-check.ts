import { countOf } from '../base/count-of.js'
import { badOption } from '../base/error.js'
import type { ClusterStatus, RingStatus } from '../index.js'

/**
 * Rejects a drain that cannot move the member's slots, or that would make calls fail. `drained` lists
 * the ids of all members whose weight the drain changes.
 * @throws GyreError `BAD_OPTION`
 */
export function checkDrain(status: ClusterStatus, drained: readonly string[]): void {
  for (const ring of status.rings) {
    const obstacle = obstacleIn(ring, status, drained)
    if (obstacle === undefined) continue
    const advice = 'or force the drain with gyre drain --force'
    throw badOption(`cannot drain "${status.id}", because ${obstacle}, ${advice}`)
  }
}

/** Returns the names of the rings whose slots would stay with the drained members. */
export function ringsWithoutHeir(status: ClusterStatus, drained: readonly string[]): string[] {
  return status.rings
    .filter((ring) => slotsOf(ring, drained) > 0 && heirsIn(ring, status, drained).length === 0)
    .map(({ name }) => name)
}

function obstacleIn(
  ring: RingStatus,
  status: ClusterStatus,
  drained: readonly string[],
): string | undefined {
  const count = slotsOf(ring, drained)
  if (count === 0) return undefined
  const [slots, heirs] = [countOf(count, 'slot'), heirsIn(ring, status, drained)]
  if (heirs.length === 0)
    return `no other member can take its ${slots} of ring "${ring.name}"; start or undrain another member of that ring first`
  // Any slot may contain migrated entities, because it is marked only once an older host has found one.
  const { version = 0 } = ring.shares.find(({ id }) => id === status.id) ?? {}
  if (heirs.some((heir) => (heir.version ?? 0) >= version)) return undefined
  return `no other available host runs version ${version} of "${ring.name}", so calls to the migrated entities in its ${slots} would fail; start another host with version ${version} first`
}

function slotsOf({ shares }: RingStatus, ids: readonly string[]): number {
  return shares.reduce((sum, { id, owned }) => sum + (ids.includes(id) ? owned : 0), 0)
}

/** A member without slots can be an heir too, because a ring may have fewer slots than members. */
function heirsIn(
  { name, shares }: RingStatus,
  { members }: ClusterStatus,
  drained: readonly string[],
): RingStatus['shares'] {
  const able = members.filter(({ id, state, weight, withdrawnFrom = [], leavingFrom = [] }) => {
    const isAbsent = drained.includes(id) || [...withdrawnFrom, ...leavingFrom].includes(name)
    return state === 'alive' && weight > 0 && !isAbsent
  })
  return shares.filter(({ id }) => able.some((member) => member.id === id))
}
