import t from 'tap'
import { Rng } from '../../../../lib/base/rng.js'
import { SlotRows } from '../../../../lib/entities/stores/replication/slot-rows.js'
import { rowOf } from './helpers.js'

t.test('the index on wakeAt agrees with a scan of the rows', async (t) => {
  const rng = new Rng(1)
  const rows = new SlotRows()
  const differences: number[] = []
  for (let step = 0; step < 5_000; step++) {
    const wakeAt = rng.below(4) === 0 ? undefined : rng.below(2) * (rng.below(100) - 10)
    rows.put(`${rng.below(30)}`, rng.below(8) === 0 ? undefined : rowOf(`${step}`, wakeAt))
    if (step === 2_500) rows.clear()
    if (step % 200 > 10) continue
    const now = rng.below(120) - 20
    for (const from of [undefined, 0, 1, 50]) {
      const scanned = rows.keys().filter((key) => {
        const time = rows.get(key)?.wakeAt ?? Infinity
        return time <= now && time >= (from ?? time)
      })
      if (scanned.length > 0 && !rows.mayBeDue(now, from)) differences.push(step)
      if (`${rows.due(now, from).sort()}` !== `${scanned.sort()}`) differences.push(step)
    }
  }
  t.same(differences, [])
})

t.test('a slot whose rows all have the wake time 0 is skipped by a listing from 1', async (t) => {
  const rows = new SlotRows()
  t.same([rows.due(5), rows.quietUntil], [[], Infinity])
  rows.put('a', rowOf('1', 0))
  t.same([rows.mayBeDue(5), rows.mayBeDue(5, 1), rows.quietUntil], [true, false, 0])
})
