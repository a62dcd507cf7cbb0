import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import t from 'tap'
import { decodeToken, encodeToken } from '../../../sim/runs/token.js'
import { sweepCsv, sweepJunit, sweepPage } from '../../../sim/report/sweep-page.js'
import type { SweepReport, RunSummary } from '../../../sim/runs/sweep.js'
import { call } from '../../support/sim-terminal.js'
import '../../support/children.js'

// Tests the output files of a sweep, and the replay commands in reports.

const dir = mkdtempSync(join(tmpdir(), 'gyre-sweeps-'))
t.teardown(() => rmSync(dir, { recursive: true }))
const file = (name: string): string => join(dir, name)
const read = (name: string): string => readFileSync(file(name), 'utf8')

const FILES = ['report', 'junit', 'csv'].flatMap((name) => [`--${name}`, file(name)])

t.test('sweep and merge write the same HTML, JUnit and CSV files', async (t) => {
  const text = `name: '<b>mine</b> & "yours"'
nodes: 3
for: 4s
timeline: [{ at: 1s..2s, kill: random 1 }]
expect: { detectionMs: 1ms }
budget: { detectionMs: { p50: 9s }, bytes: { mean: 1 } }
sometimes: [two accusers]`
  writeFileSync(file('mine.yaml'), text)
  const sweep = ['sweep', file('mine.yaml'), '--seeds', '1..4', '--jobs', '1']
  const { code, out } = await call([...sweep, ...FILES])
  t.equal(code, 5)
  t.match(
    out.join('\n'),
    /FAILED gate in 4 runs: every measurement stays within .*\n +seed 1, at .* at most 1 ms, got/,
  )
  const [page, junit, csv] = ['report', 'junit', 'csv'].map(read)
  t.match(
    page,
    /<h1 class="failed">&lt;b&gt;mine&lt;\/b&gt; &amp; &quot;yours&quot;, seeds 1\.\.4: failed</,
  )
  t.match(
    page,
    /4 runs, 4 failed\.[^]*What failed[^]*gate<\/b> in 4 runs[^]*seed 3[^]*gyre sim replay/,
  )
  t.match(
    page,
    /bytes mean: [\d.,]+ per node per second, limit 1 [^]*A required situation never occurred: two accusers/,
  )
  t.match(
    page,
    /longest time until all members detected a crash[^]*class="gate above"[^]*per-run limit 1 ms: exceeded[^]*p50 limit 9 s: met/,
  )
  t.notMatch(page, '<b>mine')
  t.match(
    junit,
    /tests="7" failures="6"[^]*yours&quot; seed 1"><failure message="gate: [^]*to reproduce: gyre sim replay/,
  )
  t.match(
    junit,
    /budget of detectionMs p50"\/>[^]*budget of bytes mean"><fail[^]*covers: two accusers"><fail/,
  )
  const [head, first, ...rest] = csv.split('\n')
  t.match(head, /^seed,verdict,check,detectionMs,.*bytes/)
  t.match(first, /^1,gate,gate,\d+,/)
  t.equal(rest.length, 4)

  for (const shard of ['1/2', '2/2']) {
    const result = file(`${shard[0]}.json`)
    await call([...sweep, '--shard', shard, '--result', result, '--report', file('shard')])
  }
  t.match(read('shard'), /2 runs, 2 failed\. This is shard 2\/2\. Use gyre sim merge/)
  t.equal((await call(['merge', file('1.json'), file('2.json'), ...FILES])).code, 5)
  t.same(['report', 'junit', 'csv'].map(read), [page, junit, csv])
})

t.test(
  'the report of a successful sweep passes, and that of an interrupted sweep fails',
  async (t) => {
    const sweep = ['sweep', 'kill', '--seeds', '1..2', '--set', 'nodes=3', '--jobs', '1', ...FILES]
    t.equal((await call([...sweep, '--set', 'protocol.relays=1'])).code, 0)
    t.match(read('report'), /<h1 class="pass">kill, seeds 1\.\.2: pass[^]*2 runs, none failed\./)
    t.notMatch(read('report'), 'What failed')
    t.match(read('junit'), /failures="0"/)
    const stopped = await call(sweep, { signal: AbortSignal.abort() })
    t.equal(stopped.code, 130)
    t.match(
      read('report'),
      /seeds 1\.\.2: failed[^]*The sweep was interrupted, so 2 runs are missing\./,
    )
    t.match(
      read('junit'),
      /kill completes all runs"><failure message="interrupted: 2 of 2 runs are missing"/,
    )
  },
)

t.test(
  'the report lists at most fifty failed runs, and shows the distribution of each figure',
  async (t) => {
    const first = { check: 'S8', atMs: 3_400, observer: 1, subject: 2, what: 'so' }
    const swept = (seed: number, more: Partial<RunSummary>): RunSummary => {
      const nothing = { verdict: 'pass', hash: '', virtualMs: 1_000, events: 1, met: [] } as const
      return { seed, ...nothing, figures: { bytes: seed, moves: 3, healMs: 0 }, ...more }
    }
    const failed = Array.from({ length: 60 }, (_, i) => {
      return swept(i, {
        verdict: 'safety',
        first,
        token: 'gyre3.x',
        figures: { restMs: -1, bytes: 250 },
      })
    })
    const runs = [...failed, swept(100, {}), swept(300, {}), swept(200, {})]
    const plain = { scenario: 'x', seeds: '0..62', shard: '1/1', cpuSeconds: 1, interrupted: false }
    const report: SweepReport = {
      ...plain,
      sometimes: [],
      met: ['refuted in time'],
      budget: {},
      runs,
    }
    const judged = { unmet: [], missedFaults: [], spent: [], wanted: 63 }
    const page = sweepPage(report, judged)
    t.match(
      page,
      /S8<\/b> in 60 runs: [^]*seed 0, at 3.4 s, node 1 about node 2: so[^]*and 10 more/,
    )
    t.match(page, /median 250 per node per second, maximum 300 per node per second \(seed 300\)/)
    const rests = { ...report, runs: [...failed, swept(9, { figures: { restMs: 2_000 } })] }
    t.match(sweepPage(rests, judged), /restMs[^]*not reached in 60 of 61 runs, always 2 s/)
    t.match(page, /always 3 times[^]*Situations covered[^]*refuted in time/)
    const one = sweepPage({ ...report, runs: failed.slice(0, 1) }, judged)
    t.match(one, /S8<\/b> in 1 run: [^]*always 250 per node per second/)
    t.match(sweepCsv(report), /\n100,pass,,0,,100,3\n/)
    t.match(sweepJunit(report, judged), /tests="63" failures="60" time="63"/)
  },
)

t.test('control characters and markup in error messages are escaped', async (t) => {
  const what = 'a \u001B[31mred\u0000 word,\ta <tab> \uD800 & \u202E more\nlines \u001B[2J'
  writeFileSync(
    file('says.sim.js'),
    `import { simulation } from '${new URL('../../../dist/sim/index.js', import.meta.url)}'
export default simulation({ nodes: 2 }, async () => { throw new Error(${JSON.stringify(what)}) })`,
  )
  const run = await call(['run', file('says.sim.js'), ...FILES])
  t.equal(run.code, 1)
  const junit = read('junit')
  t.match(junit, String.raw`a \u001b[31mred\u0000 word,	a &lt;tab&gt; \ud800 &amp; \u202e more`)
  t.match(junit, '\nlines', 'a line break is preserved')
  for (const text of [read('report'), run.out.join('\n')]) {
    t.match(text, String.raw`a red\u0000 word`, 'the output for people omits colours')
    t.match(text, String.raw`lines \u001b[2J`)
  }
})

t.test('the replay command in a report reproduces the same run', async (t) => {
  writeFileSync(file('two-racks.yaml'), 'name: racks\nnodes: 4\nfor: 5s\nexpect: { bytes: 1e9 }')
  for (const run of [
    ['kill', '--set', 'nodes=5', '--set', 'network.loss=0.2', '--seed', '4'],
    ['kill', '--profile', 'wan', '--set', 'nodes=5'],
    [file('two-racks.yaml'), '--seed', '2'],
    [file('two-racks.yaml'), '--plant', 'no-refute'],
  ]) {
    const first = await call(['run', ...run, '--json', '--report', file('report')])
    const [, token = ''] = /(?:gyre sim|npm run sim --) replay (\S+?)</.exec(read('report')) ?? []
    const again = await call(['replay', token, '--json', '--report', file('again')])
    const [one, other] = [first, again].map(({ out }) => JSON.parse(out[0]))
    t.same(other, one, run.join(' '))
    t.equal(again.code, first.code)
    t.match(read('again'), token)
  }
  const passed = /(?:gyre sim|npm run sim --) replay (\S+?)</.exec(read('report'))?.[1] ?? ''
  t.match((await call(['replay', passed])).out.at(-1), /^ {2}pass$/)
  t.match(await call(['shrink', passed]), { code: 64, err: [/it passes every check/] })
  // Replaying a differential check such as S24 must also execute the comparison runs.
  const twins = encodeToken({ ...decodeToken(passed), check: 'S24' })
  t.match((await call(['replay', twins])).out.at(-1), /S24 did not fail/)
})
