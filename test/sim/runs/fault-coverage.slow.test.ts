import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import {
  describeCoverage,
  describeMissedKind,
  missedKinds,
} from '../../../sim/runs/fault-coverage.js'
import { modulePlan, simulationOf } from '../../../sim/runs/module-run.js'
import { sweepOne } from '../../../sim/runs/sweep.js'
import { MESSAGE_INCIDENTS } from '../../../sim/simulate/world/glitches.js'
import { INCIDENTS } from '../../../sim/simulate/world/service-mix.js'
import { simulationFaults } from '../../../sim/simulate/world/simulation-faults.js'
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
  return describeCoverage(runs).join('\n')
}

// A thread loads the build much faster than the source.
const sweep = (file, ...flags) =>
  call(['sweep', file, '--seeds=1..3', '--jobs=1', ...flags], { command: builtCommand })

t.test('a run that ends before its faults is inconclusive, and can be replayed', async (t) => {
  const file = simulationFile(t, 'swarm: {}', 'await world.sleep(1_000)')
  const swept = await sweep(file)
  t.match(
    [swept.code, ...swept.out],
    [2, '3 failed', '0 faults began', 'FAILED complete in 3 runs'],
  )
  t.match((await call(['run', file])).out.join('\n'), ', 0 of 4 faults, ')
  const { code, out } = await call(['run', file, '--json'])
  const { verdict, token } = JSON.parse(out.join(''))
  t.same([code, verdict], [2, 'incomplete'])
  t.match(await call(['replay', token]), { code: 2, out: { 2: /ended at 1000 ms, before the/ } })
})

t.test('a process that fails before any fault fails the run, unless it is allowed', async (t) => {
  const run = (options, main = '') =>
    call(['run', simulationFile(t, options, `${main}; await world.sleep(1_000)`)])
  const { code, out } = await run('program')
  t.equal(code, 1)
  t.match(
    out.join('\n'),
    /node-0 exited with code 1 at 500 ms, before any fault; .*\n +no database/,
  )
  t.equal((await run("program, allow: ['failed-processes']")).code, 0)
  t.equal((await run('program', 'world.lose(0.1)')).code, 0)
})

t.test('a sweep fails if a requested kind of fault happens in none of its runs', async (t) => {
  const late = "faults: [{ kind: 'late', atMs: 0, trigger: { on: 'store', withinMs: 100 } }]"
  const fileOf = (options, seed) =>
    simulationFile(
      t,
      options,
      `await world.sleep(1); if (world.seed === ${seed}) await world.node(0).store.get('a')`,
    )
  t.equal((await sweep(fileOf(late, 2))).code, 0, 'one run is enough')
  t.equal((await sweep(fileOf(`${late}, allow: ['missed-faults']`, 0))).code, 0)

  const file = fileOf(late, 0)
  const [first, second, page, junit] = ['1.json', '2.json', 'a.html', 'a.xml'].map((name) =>
    join(file, '..', name),
  )
  t.equal((await sweep(file, '--shard=1/2', '--result', first)).code, 0, 'a shard is too small')
  await sweep(file, '--shard=2/2', '--result', second)
  const merged = await call(['merge', first, second, '--report', page, '--junit', junit])
  t.equal(merged.code, 2)
  for (const text of [merged.out.join('\n'), readFileSync(page, 'utf8')])
    t.match(text, '0 faults began')
  for (const text of [merged.out.at(-1), readFileSync(page, 'utf8'), readFileSync(junit, 'utf8')])
    t.match(text, /the fault \S*late\S* happened in no run; .*late-write/)
  const { out } = await call(['merge', first, second, '--json'])
  t.match(JSON.parse(out.join('')), { missedFaults: ['late'], faults: { late: 0 } })
})

t.test('a named kind that no seed has drawn fails the sweep too', async (t) => {
  const swarm = "swarm: { faults: 1, kinds: ['stall', 'loss', 'delay', 'step'] }"
  const { code, out } = await sweep(simulationFile(t, swarm, 'await world.healed()'))
  t.match([code, out.at(-1)], [2, 'happened in no run; use more seeds'])
})

t.test('a mix needs only one form of each incident', async (t) => {
  const runs = [{ faults: { isolate: 0, kill: 0, late: 0 } }, { faults: { partition: 1, kill: 1 } }]
  t.same(missedKinds(runs, []), ['late'])
  t.same(missedKinds(runs, ['isolate', 'loss']), ['isolate', 'loss', 'late'])
})

t.test('a fault counts only if it has begun and has found its target', async (t) => {
  const options = `faults: [
    { kind: 'kill', atMs: 10, nodes: [0] },
    { kind: 'kill', atMs: 20, nodes: [0] },
    { kind: 'stall', atMs: 0, trigger: { on: 'store' } },
    { kind: 'crash', atMs: 0, trigger: { on: 'peer' } },
    { kind: 'late', atMs: 30_000 },
  ]`
  const main = "await world.sleep(50); await world.node(1).store.set('a', 1); world.stall(1, 5)"
  for (const end of ['await world.healed()', "throw new Error('lost')", ''])
    t.equal(await summaryOf(t, options, `${main}; ${end}`), '3 faults began: 2 stall, 1 kill')
  t.equal(await summaryOf(t, '', 'world.lose(0.1)'), '1 fault began: 1 loss')
  t.equal(await summaryOf(t, '', ''), '0 faults began')
})

t.test('runs without counts are not mistaken for runs without faults', async (t) => {
  t.same(describeCoverage([{}]), [])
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
  t.match(await summaryOf(t, options, wait), /^1 fault began: 1 kill$/)
  t.match(await summaryOf(t, options, `${wait}; world.start(0); ${wait}`), '1 deploy')
})

t.test('a fault phase that is too short for its faults is rejected', async (t) => {
  const faults = "faults: [{ kind: 'isolate', atMs: 0, forMs: 300_000, nodes: [0] }]"
  const file = simulationFile(t, faults, 'await world.healed()')
  t.match(await call(['run', file]), { code: 0, out: [/1 fault, 300.001 s/] })
  for (const target of [file, 'rolling-restart']) {
    const { code, err } = await call(['run', target, '--set=durationMs=8000'])
    t.match([code, ...err], [64, 'but all faults end at 8000 ms; increase durationMs'])
  }
})

t.test('the advice for a missed fault names the incident that has drawn it', async (t) => {
  const incidents = [...Object.keys(INCIDENTS), ...MESSAGE_INCIDENTS]
  for (const incident of Object.keys(INCIDENTS).filter((name) => name !== 'outage')) {
    const swarm = { mix: 'service', without: incidents.filter((name) => name !== incident) }
    const faults = [1, 2, 3].flatMap((seed) =>
      simulationFaults({ nodes: 3, program() {}, swarm }, seed),
    )
    for (const kind of new Set(faults.map((fault) => fault.kind)))
      if (kind !== incident) t.match(describeMissedKind(kind), `'${incident}'`, kind)
  }
})

t.test('the advice names no other incident for a fault that has the same name', async (t) => {
  t.match(describeMissedKind('kill'), /or exclude the fault$/)
})
