import t from 'tap'
import type { OwnershipProtocol } from '../../../../lib/rings/ownership/index.js'
import {
  SlotOwnershipCheck,
  type CheckedMember,
} from '../../../../sim/checks/rings/slot-ownership-check.js'
import { World } from '../../../../sim/world/world.js'
import * as Partitions from '../../../../sim/network/partitions.js'
import * as Rules from '../../../../sim/network/rules.js'

/** Creates a fake ring member that claims to own the given slots. */
function actor(index: number, slots: readonly number[], term = 1n): CheckedMember {
  const heldSlots = new Map(slots.map((slot) => [slot, { slot, term }]))
  const claims = { holder: () => `node-${index}` }
  const ownership = { heldSlots, claims } as unknown as OwnershipProtocol
  const ring = { ownerOfSlot: () => 'node-0', loads: () => new Map([['node-0', 4]]) }
  const ringMembers = { isUnannounced: () => false }
  return {
    index,
    id: `node-${index}`,
    ownership,
    ring,
    ringMembers,
    acts: (slot) => heldSlots.has(slot),
  }
}

function checked(isExclusive: boolean, actors: readonly CheckedMember[], nodes = 4) {
  const found: string[] = []
  const world = new World({ nodes })
  const scene = {
    world,
    slots: 4,
    isExclusive,
    isFaultFree: false,
    ownedMs: 10_000,
    members: () => actors,
  }
  const check = new SlotOwnershipCheck(
    scene,
    (name, one, other) => void found.push(`${name} ${one} ${other}`),
  )
  return { check, world, found }
}

t.test('sampling detects two active owners of a slot, and a term that has decreased', async (t) => {
  const [one, other] = [actor(0, [1], 9n), actor(2, [1, 3], 5n)]
  const { check, found } = checked(true, [one, other])
  check.acquired(one, [1], 9n, undefined, 'join')
  check.sample()
  t.same(found, ['R8 2 0', 'R7 2 -1'])
})

t.test(
  'a takeover or a lasting overlap between members that were never partitioned is reported',
  async (t) => {
    const [one, other] = [actor(0, [1]), actor(2, [1])]
    const { check, world, found } = checked(false, [one, other])
    for (let second = 0; second < 5; second++) {
      world.run(1_000)
      check.second()
    }
    check.acquired(one, [1], 1n, undefined, 'join')
    check.acquired(other, [1], 2n, 'node-0', 'failure')
    t.same(found, ['R14 2 0'])
    check.sample()
    t.equal(found.length, 1, 'a brief overlap is tolerated')
    world.run(3_500)
    check.sample()
    t.same(found, ['R14 2 0', 'R15 0 2'])
    check.gone(one)
    check.acquired(one, [1], 3n, undefined, 'join')
    check.sample()
    t.equal(found.length, 2, 'a restarted owner starts a new period of ownership')
  },
)

t.test('a withdrawal excuses a takeover briefly, and an overlap for one exchange', async (t) => {
  /** Node 2 takes a slot from node 0, which has returned `returnedMs` earlier. */
  function foundAfter(returnedMs: number, overlapMs: number, hasRival = false) {
    const [one, other] = [actor(0, [1]), actor(2, [1])]
    const { check, world, found } = checked(false, [one, other])
    function run(ms: number) {
      for (; ms > 0; ms -= 1_000) {
        world.run(1_000)
        check.sample()
        check.second()
      }
    }
    check.acquired(one, [0, 1, 2, 3], 1n, undefined, 'join')
    one.ringMembers.isUnannounced = () => true
    run(5_000)
    one.ringMembers.isUnannounced = () => false
    run(returnedMs)
    check.acquired(other, [1], 2n, 'node-0', 'failure')
    if (hasRival) check.acquired(actor(3, [1]), [1], 3n, 'node-0', 'failure')
    run(overlapMs)
    return [...new Set(found.map((text) => text.slice(0, 3)))].toSorted()
  }
  t.same(foundAfter(2_000, 29_000), [])
  t.same(foundAfter(2_000, 31_000), ['R15', 'R18'])
  t.same(foundAfter(2_000, 4_000, true), ['R15', 'R18'], 'a second successor is not excused')
  t.same(foundAfter(3_000, 4_000), ['R14', 'R15', 'R18'])
})

t.test(
  'large simulations do not track connectivity, so a takeover or an overlap is not reported',
  async (t) => {
    const [one, other] = [actor(0, [1]), actor(2, [1])]
    const { check, world, found } = checked(false, [one, other], 65)
    check.acquired(one, [1], 1n, undefined, 'join')
    check.acquired(other, [1], 2n, 'node-0', 'failure')
    world.run(7_500)
    check.sample()
    t.same(found, [])
  },
)

t.test(
  'an owner that yields to a higher claim must have been notified of the conflict',
  async (t) => {
    const one = actor(0, [1])
    const { check, found } = checked(false, [one])
    const slots = [{ slot: 1, term: 1n, since: 0 }] as never
    check.contested(1)
    check.released(one, slots, 'superseded', 'node-2')
    check.second()
    t.same(found, [])
    check.released(one, [{ slot: 2, term: 1n }] as never, 'superseded', 'node-2')
    check.second()
    check.second()
    t.same(found, ['R16 -1 -1'])
    t.equal(check.figures.conflicts, 1)
  },
)

t.test(
  'every slot must have exactly one owner while all members can reach each other',
  async (t) => {
    /** Returns the violations that are reported after slot 1 has had these owners for 12 s. */
    const foundWith = (owners: readonly number[], spoil: (world: World) => void = () => {}) => {
      const actors = owners.map((index) => actor(index, [1]))
      const { check, world, found } = checked(false, actors.length > 0 ? actors : [actor(0, [])])
      spoil(world)
      check.sample()
      for (const slot of [0, 2, 3]) check.acquired(actor(3, []), [slot], 1n, undefined, 'join')
      for (const one of actors) check.acquired(one, [1], 1n, undefined, 'join')
      for (let second = 0; second < 12; second++) {
        world.run(1_000)
        check.second()
      }
      check.ownerNotFound(2, 1, 5_000)
      check.ownerNotFound(2, 1, 1_500)
      return [...new Set(found)]
    }
    const links = { from: [0], to: [1], ways: 'both' } as const
    t.same(foundWith([]), ['R18 -1 -1'])
    t.same(foundWith([0, 2]), ['R18 0 2'])
    t.same(foundWith([0]), ['R19 2 0'], 'a request detects the wrong owner')
    const apart = ({ network }: World) => network.add(Rules.cut(links))
    t.same(
      foundWith([], apart),
      ['R18 -1 -1'],
      'two members that reach each other via a third are still checked',
    )
    const alone = ({ network }: World) => network.add(Partitions.isolate(3, 'in'))
    t.same(foundWith([], alone), [])
    t.same(
      foundWith([], ({ network }) => network.add(Rules.lose(0.5))),
      [],
      'nothing is reported while packet loss makes reachability uncertain',
    )
    t.same(
      foundWith([], ({ network }) => network.add(Rules.blockUdp(links))),
      ['R18 -1 -1'],
    )
    t.same(
      foundWith([], (world) => world.stall(2, 5_000)),
      [],
    )
    t.same(
      foundWith([], (world) => world.noteFault('slow', [2], true)),
      [],
    )
    const hide = (world: World) => world.noteFault('address', [0, 1], true)
    t.same(
      foundWith([], hide),
      ['R18 -1 -1'],
      'members with a wrong address can still reach the others',
    )
    const change = (world: World): void => {
      hide(world)
      world.at(5_000, () => world.noteFault('address', [0, 1], false))
    }
    t.same(foundWith([], change), [])
  },
)
