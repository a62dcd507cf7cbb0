import t from 'tap'
import { searchAll, type Model } from '../../exhaustive/search.js'
import { copyOf, hashOf } from '../../exhaustive/snapshot.js'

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
