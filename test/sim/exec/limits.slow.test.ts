import { spawnSync } from 'node:child_process'
import crypto from 'node:crypto'
import { once } from 'node:events'
import { cpSync, readdirSync, symlinkSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { ServerResponse } from 'node:http'
import { createServer } from 'node:net'
import { join } from 'node:path'
import { promisify } from 'node:util'
import zlib from 'node:zlib'
import t from 'tap'
import { simulate } from '../../../sim/simulate/simulate.js'
import { BUN } from '../../support/runtimes.js'
import { entryOf, running } from './programs.js'

const realSleep = promisify(setTimeout)

const REFUSED = [
  ['child process', `(await import('node:child_process')).execFile(process.execPath, ['-v'])`],
  ['child process', `(await import('node:child_process')).spawnSync(process.execPath, ['-v'])`],
  ['worker thread', `new (await import('node:worker_threads')).Worker('', { eval: true })`],
  ['another process', 'process.kill(process.pid + 1, 0)'],
  ['Unix socket', `(await import('node:net')).createServer().listen(import.meta.dirname + '/s')`],
  ['Unix socket', `(await import('node:net')).connect(import.meta.dirname + '/s')`],
  ['DNS server', `(await import('node:dns')).resolve4()`],
  ['DNS server', `new (await import('node:dns/promises')).Resolver().resolveSrv()`],
  ['working directory', `process.chdir('..')`],
  [
    'second member',
    `const gyre = await import('gyre'); await gyre.joinCluster(); await gyre.joinCluster()`,
  ],
  ['computed name', `(await import('node:module')).createRequire(import.meta.url)('./other.mjs')`],
  ['computed name', `require(['.', 'other.mjs'].join('/'))`],
]

t.test('what cannot be simulated is refused with its location and a remedy', async (t) => {
  for (const [what, code] of REFUSED) {
    const message = new RegExp(
      `^node-0 tried .*${what}.* at .*main\\.mjs:2:\\d+, which cannot be simulated; \\w`,
    )
    const files = { 'main.mjs': `\n${code}`, 'other.mjs': '' }
    await t.rejects(running(t, files), { code: 'USAGE', message }, code)
  }
})

t.test('a refusal that is caught appears in the output, and does not apply to the test', (t) =>
  running(t, { 'main.cjs': `try { require('child_process').execSync('') } catch {}` }, (world) => {
    t.match(world.node(0).output, [/child process at .*main\.cjs:1/])
    t.equal(spawnSync(process.execPath, ['-v']).status, 0)
  }),
)

t.test('a process can join again after it has left', async (t) => {
  const code = `import { joinCluster } from 'gyre'
    await (await joinCluster()).leave()
    console.log((await joinCluster()).id)`
  const main = (world) => world.sleep(10_000).then(() => world.node(0).output)
  t.same(await running(t, { 'main.mjs': code }, main), ['node-0'])
})

t.test('an entry file is refused the options that a real member is refused', async (t) => {
  const keys = Buffer.alloc(32, 1).toString('base64')
  const cases = [
    [{ bind: '0.0.0.0:7946' }, /encryption key is required, .* listens on 0\.0\.0\.0:7946/],
    [{ bind: 'eth1:7946' }, /encryption key is required/],
    [{ bind: '10.0.0.0/16:7946' }, /encryption key is required/],
    [{ advertise: 'api.example.com:7946' }, /encryption key is required, .* advertises/],
    [{ bind: '7946', keys }, /^bind: expected/],
    [{ seeds: ['10.0.0.1:port'] }, /^seeds: /],
    [{ networks: ['everyone'] }, /everyone/],
    [{ bind: '0.0.0.0:7946', seeds: ['api.example.com:7946'], keys }, /^joined$/],
    [{ bind: '[::]:7946', unencrypted: 'allow' }, /^joined$/],
    [{ bind: '[::1]:7946' }, /^joined$/],
    [{ bind: 'localhost:7946' }, /^joined$/],
    [{ bind: '127.0.0.0/8:0' }, /^joined$/],
  ]
  const code = `import { joinCluster } from 'gyre'
    for (const options of ${JSON.stringify(cases.map(([options]) => options))}) {
      const result = joinCluster(options).then((cluster) => cluster.close())
      console.log(await result.then(() => 'joined', ({ message }) => message))
    }`
  const main = (world) => world.sleep(60_000).then(() => world.node(0).output)
  t.match(
    await running(t, { 'main.mjs': code }, main),
    cases.map(([, expected]) => expected),
  )
})

t.test('an entry file that starts a voter without a snapshot causes a warning', async (t) => {
  const warnings = t.capture(process, 'emitWarning')
  for (const [options, expected] of [
    [{ id: 'a' }, ['GYRE_NO_SNAPSHOT']],
    [{ id: 'a', snapshot: 'a.snapshot' }, []],
    [{ id: 'b' }, []],
  ]) {
    const code = `import { joinCluster } from 'gyre'
      const cluster = await joinCluster(${JSON.stringify(options)})
      cluster.ring('leader', { mode: 'majority', voters: ['a'] })`
    await running(t, { 'main.mjs': code })
    t.same(
      warnings().map(({ args }) => args[1].code),
      expected,
    )
  }
})

t.test('asynchronous real work causes one warning, and synchronous work none', async (t) => {
  const warnings = t.capture(process, 'emitWarning')
  const warningsOf = async (work) => {
    const pending = await simulate({ nodes: 1 }, async () => [work(), work()])
    await Promise.all(pending)
    return warnings().map(({ args: [, { code, detail }] }) => `${code} ${detail.split('\n')[0]}`)
  }
  for (const work of [
    () => readFile('package.json'),
    () => promisify(zlib.gzip)('text'),
    () => promisify(crypto.pbkdf2)('secret', 'salt', 1, 8, 'sha256'),
    () => crypto.subtle.digest('SHA-256', Buffer.of(1)),
  ]) {
    t.match(
      (await warningsOf(work)).join('\n'),
      /^GYRE_REAL_WORK .*limits\.slow\.test\.ts:.*$/,
      `${work}`,
    )
  }
  for (const work of [
    () => zlib.gzipSync('text'),
    () => crypto.pbkdf2Sync('secret', 'salt', 1, 8, 'sha256'),
    () => crypto.randomBytes(8),
    zlib.gzipSync.bind(zlib, 'saved before the simulation'),
    crypto.pbkdf2Sync.bind(crypto, 'secret', 'salt', 1, 8, 'sha256'),
    // Node.js caches the `Date` header with a real timer.
    () => new ServerResponse({ method: 'GET' }).writeHead(200),
  ]) {
    t.same(await warningsOf(work), [], `${work}`)
  }
})

t.test('a process that outlives its simulation cannot open a real connection', async (t) => {
  const server = createServer((socket) => (t.fail('connected'), socket.destroy()))
  await once(server.listen(0, '127.0.0.1'), 'listening')
  t.teardown(() => server.close())
  const { port } = server.address()
  let resume
  t.intercept(globalThis, 'realWork', { value: new Promise((resolve) => (resume = resolve)) })
  const code = `setInterval(() => {}, 1000); realWork.then((report) => {
    fetch('http://127.0.0.1:${port}')
    report(require('net').connect(${port}, '127.0.0.1').connecting)
  })`
  await running(t, { 'main.cjs': code })
  t.equal(await new Promise((report) => resume(report)), false)
  await realSleep(50)
})

/** Runs a test without tap, whose async hooks retain objects and intercept uncaught exceptions. */
function outputOf(entry, code) {
  const head = `import { simulate } from 'gyre/sim'
    const options = { nodes: 1, limitMs: 1e9, program: (node) => node.exec(${JSON.stringify(entry)}) };`
  const flags = ['--expose-gc', '--no-warnings', '--input-type=module']
  const { stdout, stderr } = spawnSync(process.execPath, flags, { input: head + code })
  return `${stdout}${stderr}`.trim()
}

t.test('finished simulations are garbage, even with open connections and hooks', async (t) => {
  const entry = entryOf(t, {
    'main.mjs': `import { AsyncLocalStorage } from 'node:async_hooks'
      import http from 'node:http'
      import dgram from 'node:dgram'
      import http2 from 'node:http2'
      import { monitorEventLoopDelay, PerformanceObserver } from 'node:perf_hooks'
      new AsyncLocalStorage().run(1, () => {})
      new PerformanceObserver(() => {}).observe({ entryTypes: ['mark'] })
      monitorEventLoopDelay().enable()
      globalThis.server = http.createServer(({ url }, response) => url === '/' && response.end()).listen(80)
      dgram.createSocket('udp4')
      http2.createServer(() => {}).listen(81)
      http2.connect('http://node-0:81').request()
      fetch('http://node-0/hang')
      for (const path of ['/', '/hang']) http.get('http://node-0' + path, (reply) => reply.resume())`,
  })
  const test = `const worlds = []
    const main = (world) => world.sleep(100).then(() => worlds.push(new WeakRef(world)))
    for (let run = 0; run < 200; run++) await simulate(options, main)
    for (let pass = 0; pass < 3; pass++) await new Promise((resolve) => setTimeout(resolve, 10)).then(() => gc())
    console.log(String(worlds.filter((world) => world.deref()).length))`
  t.match(outputOf(entry, test), /^[0-3]$/, 'inline caches may retain a few of the 200 runs')
})

t.test('a process waits for real work, and can exit in its callback', async (t) => {
  const entry = entryOf(t, {
    'main.cjs': `require('fs').readFile(__filename, () => process.exit(4))`,
  })
  const test = `await simulate(options, async (world) => {
    // After a fault, the time of the exit does not matter.
    world.stepClock(0, 1)
    await world.until(() => !world.node(0).up, 1e9)
    console.log(String(await world.stop(0)))
  })`
  t.equal(outputOf(entry, test), '4')
})

t.test('an import by the loader of Node.js takes no virtual time', async (t) => {
  const entry = entryOf(t, {
    'main.cjs': `setInterval(() => {}, 1)
      const url = require('url').pathToFileURL(__dirname + '/a.mjs')
      new Function('url', 'return import(url)')(url).then(() => console.log(performance.now()))`,
    'a.mjs': `import './b.mjs'`,
    'b.mjs': '',
  })
  const test = `await simulate(options, (world) =>
    world.sleep(10).then(() => console.log(...world.node(0).output)))`
  t.equal(outputOf(entry, test), '0')
})

t.test('exec reports a missing esbuild', async (t) => {
  const test = entryOf(t, {
    'test.mjs': `import { simulate } from './dist/sim/index.js'
      const program = (node) => node.exec(new URL('main.mjs', import.meta.url))
      await simulate({ nodes: 1, program }, (world) => world.sleep(1))`,
    'main.mjs': '',
    'package.json': '{ "type": "module" }',
    'node_modules/.keep': '',
  })
  for (const folder of ['dist/chunks', 'dist/sim', 'dist/require-shim.js']) {
    cpSync(folder, join(test, '..', folder), { recursive: true })
  }
  for (const name of readdirSync('node_modules').filter((one) => one !== 'esbuild')) {
    symlinkSync(
      join(process.cwd(), 'node_modules', name),
      join(test, '../node_modules', name),
      'junction',
    )
  }
  const { stderr } = spawnSync(process.execPath, [test], { encoding: 'utf8', env: {} })
  t.match(stderr, /it is not installed; run: npm install --save-dev esbuild/)
})

t.test(
  'on Bun, a simulation runs, and refuses sockets',
  { skip: !BUN && 'Bun is not installed' },
  async (t) => {
    const code = `import { createServer } from 'node:net'
    import { simulate } from './dist/sim/index.js'
    const main = (world) => world.joinAll().then(() => createServer().listen(0, '127.0.0.1').close())
    await simulate({ nodes: 2 }, main).catch((error) => console.log(error.message))`
    t.match(spawnSync(BUN, ['-e', code], { encoding: 'utf8' }).stdout, /run the test on Node\.js/)
  },
)

t.test("an entry file without a logger prints gyre's warnings", async (t) => {
  const code = `import { joinCluster } from 'gyre'
    const cluster = await joinCluster()
    cluster.ring('jobs', { slots: 1 }).each(() => { throw new Error('the worker is broken') })`
  t.match(await running(t, { 'main.mjs': code }), [/ GyreWarning: .*the worker is broken/])
})
