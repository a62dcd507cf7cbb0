import type { OwnershipProtocol } from '../../../lib/rings/ownership/index.js'
import type { CheckedWorld } from '../check.js'

/**
 * Returns true if enough voters are running for the slot to have an owner. In a ring without
 * voters, one running member is enough.
 */
export function canOwn(
  world: Pick<CheckedWorld, 'id' | 'running'>,
  members: readonly { readonly ownership: Pick<OwnershipProtocol, 'voterConfig'> }[],
  slot: number,
): boolean {
  const known = members.flatMap(({ ownership }) => ownership.voterConfig ?? [])
  const up = world.running().map((index) => world.id(index))
  if (known.length === 0) return up.length > 0
  const epoch = Math.max(...known.map(({ voters }) => voters.epoch))
  const latest = known.find(({ voters }) => voters.epoch === epoch)
  return (latest as (typeof known)[number]).votersOf(slot).every((voters) => {
    return 2 * voters.filter((id) => up.includes(id)).length > voters.length
  })
}
