import { AsyncLocalStorage } from 'node:async_hooks'
import { execFileSync } from 'node:child_process'
import t from 'tap'
import { simulate } from '../../../sim/index.js'
import { entryOf, running } from './programs.js'

// Rare uses of the replaced functions must give the same result in a simulated and in a real process.

const HEAD = `const hooks = require('node:perf_hooks')
  const codeOf = (work) => { try { return work() } catch ({ code }) { return code } }`

const EXPRESSIONS = {
  'a capture callback can be removed': `(process.setUncaughtExceptionCaptureCallback(() => {}),
    process.setUncaughtExceptionCaptureCallback(null), process.hasUncaughtExceptionCaptureCallback())`,
  'a capture callback must be a function':
    'codeOf(() => process.setUncaughtExceptionCaptureCallback(1))',
  'a warning must be a string or an error': 'codeOf(() => process.emitWarning(1))',
  'noDeprecation silences a warning': `new Promise((resolve) => {
    process.noDeprecation = true
    process.on('warning', () => resolve('emitted')).emitWarning('old', 'DeprecationWarning')
    setTimeout(resolve, 10, 'silent')
  })`,
  'an unknown object can be unregistered': 'process.finalization.unregister({})',
  'a mark keeps a given start': "performance.mark('a', { startTime: 5 }).startTime",
  'a timed function needs no histogram': 'performance.timerify((n) => 2 * n)(2)',
  'a synchronous function is timed': `((histogram) =>
    [performance.timerify(() => 7, { histogram })(), histogram.count].join())(hooks.createHistogram())`,
  'a window can slide by its records': `((window) => (window.record(3), window.snapshot().max))(
    hooks.createSlidingWindowHistogram({ chunks: 2, recordsPerChunk: 2 }))`,
  'a wait without time returns immediately':
    'Atomics.waitAsync(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 0).value',
  'a module can be imported by its URL': `import(require('node:url').pathToFileURL(__dirname + '/other.mjs').href)
    .then((module) => module.default)`,
  'a notification needs no waiter': 'Atomics.notify(new Int32Array(new SharedArrayBuffer(4)), 0)',
}

for (const [title, expression] of Object.entries(EXPRESSIONS)) {
  t.test(title, async (t) => {
    const entry = entryOf(t, {
      'main.cjs': `${HEAD}\nPromise.resolve(${expression}).then(console.log)`,
      'other.mjs': 'export default 7',
    })
    const real = execFileSync(process.execPath, ['--no-warnings', entry], { encoding: 'utf8' })
    t.same(await running(t, entry), [real.trim()])
  })
}

t.test('NODE_NO_WARNINGS keeps warnings out of the output', async (t) => {
  const entry = entryOf(t, { 'main.cjs': "process.emitWarning('careful'), console.log('done')" })
  const program = (node) => node.exec(entry, { env: { NODE_NO_WARNINGS: '1' } })
  t.same(await running(t, entry, undefined, { program }), ['done'])
})

t.test('code outside a simulation keeps the real machine while the simulation runs', async (t) => {
  const cores = navigator.hardwareConcurrency
  const outside = AsyncLocalStorage.snapshot()
  const before = new Event('before')
  const { timeStamp } = before
  await simulate({ nodes: 1 }, async () => {
    t.same(
      outside(() => [navigator.hardwareConcurrency, before.timeStamp]),
      [cores, timeStamp],
    )
  })
})

t.test('the test function may capture uncaught exceptions', (t) =>
  simulate({ nodes: 1 }, async () => {
    process.setUncaughtExceptionCaptureCallback(() => {})
    t.ok(process.hasUncaughtExceptionCaptureCallback())
    process.setUncaughtExceptionCaptureCallback(null)
  }),
)

t.test('the test function sees the real cores beside an entry file', async (t) => {
  const cores = navigator.hardwareConcurrency
  t.equal(await running(t, { 'main.cjs': '' }, () => navigator.hardwareConcurrency), cores)
})
