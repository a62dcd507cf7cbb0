import t from 'tap'
import { RankedHeap } from '../../../../lib/entities/tasks/owner/ranked-heap.js'

t.test('a heap agrees with a sorted list after additions, removals and changes', async (t) => {
  const heap = new RankedHeap<{ rank: number; order: number; position: number }>()
  const list: (typeof heap.first)[] = []
  let state = 1
  const below = (limit: number): number => (state = (state * 48_271) % 2_147_483_647) % limit
  const differences: number[] = []
  for (let order = 0; order < 3_000; order++) {
    const action = list.length === 0 ? 0 : below(order < 1_500 ? 4 : 8)
    const item = list[below(list.length || 1)]
    if (action < 2) heap.add(list[list.push({ rank: below(20), order, position: 0 }) - 1])
    else if (action === 2) heap.update(Object.assign(item, { rank: below(20) }))
    else heap.delete(list.splice(list.indexOf(item), 1)[0])
    list.sort((one, other) => one.rank - other.rank || one.order - other.order)
    const lowest = heap.lowest(32)
    const isSame = lowest.every((one, at) => one === list[at]) && heap.first === list[0]
    if (!isSame || lowest.length !== Math.min(32, list.length)) differences.push(order)
  }
  t.same(differences, [])
})
