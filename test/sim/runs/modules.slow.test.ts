import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import t from 'tap'
import { EMPTY_PLAN } from '../../../sim/plans/plan.js'
import { modulePlan, simulationOf } from '../../../sim/runs/module-run.js'
import { sweepAfterLoading } from '../../../sim/runs/sweep.js'
import { builtCommand, call } from '../../support/sim-terminal.js'

// Tests simulations that are loaded from users' files, and sweeps that are sharded across machines.

const dir = mkdtempSync(join(tmpdir(), 'gyre-modules-'))
t.teardown(() => rmSync(dir, { recursive: true }))
const file = (name: string): string => join(dir, name)
const module = (name: string): string => `test/sim/runs/modules/${name}.sim.js`
/**
 * Each run of a user's file starts a thread, which loads the build eight times as fast as the source.
 * Only a run that measures coverage needs the source.
 */
function callBuild(args: string[]) {
  return call(args, process.env.COVERAGE_FOLDER === undefined ? { command: builtCommand } : {})
}

t.test('a user’s simulation is swept, replayed and shrunk like a scenario', async (t) => {
  const swept = await callBuild(['sweep', module('lost-update'), '--seeds', '1..3', '--jobs', '1'])
  t.equal(swept.code, 1)
  t.match(
    swept.out.join('\n'),
    /3 failed[^]*test in 3 runs[^]*seed 1, at .*: 2 additions, and the count is 1/,
  )
  const token = /gyre sim replay (\S+)/.exec(swept.out.join('\n'))?.[1] ?? ''
  const report = ['--report', file('report.html'), '--pcap', file('run.pcap')]
  const replayed = await call(['replay', token, ...report])
  t.match(replayed, { code: 1 })
  t.match(replayed.out.at(-1), /the same check failed: test/)
  t.match(readFileSync(file('report.html'), 'utf8'), /lost-update.sim.js, seed 1/)
  t.ok(readFileSync(file('run.pcap')).length >= 24)
  const small = await callBuild(['shrink', token])
  t.match(small.out.join('\n'), /test: 3 → 0 faults, in 1 run/)
  const sets = ['--set', 'nodes=3', '--set', 'durationMs=5000', '--set', 'network.loss=0.001']
  const planted = ['--plant', 'no-refute', '--json']
  const one = await call(['run', '--module', module('lost-update'), ...sets, ...planted])
  t.match(JSON.parse(one.out[0]), {
    plan: { nodes: 3, durationMs: 5_000, network: { loss: 0.001 }, plant: 'no-refute' },
    violations: [{ check: 'S5' }],
  })
  t.equal((await call(['run', module('endless'), '--quiet'])).code, 0)
  const thrown = await call(['run', module('endless'), '--seed', '4'])
  t.match(
    thrown.out.join('\n'),
    /FAILED test: the test or one of its processes threw an error\n.*at 0\.02 s: a text/,
  )
  // Remove the test runner's listeners, which would otherwise treat the rejection as a test
  // failure.
  const listeners = process.listeners('unhandledRejection')
  process.removeAllListeners('unhandledRejection')
  const stray = await call(['run', module('endless'), '--seed', '5'])
  for (const listener of listeners) process.on('unhandledRejection', listener)
  t.match(stray.out.join('\n'), /FAILED test[^]*at [\d.]+ s: stray/)
  // Use a single worker thread. The simulation terminates that thread when it runs seed 6.
  const inOne = ['--jobs', '1', '--wall', '60m']
  const lost = await call(['sweep', module('endless'), '--seeds', '5..7', ...inOne])
  t.equal(lost.code, 1)
  t.match(lost.out.join('\n'), /2 failed/)
  t.match(lost.out.join('\n'), /seed 5, at .*: stray/)
  t.match(lost.out.join('\n'), /seed 6, at .*: the simulation terminated its worker thread/)
})

t.test('a run in a sweep starts only after its simulation has been loaded', async (t) => {
  const path = module('lost-update')
  const users = modulePlan(path, await simulationOf(path), 1)
  const ours = { ...EMPTY_PLAN, nodes: 2, durationMs: 1_000 }
  for (const [plan, verdict] of [
    [users, 'safety'],
    [ours, 'pass'],
  ] as const) {
    let begun = 0
    const swept = await sweepAfterLoading({ plan, seed: 1, expect: {} }, () => begun++)
    t.match({ ...swept, begun }, { verdict, begun: 1 })
  }
  const gone = sweepAfterLoading({ plan: { ...users, module: 'x.js' }, seed: 1, expect: {} }, () =>
    t.fail('the simulation was never loaded'),
  )
  await t.rejects(gone, { code: 'USAGE' })
})

t.test('module state does not carry over between the runs of a sweep', async (t) => {
  const swept = await callBuild(['sweep', module('remembers'), '--seeds', '1..4', '--jobs', '1'])
  t.match(swept, { code: 0 }, swept.out.join('\n'))
  const waits = await call(['run', module('remembers'), '--seed', '9'])
  t.match(waits.out.join('\n'), /FAILED test[^]*at 0\.01 s: until: the condition was still false/)
})

t.test('invalid simulation files and flags are rejected', async (t) => {
  const refused: [string[], RegExp][] = [
    [['run', module('none')], /expected 'export default simulation/],
    [['run', 'rules.js'], /expected 'export default simulation/],
    [['run', 'nowhere.js'], /cannot load nowhere.js: the file does not exist/],
    [['run', module('endless'), '--profile', 'lan'], /set the profile option in .* instead/],
    [
      ['run', module('endless'), '--set', 'protocol.relays=1'],
      /pass the option in the call that joins the cluster/,
    ],
    [['run', 'crash', '--wall', '5'], /--wall: expected a duration with a unit/],
    [['sweep', 'crash', '--shard', '3/2'], /--shard: expected I\/N/],
    [['sweep', 'crash', '--shard', 'x'], /--shard: expected I\/N/],
    [['merge'], /no result files to merge/],
    [['merge', '.ci'], /no result files to merge in .ci/],
    [['merge', 'package.json'], /expected a result file written by 'gyre sim sweep --result'/],
    [['merge', 'nowhere'], /cannot read nowhere/],
  ]
  for (const [args, message] of refused) t.match(await call(args), { code: 64, err: [message] })
})

t.test('merging all shards gives the same result as an unsharded sweep', async (t) => {
  const sweep = ['sweep', 'kill', '--seeds', '1..6', '--jobs', '1']
  const shard = async (of: string, ...more: string[]): Promise<number> => {
    const result = ['--shard', of, '--result', file(`${of.replace('/', '-')}.json`)]
    return (await call([...sweep, ...result, ...more])).code
  }
  t.equal(await shard('1/2'), 0)
  t.equal(await shard('2/2'), 0)
  const merged = await call(['merge', file('2-2.json'), file('1-2.json'), '--json'])
  const whole = await call([...sweep, '--json'])
  t.equal(merged.code, 0)
  const [one, other] = [merged, whole].map(({ out }) => JSON.parse(out[0]))
  t.same({ ...one, cpuSeconds: 0 }, { ...other, cpuSeconds: 0 })
  const folder = t.testdir({ 'notes.txt': 'no result' })
  for (const name of ['1-2.json', '2-2.json']) cpSync(file(name), join(folder, name))
  t.same(
    await call(['merge', folder, '--json']),
    merged,
    'the shards can also be given as a folder',
  )
  t.match((await call(['merge', file('1-2.json')])).err, [/1 of 2 shards are missing: 2/])
  const twice = await call(['merge', file('1-2.json'), file('1-2.json')])
  t.match(twice.err, [/shard 1\/2 was given more than once/])
  t.equal(await shard('1/3'), 0)
  const mixed = await call(['merge', file('1-2.json'), file('1-3.json')])
  t.match(mixed.err, [/expected kill, seeds 1..6, in 2 shards, got .* shard 1\/3/])
})

t.test('a sweep that exceeds its budget fails and prints the measured values', async (t) => {
  const strict = 'nodes: 4\nfor: 2s\nexpect: { bytes: 1 }'
  writeFileSync(file('strict.yaml'), strict)
  const many = await call(['sweep', file('strict.yaml'), '--seeds', '1..12', '--jobs', '1'])
  t.match(many.out.at(-1), /and 2 more/)
  const text = `nodes: 4\nfor: 5s\ntimeline: [{ at: 1s, kill: 1 }]
budget: { detectionMs: { p50: 1ms, mean: 9s }, conflicts: { p99: 1 } }`
  writeFileSync(file('dear.yaml'), text)
  const { code, out } = await call(['sweep', file('dear.yaml'), '--seeds', '1..2', '--jobs', '1'])
  t.equal(code, 5)
  t.match(out.join('\n'), /detectionMs p50: \d+ ms, limit 1 ms {2}OVER BUDGET/)
  t.match(out.join('\n'), /detectionMs mean: [.\d]+ ms, limit 9 s\n/)
  t.match(out.join('\n'), /conflicts p99: not measured, limit 1 time {2}OVER/)
})
