import t from 'tap'
import { find } from '../../../sim/command/find.js'
import { simulate } from '../../../sim/index.js'
import { EMPTY_PLAN } from '../../../sim/plans/plan.js'
import { readScenario } from '../../../sim/scenarios/scenario-file.js'
import { logTable } from '../../../sim/report/log-table.js'
import { modulePlan, runModule, simulationOf } from '../../../sim/runs/module-run.js'
import { sweepOne } from '../../../sim/runs/sweep.js'
import { MAX_YAML_BYTES } from '../../../lib/terminal/yaml-reader.js'
import { call } from '../../support/sim-terminal.js'
import { entryOf } from '../exec/programs.js'

function planThatPrints(t, text) {
  const module = entryOf(t, {
    'a.sim.mjs': `const program = (node) => node.exec(new URL('main.cjs', import.meta.url))
      const main = (world) => world.sleep(100).then(() => world.kill(0))
      export default { options: { nodes: 1, program }, main }`,
    'main.cjs': `console.log('${text}'); setInterval(() => {}, 1000)`,
  })
  return { ...EMPTY_PLAN, nodes: 1, module }
}

t.test('the output hash of a run depends only on what is printed', async (t) => {
  const hashOf = async (text) => (await sweepOne(planThatPrints(t, text), 1, {})).outputHash
  const hash = await hashOf('tea')
  t.same([hash === (await hashOf('tea')), hash === (await hashOf('milk'))], [true, false])
})

t.test('a short log shows all output and the kill, without a note on omissions', async (t) => {
  const { log } = await runModule(planThatPrints(t, 'tea'), 1, {})
  t.match(logTable(log), /^<div.*>tea<.* killed</)
})

t.test('shrinking removes the fault of a simulation that also fails without it', async (t) => {
  const code = `const faults = [{ kind: 'isolate', nodes: [0], atMs: 1 }]
    export default { options: { nodes: 2, faults }, main() { throw new Error('a bug') } }`
  const { out } = await call(['run', entryOf(t, { 'a.sim.mjs': code }), '--json'])
  const shrunk = await call(['shrink', JSON.parse(out[0]).token])
  t.match(shrunk, { code: 1, out: ['test: 1 → 0 faults, in 1 run'] })
})

t.test('the faults of faultsFor replace the written faults, and may miss in a seed', async (t) => {
  const verdictWith = async (fields) => {
    const code = `const faults = [{ kind: 'late', atMs: 1 }]
      export default { options: { nodes: 2, faults }, main: (world) => world.healed(), ${fields} }`
    const module = entryOf(t, { 'a.sim.mjs': code })
    return (await runModule(modulePlan(module, await simulationOf(module), 1), 1)).verdict
  }
  t.equal(await verdictWith(''), 'incomplete')
  t.equal(await verdictWith('faultsFor: () => faults'), 'pass')
  await t.rejects(verdictWith('faultsFor: () => [{ ...faults[0], to: [1] }]'), /not accept "to"/)
})

t.test('a node without an entry file has no output', async (t) => {
  t.same(await simulate({ nodes: 1 }, async (world) => world.node(0).output), [])
})

t.test('an unusable file is rejected with the reason', async (t) => {
  await t.rejects(simulationOf(entryOf(t, { 'a.sim.coffee': '' })), /start Node\.js with a loader/)
  await t.rejects(
    simulationOf(entryOf(t, { 'a.sim.mjs': "throw new Error('a bug')" })),
    /cannot load .*: a bug$/,
  )
  t.throws(
    () => find(entryOf(t, { 'a.yaml': '#'.repeat(MAX_YAML_BYTES + 1) })),
    /larger than \d+ bytes/,
  )
  t.throws(() => readScenario('nodes: 2\nring: { balance: 3 }', 'a.yaml'), /true or false/)
})
