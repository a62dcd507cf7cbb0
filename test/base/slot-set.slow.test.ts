import t from 'tap'
import { SlotSet } from '../../lib/base/slot-set.js'
import { fc } from '../support/fast-check.js'

t.test('a set of slots behaves like a sorted Set', async (t) => {
  const steps = fc.tuple(fc.constantFrom('add', 'add', 'delete', 'pop'), fc.nat(70))
  const [set, model] = [new SlotSet(), new Set<number>()]
  const [actual, expected]: unknown[][] = [[], []]
  for (const [action, slot] of [['add', 65_535] as const, ...(await fc.sample(steps, 2_000))]) {
    if (action !== 'pop') for (const one of [set, model]) one[action](slot)
    else if (model.size > 0) {
      actual.push(set.pop())
      expected.push(Math.max(...model))
      model.delete(Math.max(...model))
    }
    const visited: number[] = []
    set.forEach((one) => visited.push(one))
    actual.push(`${set.size} ${set.has(slot)} ${visited}`)
    expected.push(`${model.size} ${model.has(slot)} ${[...model].sort((a, b) => a - b)}`)
  }
  t.same(actual, expected)
  set.forEach((slot) => set.delete(slot))
  t.strictSame(set, new SlotSet(), 'equal sets have equal fields')
})
