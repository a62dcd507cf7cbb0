import t from 'tap'
import { firstKeys } from '../../../../lib/entities/stores/memory/key-lister.js'

t.test('the keys of a page are the same as after sorting all keys', async (t) => {
  const shuffled = Array.from({ length: 101 }, (_, index) => `${(index * 37) % 101}`)
  const sorted = shuffled.toSorted()
  for (const keys of [shuffled, sorted, sorted.toReversed()]) {
    for (const count of [1, 7, 200]) {
      const starts = [undefined, ...sorted]
      const pages = starts.map((start) => firstKeys(keys, start, count).join())
      t.strictSame(
        pages,
        starts.map((_, index) => sorted.slice(index, index + count).join()),
      )
    }
  }
})
