import { once } from 'node:events'
import { Worker } from 'node:worker_threads'
import zlib from 'node:zlib'
import t from 'tap'
import { simulate } from '../../../sim/simulate/simulate.js'
import { running } from './programs.js'

const IDLE = 'setInterval(() => {}, 1000);'

/** Each entry has the expected line of output, and the files of the program. */
const PROGRAMS = {
  'catch the absence of an optional package': [
    'MODULE_NOT_FOUND',
    { 'main.cjs': `try { require('not-installed') } catch ({ code }) { console.log(code) }` },
  ],
  'require gyre': ['function', { 'main.cjs': `console.log(typeof require('gyre').joinCluster)` }],
  'be an ES module without an extension': [
    'node:os',
    { main: `console.log(import.meta.resolve('node:os'))` },
  ],
  'import a CommonJS file by its URL': [
    '7',
    {
      'main.cjs': `import(require('url').pathToFileURL(__dirname + '/seven.cjs'))
        .then((seven) => console.log(seven.default))`,
      'seven.cjs': 'module.exports = 7',
    },
  ],
  'import an ES package by a computed name': [
    '7',
    {
      'main.cjs': `import('SEVEN'.toLowerCase()).then((seven) => console.log(seven.default))`,
      'node_modules/seven/package.json': '{ "type": "module" }',
      'node_modules/seven/index.js': 'export default 7',
    },
  ],
  'use node:module': [
    'true true true',
    {
      'main.cjs': `const { createRequire, isBuiltin } = require('module')
        console.log(isBuiltin('os'), createRequire(__filename)('process') === process,
          require.resolve.paths('any')[0].startsWith(__dirname))`,
    },
  ],
  'use getBuiltinModule': [
    'true undefined',
    {
      'main.cjs': `const load = process.getBuiltinModule
        console.log(load('process') === process, load('gyre'))`,
    },
  ],
  'write to the descriptor of a file': [
    'read saved',
    {
      'main.cjs': `const fs = require('fs'), file = __dirname + '/log', fd = fs.openSync(file, 'w')
        fs.writeSync(fd, 'saved')
        fs.closeSync(fd)
        console.log('read', fs.readFileSync(file, 'utf8'))`,
    },
  ],
  'probe itself with signal 0, but not send an unknown signal': [
    'TypeError true',
    {
      'main.cjs': `try { process.kill(process.pid, 'SIGNONE') }
        catch ({ name }) { console.log(name, process.kill(process.pid, 0)) }`,
    },
  ],
  'assign to a constant global without effect': [
    'NaN',
    { 'main.cjs': 'globalThis.NaN = 1; console.log(NaN)' },
  ],
  'exit in its listener for uncaught exceptions': [
    'broken',
    {
      'main.cjs': `process.on('uncaughtException', ({ message }) => {
          console.log(message)
          process.exit(0)
        })
        throw new Error('broken')`,
    },
  ],
}

for (const [name, [line, files]] of Object.entries(PROGRAMS)) {
  t.test(`an entry file can ${name}`, async (t) => t.same(await running(t, files), [line]))
}

t.test('a process cannot print after its exit', async (t) => {
  const code = `try { process.exit(0) } finally { require('fs').writeSync(1, 'late') }`
  t.same(await running(t, { 'main.cjs': code }), [])
})

t.test('reallyExit skips the exit listeners', async (t) => {
  const code = `process.on('exit', console.log).reallyExit(3)`
  await t.rejects(running(t, { 'main.cjs': code }), /code 3 during startup; .* is intended$/m)
})

t.test('stopping a killed process resolves with the code of SIGKILL', (t) =>
  running(t, { 'main.cjs': IDLE }, async (world) => {
    world.kill(0)
    t.equal(await world.stop(0), 137)
  }),
)

t.test('a manual start replaces the restart by the supervisor', (t) =>
  running(
    t,
    {
      'main.cjs': `${IDLE} console.log(performance.now())
        if (performance.now() === 0) setTimeout(process.exit, 500, 1)`,
    },
    async (world) => {
      world.start(0)
      await world.sleep(10_000)
      t.same(world.node(0).output, ['1000'])
    },
    { allow: ['failed-processes'] },
  ),
)

t.test('the test keeps its own value of a global that a process has assigned', async (t) => {
  t.teardown(() => delete globalThis.tenant)
  const code = `globalThis.tenant = 'process'; setTimeout(() => console.log(tenant), 1500)`
  await running(t, { 'main.cjs': code }, async (world) => {
    globalThis.tenant = 'test'
    await world.sleep(1_000)
    t.same(world.node(0).output, ['process'])
  })
  t.equal(globalThis.tenant, 'test')
})

t.test('the storages and observers of a process are disabled after the run', async (t) => {
  const calls = []
  t.intercept(globalThis, 'calls', { value: calls })
  const code = `const { AsyncLocalStorage } = require('async_hooks')
    const { PerformanceObserver } = require('perf_hooks')
    new AsyncLocalStorage().disable = () => calls.push('disable')
    new PerformanceObserver(() => {}).disconnect = () => calls.push('disconnect')`
  await running(t, { 'main.cjs': code }, () => t.same(calls, []))
  t.same(calls, ['disable', 'disconnect'])
})

t.test('the test may start a worker thread, and gets a warning', async (t) => {
  const warnings = t.capture(process, 'emitWarning')
  const start = () => [once(new Worker('', { eval: true, execArgv: [] }), 'exit')]
  const [exit] = await running(t, { 'main.cjs': IDLE }, start)
  t.same(await exit, [0])
  t.match(warnings(), [{ args: [/^the test started/, { code: 'GYRE_REAL_WORK' }] }])
})

t.test('a refusal names the package if no file of the user is on the stack', async (t) => {
  const files = {
    'main.cjs': `require('mover')`,
    'node_modules/mover/index.js': `setTimeout(() => process.chdir('..'), 1)`,
  }
  await t.rejects(running(t, files), /working directory at .*mover.index\.js:1/)
})

t.test('a thrown string fails the test unchanged', async (t) => {
  t.same(await running(t, { 'main.cjs': `throw 'broken'` }).catch(Array.of), ['broken'])
})

t.test('a simulation runs although a function of zlib is frozen, as on Deno', async (t) => {
  const { gzipSync } = zlib
  Object.defineProperty(zlib, 'frozenSync', { value: gzipSync, enumerable: true })
  t.equal(await simulate({ nodes: 1 }, async () => zlib.frozenSync), gzipSync)
})
