import {
  type Participant,
  OwnershipProtocol,
  type OwnershipHost,
  RingMembers,
  type SlotWork,
} from '../../../lib/rings/ownership/index.js'
import { Ring } from '../../../lib/rings/placement/index.js'

export const nothing = (): void => {}

export type Host = OwnershipHost & SlotWork

/** An implementation of `OwnershipHost` and `SlotWork` whose methods do nothing. */
export const deaf: Host = {
  send: nothing,
  prepare: nothing,
  drain: nothing,
  acquired: nothing,
  raised: nothing,
  outbid: nothing,
  released: nothing,
  lost: nothing,
  conflict: nothing,
  refused: nothing,
  persist: nothing,
  hasPendingWrite: () => false,
  sendAfterPersist: nothing,
  votersChanged: nothing,
  bootstrappedWithout: nothing,
  wallMs: () => 1_000,
  random: () => 1,
}

export const ONE_VOTER = {
  mode: 'majority',
  voters: ['v'],
  stopAfterMs: 1_000,
  takeAfterMs: 1_500,
  intervalMs: 10,
  firstWaitMs: 0,
  aloneWaitMs: 0,
  fanout: 3,
} as const

export function rollOf(
  members: readonly Participant[],
  voters: readonly string[] = [],
): RingMembers {
  const ring = new Ring({ slots: 16 })
  const ringMembers = new RingMembers(ring, { suspectOwns: false, graceMs: 100, leaseMs: 0 })
  if (voters.length > 0) ringMembers.setVoters([voters])
  for (const _ of ringMembers.change(members));
  return ringMembers
}

export const enrolled = (id: string, more: Partial<Participant> = {}): Participant => {
  return { id, state: 'alive', part: 'in', ...more }
}

export function withOneVoter(host: Host, view: ReturnType<typeof rollOf>): OwnershipProtocol {
  const own = { id: 'a', incarnation: 1, slots: 16, options: ONE_VOTER }
  return new OwnershipProtocol({ host, work: host, view, ...own, now: 0 })
}
