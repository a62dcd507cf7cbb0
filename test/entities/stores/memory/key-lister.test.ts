import t from 'tap'
import { KeyLister, firstKeys } from '../../../../lib/entities/stores/memory/key-lister.js'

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

t.test('a sweep is needed until one has missed no slot', async (t) => {
  const due = (_now: number, from = 0) => (from > 0 ? [] : ['waiting'])
  const view = { slots: [{ holders: ['self'] }] }
  const replica = { name: 'self', view, rows: [{ size: 1, mayBeDue: () => true, due }] }
  const membership = { live: ['self'] }
  const lister = new KeyLister({ handle() {} } as never, { replica, membership } as never)
  const poll = async () => {
    const from = lister.needsSweep ? undefined : 1
    return (await lister.page([0], { limit: 10, from }, 99)).keys.join()
  }
  t.same([await poll(), await poll()], ['waiting', ''])
  membership.live = []
  t.same([await poll(), lister.canList([0])], ['', false], 'the slot is skipped')
  membership.live = ['self']
  t.same([lister.canList([0]), lister.canList([1])], [true, false])
  t.same([await poll(), await poll()], ['waiting', ''])
  replica.view = { ...view }
  t.same([await poll(), await poll()], ['waiting', ''], 'a new view can bring other rows')
})
