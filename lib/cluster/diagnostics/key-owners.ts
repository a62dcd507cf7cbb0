import type { KeyOwner, KeyOwners } from '../../base/status/key-owner.js'
import type { MemberRoster } from '../members/member-roster.js'
import type { Messenger } from '../messages/messenger.js'
import type { ClusterRing } from '../rings/cluster-ring.js'
import type { RingRegistry } from '../rings/ring-registry.js'

/** The internal topic on which a member looks up a key for a peer that has not opened the ring. */
export const OWNERS_TOPIC = 'owners'

interface KeyOwnersDeps {
  readonly rings: Pick<RingRegistry, 'has' | 'of'>
  readonly roster: Pick<MemberRoster, 'live'>
  readonly messenger: Pick<Messenger, 'callInternal'>
}

/**
 * Finds the owner of a key for an operator. Resolves with undefined if no live member has opened the ring.
 * @throws GyreError `BAD_KEY`, or the error of the request to another member
 */
export async function findOwners(
  { rings, roster, messenger }: KeyOwnersDeps,
  name: string,
  key: string,
): Promise<KeyOwners | undefined> {
  if (rings.has(name)) return ownersIn(rings.of(name, {}), key)
  const host = roster
    .live()
    .find((one) => one.state === 'alive' && one.rings.some((part) => part.name === name))
  if (host === undefined) return undefined
  const response = await messenger.callInternal(
    host.id,
    OWNERS_TOPIC,
    Buffer.from(JSON.stringify([name, key])),
  )
  return JSON.parse(String(Buffer.from(response))) ?? undefined
}

export function handleOwnersRequest(rings: KeyOwnersDeps['rings'], body: Uint8Array): Uint8Array {
  const [name, key] = JSON.parse(String(Buffer.from(body)))
  return Buffer.from(JSON.stringify(rings.has(name) ? ownersIn(rings.of(name, {}), key) : null))
}

function ownersIn(ring: ClusterRing, key: string): KeyOwners {
  const isInteger = Number.isSafeInteger(Number(key)) && `${Number(key)}` === key
  return { ...ownerIn(ring, key), ...(isInteger && { asInteger: ownerIn(ring, Number(key)) }) }
}

/** `ring.owner` names the next owner of a slot that has none, which would mislead an operator. */
function ownerIn(ring: ClusterRing, key: string | number): KeyOwner {
  const [slot, owner] = [ring.slotOf(key), ring.owner(key)]
  if (owner === undefined || ring.slotOwners[slot] === '') return { key, slot }
  const { member, term, confidence } = owner
  return { key, slot, owner: member.id, endpoint: member.endpoint, term: `${term}`, confidence }
}
