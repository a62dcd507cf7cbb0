import { execFile } from 'node:child_process'
import { existsSync } from 'node:fs'
import { promisify } from 'node:util'
import t from 'tap'
import '../support/children.js'
import { withoutNamespaces } from '../support/namespace.js'
import { isSoak } from '../support/soak.js'

// Checks that the benchmarks still run. CI runs the cheap ones. `npm run test:soak -- benchmarks` also
// runs those that start many processes, some of which need an idle machine.

const run = promisify(execFile)
const CHROMIUM = '/usr/bin/chromium'

async function runTiny(...args: string[]): Promise<string> {
  const command = ['--import=./test/typescript.mjs', 'bench/main.js', '--tiny', ...args]
  return (await run(process.execPath, command)).stdout
}

async function resultsOf(...names: string[]): Promise<Record<string, any>> {
  return JSON.parse(await runTiny('--json', ...names))
}

t.setTimeout(900_000)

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

t.test('the cheap benchmarks run with --tiny', { timeout: 300_000 }, async (t) => {
  const names = 'ring-refresh start encryption simulator hostile moving many-rings broadcast'
  const results = await resultsOf(...names.split(' '))
  t.match(results.environment, { node: process.versions.node, versions: { moleculer: String } })
  t.match(results.simulator, [{ violations: 0 }])
  t.ok(results.start.loaded.residentMb > results.start.bare.residentMb)
  t.ok(results.hostile.length > 5)
  for (const { name, answered } of results.hostile) {
    t.ok(answered <= 1, `${name}: ${answered} bytes are sent for each byte received`)
  }
  t.match(results.moving, { failed: 0, doubles: 0, conflicts: 0 })
  for (const { sent, least, most } of results.broadcast) t.same([least, most], [sent, sent])
  t.match(results['many-rings'].rows, [{ rings: 2, idleMs: Number }])
})

t.test('the results are printed as tables', { timeout: 300_000 }, async (t) => {
  const tables = await runTiny('ring', 'simulator', 'states')
  t.match(tables, /hashring[^]*Simulated seconds per CPU second[^]*declared faulty +0\n/)
})

t.test('the benchmark of logs runs, and an append writes no more to a long log', async (t) => {
  const { entities } = await resultsOf('entities', '--set=parts=logs', '--set=stores=memory')
  const [short, long] = entities.logs.memory
  t.ok(long.appendBytes > 0 && long.appendBytes <= 1.5 * short.appendBytes)
  t.same([long.newestLoads, long.oldestLoads], [short.newestLoads, short.oldestLoads])
})

if (isSoak) {
  t.test('the default benchmarks run with --tiny', { timeout: 300_000 }, async (t) => {
    const { ring, agents } = await resultsOf()
    t.match(ring, { lookups: { best: Number } })
    t.match(agents, { falseFaulty: 0, missed: 0, leaverSuspected: 0, killMedianMs: Number })
    if (existsSync('/usr/bin/serf') && !withoutNamespaces()) {
      t.match(agents.serf, { version: /^\d+\.\d+/, kills: 1, missed: 0, falseFaulty: 0 })
      t.ok(agents.serf.killMedianMs > 0)
    }
  })

  t.test(
    'the benchmarks of large clusters and of sharding run with --tiny',
    { timeout: 300_000 },
    async (t) => {
      const { scale, sharding } = await resultsOf('scale', 'sharding')
      t.match(scale, {
        join: { gyre: { cpuMs: Number } },
        together: { gyre: { seconds: Number, falseFaulty: 0 } },
        large: { gyre: { falseFaulty: 0, killMs: [Number] } },
      })
      t.match(sharding.gyre, { killMs: [Number], majorityKillMs: [Number], perSecond: Number })
    },
  )

  t.test(
    'the soak benchmark passes while members crash and restart',
    { timeout: 300_000 },
    async (t) => {
      const args = ['bench/soak.js', '--hours', '0.008', '--every', '6', '--profile', 'local']
      const { stdout } = await run(process.execPath, args)
      t.match(stdout, /6 members for 0\.008 h: [2-9] changes, \d{3,} requests/)
      await t.rejects(run(process.execPath, ['bench/soak.js', '--hours', 'one']), {
        code: 64,
        stderr: /expected --hours/,
      })
    },
  )

  t.test(
    'the hosts benchmark measures killed and unplugged hosts',
    { skip: withoutNamespaces(), timeout: 300_000 },
    async (t) => {
      const { hosts } = await resultsOf('hosts')
      t.ok(hosts.length >= 5)
      for (const row of hosts) t.match(row, { p50Ms: Number, falseFaulty: 0 }, row.name)
    },
  )

  t.test(
    'the status page benchmark runs in a browser',
    { skip: existsSync(CHROMIUM) ? false : 'needs Debian’s chromium' },
    async (t) => t.ok((await resultsOf('page')).page.frames > 1),
  )
}
