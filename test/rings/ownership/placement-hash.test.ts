import t from 'tap'
import { PlacementHash } from '../../../lib/rings/ownership/placement-hash.js'
import type { RingMember } from '../../../lib/rings/placement/index.js'

t.test('the hash is the one that earlier releases show for the same placement', async (t) => {
  const members = [{ id: 'a' }, { id: 'b', weight: 2, zone: 'z', host: 'h' }]
  const restrictions = new Map([[5, new Set(['a'])]])
  t.equal(
    new PlacementHash().update(members, new Map([[3, 'b']]), restrictions),
    '678188a495e49631',
  )
})

t.test('the hash depends only on the latest update', async (t) => {
  const variants = (id: string): RingMember[][] => [
    [],
    [{ id }],
    [{ id, weight: 2 }],
    [{ id, zone: 'z' }],
    [{ id, host: 'z' }],
  ]
  const lists = variants('a').flatMap((a) => variants('b').map((b) => a.concat(b)))
  const expected = lists.map((list) => new PlacementHash().update(list))
  t.equal(new Set(expected).size, lists.length, 'every difference changes the hash')
  const hash = new PlacementHash()
  for (const before of lists) {
    const hashes = lists.map((list) => {
      hash.update(before, new Map([[0, 'a']]))
      return hash.update(list.toReversed())
    })
    t.strictSame(hashes, expected)
  }
})
