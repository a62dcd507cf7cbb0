import { Ring } from '../../../lib/rings/placement/index.js'
import { draw } from '../../../sim/network/draw.js'
import * as E from './experiment.js'

// Measures how evenly the ring distributes slots, and how many extra moves the load bound causes.

function ringOf(count: number, options: ConstructorParameters<typeof Ring>[0], salt: number): Ring {
  const ring = new Ring(options)
  ring.update(Array.from({ length: count }, (_, i) => ({ id: `member-${salt}-${i}` })))
  return ring
}

/** Returns the number of slots that each member owns. */
function shares(ring: Ring): number[] {
  return [...ring.loads().values()]
}

export const balance: E.Experiment = {
  name: 'ring-balance',
  says: 'measures how evenly slots are distributed across members, with and without the load bound',
  source: 'theoretical model: relative deviation √((n−1)/(nV+1)) for n members with V slots each',
  expected:
    'without the load bound, the deviation in load matches the theoretical model; with the bound, no member owns more than 1.25 times its fair share of slots, rounded up',
  takes: { trials: 20, largest: 1_000 },
  tiny: { trials: 2, largest: 10 },
  measure({ trials, largest }, seed) {
    const sizes = [10, 100, 1_000].filter((nodes) => nodes <= largest)
    return sizes.flatMap((nodes) =>
      [1_024, 65_536].flatMap((slots) => {
        const spreads: number[] = []
        let greatest = 0
        for (let trial = 0; trial < trials; trial++) {
          const salt = seed * 1_000 + trial
          const free = shares(ringOf(nodes, { slots, loadBound: Infinity }, salt))
          spreads.push(E.deviation(free) / (slots / nodes))
          const bound = shares(ringOf(nodes, { slots }, salt))
          greatest = Math.max(greatest, Math.max(...bound) / (slots / nodes))
        }
        const part = slots / nodes
        // Each slot independently goes to the member with the highest hash score, so a member's
        // slot count follows a binomial distribution.
        const expected = Math.sqrt((nodes - 1) / (nodes * part))
        const spread = (3 * expected) / Math.sqrt(2 * nodes * trials)
        return [
          E.near(
            `${nodes} nodes, ${part.toFixed(1)} slots per node: relative standard deviation of the load`,
            expected,
            E.mean(spreads),
            spread + 0.05 * expected,
          ),
          E.atMost(
            `${nodes} nodes, ${part.toFixed(1)} slots per node: ratio of maximum to mean load (load bound enabled)`,
            Math.ceil(1.25 * part) / part,
            greatest,
          ),
        ]
      }),
    )
  },
}

export const bound: E.Experiment = {
  name: 'ring-bound',
  says: 'measures how many slots the load bound displaces from their preferred member, and how many extra slot moves the bound causes',
  source: 'theoretical model',
  expected:
    'a load bound of 1.25 displaces 0.15 % of the slots and increases the number of slot moves by at most 2 %',
  takes: { nodes: 100, slots: 65_536, leaves: 10 },
  tiny: { nodes: 20, slots: 4_096, leaves: 3 },
  measure({ nodes, slots, leaves }, seed) {
    return [1.05, 1.1, 1.25, 1.5].flatMap((loadBound) => {
      const free = ringOf(nodes, { slots, loadBound: Infinity }, seed)
      const ring = ringOf(nodes, { slots, loadBound }, seed)
      const owners = (of: Ring): string[] =>
        Array.from({ length: slots }, (_, s) => of.ownersOfSlot(s)[0])
      const [first, held] = [owners(free), owners(ring)]
      const off = held.filter((owner, slot) => owner !== first[slot]).length / slots
      let [moved, owed] = [0, 0]
      let before = held
      for (let gone = 1; gone <= leaves; gone++) {
        const leaver = `member-${seed}-${gone - 1}`
        const members = ring.members.filter((id) => id !== leaver)
        ring.update(members.map((id) => ({ id })))
        const after = owners(ring)
        moved += after.filter((owner, slot) => owner !== before[slot]).length
        owed += before.filter((owner) => owner === leaver).length
        before = after
      }
      const cap = Math.ceil((loadBound * slots) / (nodes - leaves))
      return [
        E.atMost(
          `load bound ${loadBound}: maximum number of slots on one member`,
          cap,
          Math.max(...shares(ring)),
        ),
        loadBound === 1.25
          ? E.atMost(`load bound ${loadBound}: displaced slots (%)`, 0.165, 100 * off, '0.15')
          : E.ungated(`load bound ${loadBound}: displaced slots (%)`, 100 * off),
        loadBound === 1.25
          ? E.atMost(
              `load bound ${loadBound}: extra slot moves as a fraction of the necessary moves`,
              0.022,
              moved / owed - 1,
              '.02',
            )
          : E.ungated(
              `load bound ${loadBound}: extra slot moves as a fraction of the necessary moves`,
              moved / owed - 1,
            ),
      ]
    })
  },
}

export const order: E.Experiment = {
  name: 'ring-order',
  says: 'checks that slot placement does not depend on the order of joins and leaves',
  source: 'gyre',
  expected: 'every order of joins and leaves produces the same slot placement',
  takes: { orders: 1_000 },
  tiny: { orders: 30 },
  measure({ orders }, seed) {
    const owners = new Set<string>()
    for (let turn = 0; turn < orders; turn++) {
      const ids = Array.from({ length: 12 }, (_, i) => `member-${i}`)
      const by = (id: string): number => draw(seed, turn, Number(id.slice(7)), 0, 0)
      const shuffled = ids.toSorted((a, b) => by(a) - by(b))
      const ring = new Ring({ slots: 256 })
      const present = new Set<string>()
      for (const id of [...shuffled, ...shuffled.filter((one) => Number(one.slice(7)) % 3 === 0)]) {
        if (!present.delete(id)) present.add(id)
        ring.update([...present].map((one) => ({ id: one })))
      }
      owners.add(Array.from({ length: 256 }, (_, slot) => ring.ownersOfSlot(slot)[0]).join())
    }
    return [E.near('distinct placements', 1, owners.size, 0)]
  },
}
