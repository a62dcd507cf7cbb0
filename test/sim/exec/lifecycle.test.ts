import t from 'tap'
import { simulate } from '../../../sim/simulate/simulate.js'
import { entryOf, running } from './programs.js'

const run = (t, code, main?, options?) => running(t, { 'main.cjs': code }, main, options)
const BUSY = 'const timer = setInterval(() => {}, 1000);'
const history = (world) =>
  world.output.lines.map(({ atMs, text }) => `${Math.round(atMs / 1_000)} ${text}`)

t.test('a process has its own environment, arguments and host name', async (t) => {
  const code = `process.env.COUNT = 1
    process.title = 'changed'
    process.loadEnvFile(__dirname + '/.env')
    const { values } = require('util').parseArgs({ strict: false })
    console.log(JSON.stringify(process.env), values.fast, require('os').hostname())`
  t.same(await running(t, { 'main.cjs': code, '.env': 'ZONE=other\nFROM_FILE=yes' }), [
    '{"HOSTNAME":"node-0","ZONE":"z0","COUNT":"1","FROM_FILE":"yes"} true node-0',
  ])
  t.same([process.env.FROM_FILE, process.title === 'changed'], [undefined, false])
})

t.test('stop resolves with the exit code, and the process stays down', async (t) => {
  const handlers = [
    [undefined, 143],
    ['', 137],
    ['clearInterval(timer)', 0],
    ['timer.unref(); process.exitCode = 7', 7],
    ['timer.unref(); require("net").createServer().listen(80)', 137],
    ['timer.unref(); require("net").createServer().listen(80).unref()', 0],
    ['timer.unref(); require("timers/promises").setTimeout(500).then(() => process.exit(3))', 3],
    ['process.kill(process.pid, 2)', 130],
    ['process.abort()', 134],
  ]
  for (const [body, exitCode] of handlers) {
    const code = body === undefined ? '' : `process.on('SIGTERM', () => { ${body} })`
    await run(t, BUSY + code, async (world) => {
      t.equal(await world.stop(0), exitCode, body)
      await world.sleep(10_000)
      t.notOk(world.node(0).up)
    })
  }
})

t.test('a nonzero exit during startup fails the test with the output', async (t) => {
  const message = /node-0 exited with code 2 during startup; .*; it printed:\n {2}no PORT/
  for (const exit of [
    'process.exit(2)',
    'process.exitCode = 2',
    'Promise.resolve(2).then(process.exit)',
  ]) {
    await t.rejects(run(t, `console.error('no PORT'); ${exit}`), { code: 'USAGE', message })
  }
})

t.test('a later exit restarts the process, but a finished script stays down', async (t) => {
  const watch = (world) => world.sleep(9_000).then(() => history(world))
  const log = `console.log('start'); process.on('exit', (code) => console.log(code));`
  const later = (body) =>
    run(t, `${log} setTimeout(() => { ${body} }, 3000)`, watch, { allow: ['failed-processes'] })
  t.same(await later('process.exit(1)'), ['0 start', '3 1', '8 start'])
  t.same(await later(''), ['0 start', '3 0', '8 start'])
  t.same(await run(t, log, watch), ['0 start', '0 0'])
})

t.test('after a fault, a failing startup is retried until the test kills the node', async (t) => {
  const entry = entryOf(t, { 'main.cjs': `console.log('start'); process.exit(1)` })
  await simulate({ nodes: 1 }, async (world) => {
    world.start(0)
    world.node(0).exec(entry)
    await t.rejects(
      world.until(() => false, 6_000),
      /node-0 has exited with code 1/,
    )
    world.kill(0)
    await world.sleep(20_000)
    t.same(history(world), ['0 start', '5 start'])
  })
})

t.test('the withdraw fault sends SIGTERM, and restarts the process', async (t) => {
  const code = `${BUSY} console.log('start'); process.on('SIGTERM', () => setTimeout(process.exit, 7000))`
  const faults = [{ kind: 'withdraw', atMs: 2_000, nodes: [0] }]
  const watch = (world) => world.sleep(20_000).then(() => history(world))
  t.same(await run(t, code, watch, { faults }), ['0 start', '14 start'])
})

t.test('an uncaught error goes to the listeners, or else fails the test', async (t) => {
  const causes = {
    uncaughtException: `setTimeout(() => { throw new Error('bug') }, 50);`,
    unhandledRejection: `Promise.reject(new Error('bug'));`,
  }
  for (const [event, code] of Object.entries(causes)) {
    await t.rejects(run(t, code), { stack: /bug[^]*main\.cjs:1/ })
    t.same(await run(t, `${code} process.on('${event}', (e) => console.log(e.message))`), ['bug'])
  }
})

t.test('the output is split into lines, and is bounded', async (t) => {
  const code = `${BUSY} for (let i = 0; i < 2000; i++) console.log(i)
    console.error('x'.repeat(9000))
    process.stdout.write('a')
    require('fs').writeSync(1, 'b\\nc')
    require('fs').write(2, 'd', () => process.stderr.write('e'))`
  const output = await run(t, code)
  t.same([output.length, output.at(-3).length, ...output.slice(-2)], [1_000, 4_000, 'ab', 'cde'])
})

t.test('exec and stop reject invalid calls', async (t) => {
  const entry = entryOf(t, { 'main.cjs': BUSY })
  await simulate({ nodes: 1 }, async (world) => {
    const rejects = (message, ...args) =>
      t.throws(() => world.node(0).exec(...args), { code: 'USAGE', message })
    rejects(/no such file/, 'absent.js')
    rejects(/a path or a file URL/, 7)
    rejects(/options such as/, entry, ['--fast'])
    rejects(/only the options env, args and graceMs, got 'cwd'/, entry, { cwd: '.' })
    rejects(/an object for env/, entry, { env: 'A=1' })
    rejects(/graceMs: expected a non-negative number/, entry, { graceMs: '40s' })
    rejects(/an array for args/, entry, { args: '--fast' })
    await t.rejects(world.stop(0), /does not run an entry file/)
    world.node(0).exec(entry)
    rejects(/already runs/, entry)
    t.equal(await world.stop(0), 143)
    rejects(/has exited/, entry)
  })
})
