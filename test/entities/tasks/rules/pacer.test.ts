import t from 'tap'
import { Pacer } from '../../../../lib/entities/tasks/rules/pacer.js'

t.test('a due booking still counts after its host has left the ledger', async (t) => {
  const pacer = new Pacer(1)
  pacer.findGap([{ next: 1_000 }, { next: 2_000 }], 900, true)
  for (const now of [1_100, 1_300]) t.equal(pacer.findGap([], now, true), 2_000)
})

t.test('a host takes a gap only once it has earned its start', async (t) => {
  const [pacer, others] = [new Pacer(1), [{ last: 0, next: 3_000 }]]
  pacer.plan(pacer.findGap(others, 100, false)).confirm()
  t.equal(pacer.opensAt, 4_000)
  t.equal(pacer.findGap(others, 300, true), 1_000)
})

t.test('a host books again if its start becomes due before it is earned', async (t) => {
  const [pacer, others] = [new Pacer(1), [{ next: 2_000 }]]
  pacer.plan(1_000).confirm()
  t.equal(pacer.findGap(others, 1_100, true), 1_000)
  t.equal(pacer.findGap(others, 1_100, false), 3_000)
})

t.test('a host skips the gaps that precede the start that it is earning', async (t) => {
  const others = [{ last: 0, next: 2_000 }]
  t.equal(new Pacer(1).findGap(others, 900, true, 200), 1_100)
  t.equal(new Pacer(1).findGap(others, 900, true, 600), 3_000)
})
