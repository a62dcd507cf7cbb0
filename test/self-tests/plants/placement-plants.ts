import { RingMembers } from '../../../lib/rings/ownership/ring-members.js'
import { AVAILABLE, CALM } from './ring-plans.js'
import { replace, type Plant } from './plant.js'

// Injected bugs in the placement, which decides which member should own each slot.

/** Calls `corrupt` after every change of a ring's participants. */
function afterChange(corrupt: (ringMembers: RingMembers) => void): () => void {
  return replace(RingMembers, 'change', (change) => {
    return function* (members) {
      yield* change.call(this, members)
      corrupt(this)
    }
  })
}

export const PLACEMENT_PLANTS: readonly Plant[] = [
  {
    name: 'the-dead-stay-in',
    says: 'faulty members stay in the ring',
    finds: ['R3'],
    where: AVAILABLE,
    plant: () => {
      return replace(RingMembers, 'change', (change) => {
        return function (members) {
          const state = 'alive' as const
          const all = members.map((one) => (one.state === 'faulty' ? { ...one, state } : one))
          return change.call(this, all)
        }
      })
    },
  },
  {
    name: 'remembers-the-last',
    says: 'slot placement depends on the number of earlier membership changes',
    finds: ['R1'],
    where: CALM,
    plant: () => {
      const changes = new WeakMap<RingMembers, number>()
      return afterChange((ringMembers) => {
        const count = (changes.get(ringMembers) ?? 0) + 1
        changes.set(ringMembers, count)
        const held = ringMembers['ring']['held']
        if (count % 2 === 0) held.copyWithin(0, 2, 4)
      })
    },
  },
  {
    name: 'everything-moves',
    says: 'every membership change reassigns all slots',
    finds: ['R4'],
    where: CALM,
    plant: () => {
      return afterChange((ringMembers) => {
        const held = ringMembers['ring']['held']
        const by = 2 * ringMembers.participants.length
        const first = held.slice(0, by)
        held.copyWithin(0, by)
        held.set(first, held.length - by)
      })
    },
  },
  {
    name: 'one-hash-for-all',
    says: 'the member list hash does not change when members join or leave the ring',
    finds: ['R6'],
    where: AVAILABLE,
    plant: () => afterChange((ringMembers) => void (ringMembers.hash = 'same')),
  },
  {
    name: 'a-slot-for-nobody',
    says: 'one slot is never assigned to a member',
    finds: ['R2'],
    where: AVAILABLE,
    plant: () => afterChange((ringMembers) => void (ringMembers['ring']['held'][0] = 0xffff)),
  },
  {
    name: 'all-for-one',
    says: 'all slots are assigned to one member, regardless of the load bound',
    finds: ['R5'],
    where: AVAILABLE,
    plant: () =>
      afterChange(
        (ringMembers) => void ringMembers['ring']['held'].fill(ringMembers['ring']['held'][0]),
      ),
  },
]
