import t from 'tap'
import {
  atMost,
  deviation,
  near,
  onlyIf,
  ungated,
  within,
} from '../../../sim/experiments/experiment.js'
import { EXPERIMENTS, PLANTS } from '../../../sim/index.js'

// This file shrinks the failing runs of only a few injected bugs.
// test/sim/experiments/negative-controls.slow.test.ts does so for all injected bugs.
t.test('a small sweep detects each injected bug with the intended check', async (t) => {
  const controls = EXPERIMENTS.find(({ name }) => name === 'negative-controls')!
  const rows = await controls.measure({ ...controls.takes, shrinkEach: 60 }, 1)
  for (const { what, measured, gate, ok } of rows) t.ok(ok, `${what}: ${measured}, ${gate}`)
  t.ok(PLANTS.length >= 20 && rows.length === PLANTS.length + 1)
  const [missed] = await controls.measure({ seeds: 0, plants: 1, shrinkEach: 1 }, 1)
  t.match(missed, { measured: 'missed', ok: false })
})

t.test('every experiment passes with its reduced parameters', async (t) => {
  for (const { name, takes, tiny, measure } of EXPERIMENTS) {
    if (name === 'negative-controls') continue
    t.ok(
      Object.keys(tiny).every((key) => key in takes),
      name,
    )
    const rows = await measure({ ...takes, ...tiny }, 1)
    t.ok(rows.length > 0 && rows.every(({ measured }) => measured !== ''), name)
    for (const { what, measured, gate, ok } of rows) {
      t.ok(ok, `${name}: ${what}: ${measured}, ${gate}`)
    }
  }
})

t.test('result rows pass or fail according to their limits', async (t) => {
  t.match(within('a', 2, 2.05, 0.03), { ok: true, gate: '± 3.000 %', measured: '2.050' })
  t.notOk(within('a', 2, 2.07, 0.03).ok)
  t.notOk(near('a', 0, 0.01, 0.005).ok)
  t.match(atMost('a', 1e-6, 2e-6, 'x'), { ok: false, gate: '≤ 1.00e-6', expected: 'x' })
  t.match(ungated('a', 1_234.5), { ok: true, measured: '1234.5' })
  t.notOk(atMost('a', 1, NaN).ok)
  t.equal(deviation([1, 3]), 1)
  t.same([onlyIf(true, 3), onlyIf(false, 3)], [3, NaN])
})
