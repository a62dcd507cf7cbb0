import t from 'tap'
import { EXPERIMENTS, PLANTS } from '../../../sim/index.js'

// This test finds every injected bug, but shrinks the failing runs of only a few.
// `npm run test:soak -- negative-controls` shrinks all of them.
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
