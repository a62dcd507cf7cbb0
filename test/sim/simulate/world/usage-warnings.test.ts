import { createServer } from 'node:http'
import { fileURLToPath } from 'node:url'
import t from 'tap'
import { simulate, simulation } from '../../../../sim/index.js'

/** Returns a function that returns the warnings since its previous call. */
function captureWarnings(t) {
  const calls = t.capture(process, 'emitWarning')
  return () => calls().map(({ args: [message, { code }] }) => `${code} ${message}`)
}

t.test('a partition that omits nodes warns once in each simulation', async (t) => {
  const warnings = captureWarnings(t)
  await simulate({ nodes: 5 }, async (world) => {
    world.partition([[0], [1, 2]])
    world.partition([[1]])
  })
  const faults = [{ kind: 'partition', atMs: 0, groups: [[0], [1]] }] as const
  await simulate({ nodes: 3, faults }, async () => {})
  t.match(
    warnings().join('\n'),
    /^GYRE_PARTIAL_PARTITION .* omits nodes 3–4, .*world\.cut.*\nGYRE_PARTIAL_PARTITION .* omits node 2, .*$/,
  )
})

t.test('complete partitions and deliberate bridges cause no warning', async (t) => {
  const warnings = captureWarnings(t)
  const faults = [{ kind: 'bridge', atMs: 0, nodes: [1] }] as const
  await simulate({ nodes: 3, faults, swarm: {} }, async (world) => {
    world.partition([[0], [1, 2]])
    await world.healed()
  })
  t.same(warnings(), [])
})

t.test('the advised cuts have the same effect as a partition that omits a node', async (t) => {
  const warnings = captureWarnings(t)
  const traceOf = (inject) =>
    simulate({ nodes: 3 }, async (world) => {
      await world.joinAll()
      inject(world)
      await world.sleep(5_000)
      return world.trace.hash
    })
  const bridged = await traceOf((world) => [world.cut([0], [1]), world.cut([1], [0])])
  t.same(warnings(), [])
  t.equal(await traceOf((world) => world.partition([[0], [1]])), bridged)
  t.not(await traceOf(() => {}), bridged)
})

t.test('an invalid duration is named, but does not throw', async (t) => {
  const warnings = captureWarnings(t)
  for (const [mistake, expected] of [
    [(world) => world.sleep('30s'), /sleep: expected a number of milliseconds, got '30s'$/],
    [(world) => world.node(0).sleep(), /sleep: .* got undefined$/],
    [(world) => world.node(0).after('1s', () => {}), /after: .* got '1s'$/],
    [(world) => world.stall(0), /stall: .* got undefined$/],
    [(world) => world.stepClock(0, '1h'), /stepClock: expected a number of seconds/],
    [(world) => world.sleep('100'), /^$/],
  ]) {
    await simulate({ nodes: 1 }, async (world) => void mistake(world))
    t.match(warnings().join(), expected)
  }
})

t.test('a call that cannot work fails with an error that names the mistake', async (t) => {
  captureWarnings(t)
  const sleepLater = async (world) => {
    await world.joinAll()
    await world.sleep('30s')
  }
  for (const [main, message] of [
    [(world) => world.kill([1]), /node index from 0 to 2, got \[ 1 \]$/],
    [(world) => world.kill('1'), /got '1'$/],
    [(world) => world.cut(0, 1), /^cut: expected two arrays/],
    [(world) => world.cut([[0]], [1]), /got \[ 0 \]$/],
    [(world) => world.pause(0, 1_000), /call world\.stall/],
    [(world) => world.until(true, 10), /^until: expected a function/],
    [sleepLater, /still waiting .*; sleep: expected a number of milliseconds, got '30s'/],
  ]) {
    await t.rejects(simulate({ nodes: 3, limitMs: 5_000 }, main), { code: 'USAGE', message })
  }
})

t.test('a main file that defines a simulation without running it warns at the exit', async (t) => {
  const warnings = captureWarnings(t)
  const listeners = t.capture(process, 'once')
  const argv = ['node', 'missing.js']
  t.intercept(process, 'argv', { value: argv })
  simulation({ nodes: 1 }, async () => {})
  argv[1] = 'package.json'
  simulation({ nodes: 1 }, async () => {})
  t.same(listeners(), [], 'an imported file is not checked')

  argv[1] = fileURLToPath(import.meta.url)
  const { options, main } = simulation({ nodes: 1 }, async () => {})
  const [, beforeExit] = listeners()[0].args
  beforeExit()
  t.match(warnings(), [/^GYRE_SIMULATION_NOT_RUN .* gyre sim run .*usage-warnings/])
  await simulate(options, main)
  beforeExit()
  t.same(warnings(), [])
})

t.test('a peer that reaches a server on loopback causes a warning', async (t) => {
  const warnings = captureWarnings(t)
  for (const [host, client, expected] of [
    ['127.0.0.1', 1, /^GYRE_LOOPBACK_SERVER node 1 has connected to port 80 of node 0/],
    ['127.0.0.1', 0, /^$/],
    ['0.0.0.0', 1, /^$/],
    [undefined, 1, /^$/],
  ]) {
    await simulate({ nodes: 2 }, async (world) => {
      await world.node(0).run(() => createServer((_, response) => response.end()).listen(80, host))
      await fetch('http://node-0/')
      t.ok((await world.node(client).run(() => fetch('http://node-0/'))).ok)
    })
    t.match(warnings().join(), expected)
  }
})
