import t from 'tap'
import { EXPERIMENTS } from '../../experiments/index.js'
import { PLANTS } from '../../plants/index.js'
import { checkExperiments, SAFETY_EXPERIMENTS } from './reduced-runs.js'

// This test finds every injected bug, but shrinks the failing runs of only a few.
// `npm run test:soak -- built-ins negative-controls` shrinks all of them.
t.test('a small sweep detects each injected bug with the intended check', async (t) => {
  const controls = EXPERIMENTS.find(({ name }) => name === 'negative-controls')!
  const rows = await controls.measure({ ...controls.takes, shrinkEach: 60 }, 1)
  for (const { what, measured, gate, ok } of rows) t.ok(ok, `${what}: ${measured}, ${gate}`)
  t.ok(PLANTS.length >= 20 && rows.length === PLANTS.length + 1)
  const [missed] = await controls.measure({ seeds: 0, plants: 1, shrinkEach: 1 }, 1)
  t.match(missed, { measured: 'missed', ok: false })
})

t.test('the experiments on ownership and client histories pass', (t) => {
  return checkExperiments(t, SAFETY_EXPERIMENTS)
})
