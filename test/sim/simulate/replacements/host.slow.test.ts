import { execFileSync } from 'node:child_process'
import dgram from 'node:dgram'
import { once } from 'node:events'
import http2 from 'node:http2'
import { createRequire } from 'node:module'
import net from 'node:net'
import os from 'node:os'
import t from 'tap'
import { openSwarm } from '../../../../lib/adapters/hyperswarm/index.js'
import { simulate } from '../../../../sim/simulate/simulate.js'
import { entryOf, running } from '../../exec/programs.js'

const require = createRequire(import.meta.url)

t.test('only an entry file sees its simulated addresses and a fixed CPU load', async (t) => {
  const code = `
    const os = require('os')
    console.log(Object.values(os.networkInterfaces()).flat().map(({ cidr }) => cidr).join())
    setTimeout(() => {
      const { user, idle } = os.cpus()[0].times
      console.log(user / (user + idle), os.loadavg()[0] / os.availableParallelism(),
        process.cpuUsage().user / 500_000, performance.eventLoopUtilization().active / 500)
    }, 500)`
  const main = (world) => [...world.node(1).output, os.availableParallelism()]
  t.same(await running(t, { 'main.cjs': code }, main, { nodes: 2 }), [
    '127.0.0.1/8,10.0.0.1/8',
    '0.1 0.1 0.1 0.1',
    os.availableParallelism(),
  ])
})

t.test('the CPU load of an entry file can be measured between two samples', async (t) => {
  const code = `
    const { eventLoopUtilization: sample } = performance
    const sleep = (ms) => new Promise((resolve) => setTimeout(resolve, ms))
    await sleep(100)
    const [usage, first] = [process.cpuUsage(), sample()]
    await sleep(200)
    const second = sample()
    await sleep(300)
    const busyMs = [process.cpuUsage(usage).user / 1000, sample(first).active, sample(second, first).active]
    console.log(...busyMs.map(Math.round))`
  t.same(await running(t, { 'main.mjs': code }), ['50 50 20'])
})

t.test('only an entry file sees constant memory and a punctual event loop', async (t) => {
  const code = `
    import { monitorEventLoopDelay } from 'node:perf_hooks'
    import { memoryUsage } from 'node:process'
    const histograms = [monitorEventLoopDelay(), monitorEventLoopDelay({ resolution: 20 })]
    for (const one of histograms) one.enable(), one.reset()
    setTimeout(() => {
      const delays = histograms.flatMap((one) => [one.mean, one.percentile(99)])
      console.log(...delays.map((ns) => Math.round(ns / 1e6)))
      memoryUsage().rss = 0
      console.log(memoryUsage().rss, memoryUsage.rss(), process.memoryUsage().heapUsed)
      for (const one of histograms) one.disable(), one[Symbol.dispose]()
      try { monitorEventLoopDelay({ resolution: '1' }) } catch ({ code }) { console.log(code) }
    }, 500)`
  const main = (world) => [...world.node(0).output, process.memoryUsage().rss === 60e6]
  t.same(await running(t, { 'main.mjs': code }, main), [
    '10 10 20 20',
    '60000000 60000000 20000000',
    'ERR_INVALID_ARG_TYPE',
    false,
  ])
})

const HALF_OPEN = `const socket = require('net').connect({ host: 'db.test', port: 1, allowHalfOpen: true }).resume()`
const SESSION = `require('http2').connect('http://db.test:2')`
for (const [name, code, exitCode] of [
  ['a socket whose peer has finished', HALF_OPEN, 0],
  [
    'a blocked write to such a socket',
    `${HALF_OPEN}.on('end', () => socket.write(Buffer.alloc(4e6)))`,
    137,
  ],
  ['an HTTP/2 session', SESSION, 137],
  ['an unreferenced HTTP/2 session', `${SESSION}.unref()`, 0],
  ['an unbound UDP socket', `require('dgram').createSocket('udp4')`, 0],
  ['a bound UDP socket', `require('dgram').createSocket('udp4').bind(0)`, 137],
]) {
  t.test(`a stopped process with ${name} exits with ${exitCode}`, async (t) => {
    const main = async (world) => {
      net.createServer((socket) => socket.end().on('error', String)).listen(1, 'db.test')
      http2.createServer().listen(2, 'db.test')
      await world.sleep(2_000)
      return world.stop(0)
    }
    const start = `const timer = setInterval(String, 1e6); process.on('SIGTERM', () => clearInterval(timer))`
    t.equal(
      await running(t, { 'main.cjs': `${start}; setTimeout(() => { ${code} }, 2000)` }, main),
      exitCode,
    )
  })
}

t.test(
  'simulated code can import Hyperswarm, but only other code can open its sockets',
  async (t) => {
    const node = dgram.createSocket('udp4').bind(0, '127.0.0.1')
    t.teardown(() => void node.close())
    await once(node, 'listening')
    const options = { host: '127.0.0.1', bootstrap: [`127.0.0.1:${node.address().port}`] }
    const load = `require(${JSON.stringify(require.resolve('hyperdht'))})`
    const refusal = /native socket of Hyperswarm.*; disable Hyperswarm/
    t.same(await running(t, { 'main.cjs': `console.log(typeof ${load})` }), ['function'])
    await t.rejects(
      running(t, { 'main.cjs': `new (${load})(${JSON.stringify(options)})` }),
      refusal,
    )
    const program = async () =>
      void (await openSwarm({ topic: 'test', bootstrap: options.bootstrap }))
    await t.rejects(
      simulate({ nodes: 1, program }, (world) => world.sleep(1_000)),
      refusal,
    )

    const dht = new (require('hyperdht'))(options)
    await once(node, 'message')
    await dht.destroy()
  },
)

t.test("an entry file sees the test's stubs of memory and event loop delay", async (t) => {
  const code = `const { monitorEventLoopDelay } = require('perf_hooks')
    console.log(process.memoryUsage().heapUsed, monitorEventLoopDelay().mean)`
  t.capture(process, 'memoryUsage', () => ({ heapUsed: 1 }))
  t.capture(require('node:perf_hooks'), 'monitorEventLoopDelay', () => ({ mean: 2 }))
  t.same(await running(t, { 'main.cjs': code }), ['1 2'])
})

t.test("an entry file sees the test's stubs of the CPU load", async (t) => {
  const names = ['cpuUsage', 'threadCpuUsage', 'resourceUsage']
  for (const name of names) t.capture(process, name, () => 1)
  t.capture(require('node:os'), 'loadavg', () => 1)
  const code = `console.log(${names.map((name) => `process.${name}()`)}, require('os').loadavg())`
  t.same(await running(t, { 'main.cjs': code }), ['1 1 1 1'])
})

t.test('an entry file also sees stubs that precede the import of the simulator', async (t) => {
  const entry = entryOf(t, {
    'main.cjs': `const { mean } = require('perf_hooks').monitorEventLoopDelay()
      console.log(process.memoryUsage().heapUsed, mean)`,
  })
  const test = `import hooks from 'node:perf_hooks'
    import { mock } from 'node:test'
    process.memoryUsage = () => ({ heapUsed: 1 })
    mock.method(hooks, 'monitorEventLoopDelay', () => ({ mean: 2, disable() {} }))
    const { simulate } = await import('gyre/sim')
    await simulate({ nodes: 1, program: (node) => node.exec(process.argv[1]) }, async (world) => {
      await world.sleep(100)
      console.log(...world.node(0).output)
    })`
  const args = ['--input-type=module', '--eval', test, entry]
  t.equal(String(execFileSync(process.execPath, args)), '1 2\n')
})
