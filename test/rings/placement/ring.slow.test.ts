import t from 'tap'
import { diff, hashKey, Ring, type RingMember } from '../../../lib/rings/placement/index.js'
import { fc } from '../../support/fast-check.js'

const named = (...ids: string[]): { id: string }[] => ids.map((id) => ({ id }))
const many = (n: number): { id: string }[] => named(...Array.from({ length: n }, (_, i) => `m${i}`))

function ringOf(members: { id: string; weight?: number }[], options = {}): Ring {
  const ring = new Ring(options)
  ring.update(members)
  return ring
}

t.test(
  'after any changes, the replicas match those of a new ring with the same members',
  async () => {
    const step = fc.record({
      id: fc.integer({ min: 0, max: 20 }).map((i) => `m${i}`),
      weight: fc.constantFrom(0, 1, 1, 3, 0.25),
      zone: fc.constantFrom(undefined, 'a', 'b'),
      host: fc.constantFrom(undefined, 'x', 'y', 'z'),
    })
    const replicas = fc.constantFrom(2, 3, 4)
    await fc.assert(
      fc.property(replicas, fc.array(step, { minLength: 2, maxLength: 40 }), (count, steps) => {
        const options = { slots: 32, replicas: count }
        const ring = new Ring(options)
        const members = new Map<string, RingMember>()
        for (const member of steps) {
          members.set(member.id, member)
          ring.update(members.values())
        }
        const fresh = new Ring(options)
        fresh.update(members.values())
        for (let slot = 0; slot < 32; slot++) {
          if (`${ring.ownersOfSlot(slot)}` !== `${fresh.ownersOfSlot(slot)}`) return false
        }
        return true
      }),
      { numRuns: 200 },
    )
  },
)

t.test('any order of the same joins and leaves gives identical owners', async (t) => {
  const expected = ringOf(many(12), { slots: 256, loadBound: 1.1 }).assignment()
  const order = [...many(20).keys()]
  for (let round = 0; round < 100; round++) {
    const ring = new Ring({ slots: 256, loadBound: 1.1 })
    const present = new Set<number>()
    for (const i of shuffled(order, round)) {
      present.add(i)
      ring.update(named(...[...present].map((j) => `m${j}`)))
    }
    for (const i of shuffled(order, round + 1_000)) {
      if (i < 12) continue
      present.delete(i)
      ring.update(named(...[...present].map((j) => `m${j}`)))
    }
    if (diff(expected, ring.assignment()).length > 0) return t.fail(`round ${round}`)
  }
})

t.test('without the load bound, the balance matches that of rendezvous hashing', async (t) => {
  // With about 1,000 slots per member, the ratio of maximum to mean load is 1.05 for 10 members
  // (8,192 slots) and 1.08 for 100 members (65,536 slots).
  for (const [n, slots, most] of [
    [8, 8_192, 1.12],
    [64, 65_536, 1.15],
  ] as const) {
    const loads = [...ringOf(many(n), { slots, loadBound: Infinity }).loads().values()]
    const ratio = (Math.max(...loads) * n) / slots
    t.ok(ratio < most, `n = ${n}: max/mean ${ratio.toFixed(3)}`)
  }
})

function shuffled(items: readonly number[], seed: number): number[] {
  return items.toSorted((a, b) => hashKey(`${seed}:${a}`) - hashKey(`${seed}:${b}`))
}
