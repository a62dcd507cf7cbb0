import { execFile } from 'node:child_process'
import { existsSync } from 'node:fs'
import { promisify } from 'node:util'
import t from 'tap'
import '../support/children.js'
import { withoutNamespaces } from '../support/namespace.js'

const run = promisify(execFile)

t.test('each part of a benchmark is taken from the latest run that contains it', async (t) => {
  // The benchmarks have no type declarations.
  const { latestParts } = await import(new URL('../../bench/results.js', import.meta.url).href)
  const runs = [{ name: { a: 1, b: 1, c: 1, d: 1 } }, { name: { c: 2 } }, { other: { a: 3 } }]
  t.strictSame(latestParts(runs, 'name', ['a', 'b', 'c', 'd', 'unmeasured']), [
    [runs[0], { a: 1, b: 1 }],
    [runs[1], { c: 2 }],
    [runs[0], { d: 1 }],
  ])
})

t.test('the benchmark of large clusters runs with --tiny', async (t) => {
  const args = ['--import=./test/typescript.mjs', 'bench/main.js', 'scale', '--tiny', '--json']
  const { scale } = JSON.parse((await run(process.execPath, args)).stdout) as Record<string, any>
  t.match(scale, {
    join: { gyre: { cpuMs: Number } },
    together: { gyre: { seconds: Number, falseFaulty: 0 } },
    large: { gyre: { falseFaulty: 0, killMs: [Number] } },
  })
})

t.test('the benchmarks run with --tiny', async (t) => {
  const { stdout } = await run(process.execPath, [
    '--import=./test/typescript.mjs',
    'bench/main.js',
    '--tiny',
    '--json',
  ])
  const figures = JSON.parse(stdout) as Record<string, any>
  t.match(figures, { ring: { lookups: { best: Number } }, simulator: [{ violations: 0 }] })
  t.ok(figures.start.loaded.residentMb > figures.start.bare.residentMb)
  t.match(figures.agents, { falseFaulty: 0, missed: 0, leaverSuspected: 0, killMedianMs: Number })
  t.match(figures.environment, { node: process.versions.node, versions: { moleculer: String } })
  if (existsSync('/usr/bin/serf') && !withoutNamespaces()) {
    t.match(figures.agents.serf, { version: /^\d+\.\d+/, kills: 1, missed: 0, falseFaulty: 0 })
    t.ok(figures.agents.serf.killMedianMs > 0)
  }
  const lines = await run(process.execPath, [
    '--import=./test/typescript.mjs',
    'bench/main.js',
    'ring',
    'simulator',
    'states',
    '--tiny',
  ])
  const hostile = await run(process.execPath, [
    '--import=./test/typescript.mjs',
    'bench/main.js',
    'hostile',
    '--tiny',
    '--json',
  ])
  const { hostile: kinds } = JSON.parse(hostile.stdout) as { hostile: Record<string, number>[] }
  t.ok(kinds.length > 5)
  for (const { name, answered } of kinds)
    t.ok(answered <= 1, `${name}: ${answered} bytes of response per byte of request`)
  const moving = await run(process.execPath, [
    '--import=./test/typescript.mjs',
    'bench/main.js',
    'sharding',
    'moving',
    'many-rings',
    'broadcast',
    '--tiny',
    '--json',
  ])
  const all = JSON.parse(moving.stdout)
  const { moving: moved, 'many-rings': manyRings, broadcast } = all
  t.match(all.sharding.gyre, { killMs: [Number], majorityKillMs: [Number], perSecond: Number })
  t.match(moved, { failed: 0, doubles: 0, conflicts: 0 })
  for (const { sent, least, most } of broadcast) t.same([least, most], [sent, sent])
  t.match(manyRings.rows, [{ rings: 2, idleMs: Number }])
  t.match(lines.stdout, /hashring[^]*Simulated seconds per CPU second[^]*declared faulty +0\n/)
})

t.test('the soak benchmark passes while members crash and restart', async (t) => {
  const args = ['bench/soak.js', '--hours', '0.008', '--every', '6', '--profile', 'local']
  const { stdout } = await run(process.execPath, args)
  t.match(stdout, /6 members for 0\.008 h: [2-9] changes, \d{3,} requests/)
  await t.rejects(run(process.execPath, ['bench/soak.js', '--hours', 'one']), {
    code: 64,
    stderr: /expected --hours/,
  })
})

t.test(
  'the hosts benchmark measures killed and unplugged hosts',
  { skip: withoutNamespaces() },
  async (t) => {
    const args = ['--import=./test/typescript.mjs', 'bench/main.js', 'hosts', '--tiny', '--json']
    const { hosts } = JSON.parse((await run(process.execPath, args)).stdout)
    t.ok(hosts.length >= 5)
    for (const row of hosts) t.match(row, { p50Ms: Number, falseFaulty: 0 }, row.name)
  },
)

const CHROMIUM = '/usr/bin/chromium'

t.test(
  'the status page benchmark runs in a browser',
  { skip: existsSync(CHROMIUM) ? false : 'needs Debian’s chromium' },
  async (t) => {
    const args = ['--import=./test/typescript.mjs', 'bench/main.js', 'page', '--tiny', '--json']
    const { page } = JSON.parse((await run(process.execPath, args)).stdout)
    t.ok(page.frames > 1)
  },
)
