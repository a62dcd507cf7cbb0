import t from 'tap'
import { Rng } from '../../../../lib/base/rng.js'
import { SlotRows } from '../../../../lib/entities/stores/replication/slot-rows.js'
import { rowOf } from './helpers.js'

t.test('the index on wakeAt agrees with a scan of the rows', async (t) => {
  const rng = new Rng(1)
  const rows = new SlotRows()
  const differences: number[] = []
  for (let step = 0; step < 5_000; step++) {
    const wakeAt = rng.below(4) === 0 ? undefined : rng.below(100)
    rows.put(`${rng.below(30)}`, rng.below(8) === 0 ? undefined : rowOf(`${step}`, wakeAt))
    if (step === 2_500) rows.clear()
    if (step % 200 > 10) continue
    const now = rng.below(110)
    const scanned = rows.keys().filter((key) => (rows.get(key)?.wakeAt ?? Infinity) <= now)
    if (`${rows.due(now).sort()}` !== `${scanned.sort()}`) differences.push(step)
  }
  t.same(differences, [])
})
