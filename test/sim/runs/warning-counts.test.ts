import t from 'tap'
import { reportLines } from '../../../sim/command/sweep-report.js'
import { sweepPage } from '../../../sim/report/sweep-page.js'
import { modulePlan, simulationOf } from '../../../sim/runs/module-run.js'
import { sweepOne } from '../../../sim/runs/sweep.js'
import { describeWarnings } from '../../../sim/runs/warning-counts.js'
import { simulate } from '../../../sim/simulate/simulate.js'
import { entryOf, running } from '../exec/programs.js'

/** Logs one fault and one other warning. */
const TROUBLE = `cluster.ring('jobs', { slots: 1 }).once('acquire', () => { throw new Error('broken') })
  cluster.log('warn', { event: 'low-stock' }, 'few items are left')
  cluster.log('info', { event: 'sale' }, 'an item was sold')`

const withoutFrames = (lines) =>
  lines.filter((line) => !/^\s+at /.test(line)).map((line) => line.replace(/node:\d+/, 'node:N'))

t.test('an entry file prints and receives its own process warnings', async (t) => {
  const code = `process.on('warning', ({ name, code }) => console.log('received', name, code))
    process.emitWarning('one')
    process.emitWarning('two', 'OldWarning', 'OLD')
    process.emitWarning('three', { code: 'NEW', detail: 'a detail' })
    process.emitWarning(new RangeError('four'))
    setTimeout(() => (process.removeAllListeners('warning'), process.emitWarning('five')), 1)`
  const real = t.capture(process, 'emitWarning')
  t.same(withoutFrames(await running(t, { 'main.cjs': code })), [
    '(node:N) Warning: one',
    'received Warning undefined',
    '(node:N) [OLD] OldWarning: two',
    'received OldWarning OLD',
    '(node:N) [NEW] Warning: three',
    'a detail',
    'received Warning NEW',
    '(node:N) RangeError: four',
    'received RangeError undefined',
  ])
  t.same(real(), [])
})

const serviceOf = (options) => `import { joinCluster } from 'gyre'
  const cluster = await joinCluster({ ${options} })
  ${TROUBLE}`

t.test("gyre's warnings reach the output once, with or without a logger", async (t) => {
  const troubleOf = async (options) =>
    withoutFrames(await running(t, { 'main.mjs': serviceOf(options) })).filter((line) =>
      /items|broken/.test(line),
    )
  const messages = ['gyre: few items are left', 'gyre: a listener of "acquire" threw: broken']
  t.same(
    await troubleOf(''),
    messages.map((message) => `(node:N) GyreWarning: ${message}`),
  )
  t.same(await troubleOf('logger: console'), messages)
})

t.test("the log of a failed run shows the warnings of a function's member", async (t) => {
  const run = simulate({ nodes: 1 }, async (world) => {
    const cluster = await world.join(0)
    cluster.log('warn', { event: 'low-stock' }, 'few items are left')
    throw new Error('a bug')
  })
  await t.rejects(run, { stack: /node 0 +GyreWarning: gyre: few items are left/ })
})

t.test("a sweep's summary and report count the warnings by kind", async (t) => {
  const file = entryOf(t, {
    'a.sim.mjs': `const program = (node) => node.exec(new URL(node.index + '.mjs', import.meta.url))
      export default { options: { nodes: 2, program }, main: (world) => world.sleep(3_000) }`,
    '0.mjs': serviceOf(''),
    '1.mjs': `import { joinCluster } from 'gyre'
      const cluster = await joinCluster({ logger: console })
      cluster.log('error', { event: 'low-stock' }, 'no items are left')
      process.emitWarning('an old call', { code: '<OLD>' })`,
  })
  const runs = [await sweepOne(modulePlan(file, await simulationOf(file), 7), 7, {})]
  t.same(runs[0].warnings, { 'low-stock': 2, HANDLER_FAILED: 1, '<OLD>': 1 })
  const report = { scenario: 'a', seeds: '7..7', shard: '1/1', cpuSeconds: 1, met: [], runs }
  const evaluation = { unmet: [], missedFaults: [], spent: [], wanted: 1 }
  const line = /4 warnings: 2 low-stock \(see seed 7\), .*1 HANDLER_FAILED/
  t.match(reportLines(report, evaluation).join('\n'), line)
  t.match(sweepPage(report, evaluation), line)
  t.notMatch(sweepPage(report, evaluation), '<OLD>')
})

t.test('the count of warnings adds up runs, and lists a limited number of kinds', async (t) => {
  const runs = [{ seed: 1 }, { seed: 2, warnings: { a: 1 } }, { seed: 3, warnings: { a: 1, b: 5 } }]
  t.same(describeWarnings(runs), ['7 warnings: 5 b (see seed 3), 2 a (see seed 2)'])
  t.same(describeWarnings([{ seed: 1 }]), [])
  const many = Array.from({ length: 14 }, (_, seed) => ({ seed, warnings: { [`k${seed}`]: 1 } }))
  t.match(describeWarnings(many), [/^14 warnings: .*k11 \(see seed 11\), and 2 more kinds$/])
})
