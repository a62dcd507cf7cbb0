import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { coverageWarnings, describeCoverage } from '../../../sim/runs/fault-coverage.js'
import { modulePlan, simulationOf } from '../../../sim/runs/module-run.js'
import { sweepOne } from '../../../sim/runs/sweep.js'
import { builtCommand, call } from '../../support/sim-terminal.js'
import { entryOf } from '../exec/programs.js'

const simulationFile = (t, options, main) =>
  entryOf(t, {
    'a.sim.mjs': `const program = (node) => node.exec(new URL('main.cjs', import.meta.url))
      export default { options: { nodes: 2, ${options} }, async main(world) { ${main} } }`,
    'main.cjs': "setTimeout(() => (console.log('no database'), process.exit(1)), 500)",
  })

async function summaryOf(t, options, main) {
  const file = simulationFile(t, options, main)
  const runs = [await sweepOne(modulePlan(file, await simulationOf(file), 1), 1, {})]
  return [...describeCoverage(runs), ...coverageWarnings(runs)].join('\n')
}

t.test('a sweep that has tested nothing warns once, across threads and shards', async (t) => {
  const file = simulationFile(t, 'swarm: {}, program', 'await world.sleep(1_000)')
  const [first, second, page] = ['1.json', '2.json', 'a.html'].map((name) => join(file, '..', name))
  // A thread loads the build much faster than the source.
  const sweep = (...flags) =>
    call(['sweep', file, '--seeds=1..3', '--jobs=2', ...flags], { command: builtCommand })
  const shard = await sweep('--shard=1/2', '--result', first)
  const json = await sweep('--shard=2/2', '--result', second, '--json')
  const merged = await call(['merge', first, second, '--report', page])
  for (const [{ code, out }, runs] of [
    [shard, '2 of 2 runs'],
    [merged, '3 of 3 runs'],
  ]) {
    t.same([code, out.length], [0, 4])
    t.match(out, [
      `${runs}, 0 failed`,
      /^ {2}0 faults began$/,
      `warning: ${runs} ended before the first planned fault (seed 1 at 1 s)`,
      `warning: in ${runs}, a process failed before any fault (seed 1: node 0 exits with code 1 at 0.5 s)`,
    ])
  }
  t.match(JSON.parse(json.out.join('')), { warnings: { length: 2 }, runs: [{ missedFaults: 4 }] })
  t.match(readFileSync(page, 'utf8'), /0 faults began[^]*Warning:[^]*Warning:/)
  const { out } = await call(['run', file, '--report', page])
  t.match(
    out.join('\n'),
    /, 0 of 4 faults, [^]*no database[^]*warning: the run ended.*\n.*warning: .*\n {2}pass$/,
  )
  t.match(readFileSync(page, 'utf8'), 'a process failed before any fault')
})

t.test('a fault counts only if it has begun and has found its target', async (t) => {
  const options = `faults: [
    { kind: 'kill', atMs: 10, nodes: [0] },
    { kind: 'kill', atMs: 20, nodes: [0] },
    { kind: 'stall', atMs: 0, trigger: { on: 'store' } },
    { kind: 'crash', atMs: 0, trigger: { on: 'peer' } },
    { kind: 'late', atMs: 30_000 },
    { kind: 'step', atMs: 70_000, nodes: [0] },
  ]`
  const main = "await world.sleep(50); await world.node(1).store.set('a', 1); world.stall(1, 5)"
  const counts = '3 faults began: 2 stall, 1 kill'
  t.match((await summaryOf(t, options, `${main}; await world.healed()`)).split('\n'), [
    new RegExp(`^${counts}$`),
    /^GYRE_FAULT_CUT_OFF .*"step"/,
    /^GYRE_FAULT_SKIPPED .*"kill" at 20 ms/,
  ])
  t.match(await summaryOf(t, options, `${main}; throw new Error('lost')`), `${counts}\n`)
  t.match(await summaryOf(t, options, main), `${counts}\nthe run ended before the last`)
})

t.test('a plan whose faults can never begin causes a warning', async (t) => {
  for (const options of ['swarm: {}, durationMs: 100', "faults: [{ kind: 'late', atMs: 0 }]"])
    t.match(await summaryOf(t, options, 'await world.healed()'), 'no planned fault began')
})

t.test('neither an exit after a fault nor a test without faults causes a warning', async (t) => {
  const main = 'world.lose(0.1); await world.sleep(1_000)'
  t.equal(await summaryOf(t, 'program', main), '1 fault began: 1 loss')
  t.equal(await summaryOf(t, '', ''), '0 faults began')
})

t.test('runs without counts are not mistaken for runs without faults', async (t) => {
  t.same([describeCoverage([{}]), coverageWarnings([{}]), coverageWarnings([])], [[], [], []])
  t.same(describeCoverage([{}, { faults: { kill: 2 } }]), [
    '2 faults began (counted in 1 of 2 runs): 2 kill',
  ])
})

t.test('a deploy counts only after it has stopped a process', async (t) => {
  const options = `program() {}, faults: [
    { kind: 'kill', atMs: 10, nodes: [0] },
    { kind: 'deploy', atMs: 20, nodes: [0, 1] },
  ]`
  const wait = 'await world.sleep(3_000)'
  t.match(await summaryOf(t, options, wait), /^1 fault began: 1 kill\n.*"deploy" .* no effect/)
  t.match(await summaryOf(t, options, `${wait}; world.start(0); ${wait}`), '1 deploy')
})

t.test('the summary and the JSON of a sweep list what its runs have omitted', async (t) => {
  const file = simulationFile(
    t,
    "faults: [{ kind: 'isolate', atMs: 0, forMs: 300_000, nodes: [0] }]",
    'await world.until(() => world.sleep(1_500 * world.seed).then(() => true), 1_000)',
  )
  const result = join(file, '..', 'result.json')
  const args = ['sweep', file, '--seeds=1..3', '--jobs=1', '--result', result]
  const swept = await call(args, { command: builtCommand })
  const warnings = [
    /GYRE_FAULT_CUT_OFF in 3 of 3 runs \(seed 1\): .* increase durationMs$/,
    /GYRE_LATE_CONDITION in 2 of 3 runs \(seed 2\): .* after 3000 ms/,
  ]
  t.match([swept.code, ...swept.out.slice(2)], [0, ...warnings])
  const json = JSON.parse(readFileSync(result, 'utf8'))
  t.match(json.runs[1].gaps, [{ code: 'GYRE_FAULT_CUT_OFF' }, { code: 'GYRE_LATE_CONDITION' }])
  t.equal(json.warnings.length, warnings.length, 'the JSON lists the printed warnings')
  t.match((await call(['merge', result])).out.slice(2), warnings)
  t.match(
    (await call(['run', file, '--set=durationMs=300000'])).out.join('\n'),
    /trace.*\n {2}pass$/,
  )
})

t.test('a scenario that is too short for its faults causes a warning', async (t) => {
  const { code, out } = await call(['run', 'rolling-restart', '--set=durationMs=8000'])
  t.match([code, out.join('\n')], [0, 'warning: GYRE_FAULT_CUT_OFF in the run'])
})
