import t from 'tap'
import { OwnershipModel } from '../../../sim/exhaustive/ownership-model.js'
import { searchAll, type Model } from '../../../sim/exhaustive/search.js'
import { copyOf, hashOf } from '../../../sim/exhaustive/snapshot.js'
import { injectBug } from '../../../sim/plants/index.js'

const CALM = { steps: 3, lost: 0, doubled: 0, late: 0, disasters: 0 }
const once = { most: 40_000 }

t.test('a copy is independent of its original, and hashes depend only on contents', async (t) => {
  class Box {
    readonly items = new Map<string, unknown>([['a', { n: 1 }]])
    readonly marks = new Set([1, 2])
    readonly bytes = Uint8Array.of(1, 2)
    readonly list = [1n, 'x', true, undefined]
    self: unknown = this
    call = (): number => 1
  }
  const fixed = { never: 'copied' }
  const shared = new WeakSet([fixed])
  const box = Object.assign(new Box(), { fixed })
  const copy = copyOf(box, shared)
  t.ok(copy instanceof Box && copy.self === copy && copy.fixed === fixed && copy.call === box.call)
  t.equal(hashOf(copy, shared), hashOf(box, shared))
  ;(copy.items.get('a') as { n: number }).n = 2
  t.same(box.items.get('a'), { n: 1 })
  t.not(hashOf(copy, shared), hashOf(box, shared))
  const [one, other] = [new Map([['a', 1]]), new Map([['b', 2]])]
  one.set('b', 2)
  other.set('a', 1)
  t.equal(
    hashOf(one, shared),
    hashOf(other, shared),
    'the hash does not depend on the insertion order',
  )
})

t.test('the search visits every state and reports the shortest path to a violation', async (t) => {
  const model: Model<{ n: number }> = {
    start: { n: 0 },
    copy: (state) => ({ ...state }),
    hash: ({ n }) => n,
    moves: ({ n }) => [
      ['one more', (state) => void (state.n = Math.min(9, n + 1))],
      ['twice', (state) => void (state.n = Math.min(9, 2 * n))],
    ],
    broken: ({ n }) => (n === limit ? `it is ${n}` : undefined),
  }
  let limit = 99
  t.match(searchAll(model, once), { states: 10, complete: true, failure: undefined })
  limit = 8
  const { failure } = searchAll(model, once)
  t.same(failure, { what: 'it is 8', path: ['one more', 'one more', 'twice', 'twice'] })
  t.match(searchAll(model, { most: 3 }), { complete: false })
  const throws = (): void => {
    throw new Error('a bug')
  }
  const buggy: typeof model = { ...model, moves: () => [['it breaks', throws]] }
  t.same(searchAll(buggy, once).failure, { what: 'Error: a bug', path: ['it breaks'] })
})

// This test explores only part of the state space. test/sim/exhaustive/ownership-search.slow.test.ts runs the complete
// search.
t.test('slot ownership is safe under many interleavings of events', async (t) => {
  const rough = { steps: 4, lost: 1, doubled: 1, late: 1, disasters: 1 }
  const { failure, depth } = searchAll(new OwnershipModel(rough), { ...once, most: 8_000 })
  t.equal(failure, undefined)
  t.ok(depth > 5)
})

t.test('the model reports a term that is lower than an earlier one', async (t) => {
  const model = new OwnershipModel(CALM)
  t.equal(model.broken(model.start), undefined)
  const later = { ...model.copy(model.start), lastTerm: 2n ** 62n }
  t.match(model.broken(later), /^R7: a owns the slot with ownership term/)
})

for (const [plant, bounds] of Object.entries({
  'votes-for-all': { ...CALM, disasters: 1 },
  'rights-without-end': { ...CALM, steps: 5, disasters: 1 },
  'takes-before-it-is-given': { ...CALM, steps: 4 },
})) {
  t.test(`the exhaustive search detects the injected bug ${plant}`, async (t) => {
    t.teardown(injectBug(plant))
    const { failure } = searchAll(new OwnershipModel(bounds), once)
    t.ok(failure, String(failure?.path.join(' · ')))
  })
}
