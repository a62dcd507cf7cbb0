import t from 'tap'
import { bugNamed, catalogue } from '../../../sim/runs/catalogue.js'
import { registerSelfTests } from '../register.js'
import { CHECKS } from '../../soak/checks.js'

t.test('the simulator finds a registered bug by its name', async (t) => {
  registerSelfTests()
  t.match(bugNamed('no-refute'), { name: 'no-refute' })
  t.throws(() => bugNamed('a-tree'), /--plant: expected one of no-refute/)
})

t.test('the soak sweeps every registered simulation', async (t) => {
  registerSelfTests()
  const swept = Object.values(CHECKS).map(({ full }) => full.sim?.[1])
  t.ok(catalogue.simulations.has('entities-faults'))
  t.same(
    [...catalogue.simulations.keys()].filter((name) => !swept.includes(name)),
    [],
  )
})
