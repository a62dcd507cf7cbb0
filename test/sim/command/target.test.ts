import { join } from 'node:path'
import t, { type Test } from 'tap'
import { targetOf } from '../../../sim/command/target.js'

const FAULTS = "faults: [{ kind: 'loss', atMs: 1_000 }]"

/** Returns the kinds of faults that a sweep requires of a simulation with these properties. */
async function namedFaultsOf(t: Test, properties: string) {
  const folder = t.testdir({ 'shop.sim.mjs': `export default { async main() {}, ${properties} }` })
  const { namedFaults } = await targetOf(join(folder, 'shop.sim.mjs'), { sets: [] })
  return namedFaults
}

t.test('a sweep requires the kinds of faults that a simulation names', async (t) => {
  const properties = `options: { nodes: 3, ${FAULTS}, swarm: { kinds: ['stall'] } }`
  t.strictSame(await namedFaultsOf(t, properties), ['loss', 'stall'])
})

t.test('faultsFor replaces the faults that the options name', async (t) => {
  t.strictSame(await namedFaultsOf(t, `options: { nodes: 3, ${FAULTS} }, faultsFor: () => []`), [])
})

t.test('a sweep requires no faults of a simulation that allows missed faults', async (t) => {
  const properties = `options: { nodes: 3, ${FAULTS}, allow: ['missed-faults'] }`
  t.equal(await namedFaultsOf(t, properties), undefined)
})
