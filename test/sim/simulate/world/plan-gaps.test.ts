import t from 'tap'
import { simulate } from '../../../../sim/index.js'

const healed = (world) => world.healed()
const program = () => {}
const nodes = [0]

/** Runs a simulation, which must pass, and returns its warnings as text. */
async function warningsOf(t, options, main = healed) {
  const calls = t.capture(process, 'emitWarning')
  await simulate({ nodes: 3, ...options }, main)
  return calls()
    .map(({ args: [message, { code }] }) => `${code} ${message}`)
    .join('\n')
}

const plan = (...faults) => ({
  program,
  faults: faults.map((one) => Object.assign({ atMs: 1_000 }, one)),
})
const writeAt = (atMs) => async (world) => {
  await world.sleep(atMs)
  void world.node(0).store.set('key', 1).catch(String)
  await world.healed()
}

t.test('a fault that durationMs shortens or skips causes a warning', async (t) => {
  const long = plan({ kind: 'isolate', nodes, forMs: 300_000 })
  for (const [options, text, main] of [
    [long, 'planned to last 300000 ms, but all faults end at 60000 ms; increase durationMs'],
    [{ ...long, durationMs: 120_000 }, 'all faults end at 120000 ms'],
    [plan({ kind: 'kill', nodes, atMs: 90_000 }), '"kill" is planned for 90000 ms'],
    [plan({ kind: 'deploy', nodes: [0, 1, 2], atMs: 58_000 }), 'yet to replace nodes 1–2'],
    [plan({ kind: 'late', forMs: 20_000 }), 'triggered at 50000 ms', writeAt(50_000)],
    [{ swarm: {}, durationMs: 20_000 }, 'begin until 40000 ms'],
    [{ program, swarm: { mix: 'service', fromMs: 70_000 } }, 'begin until 70000 ms'],
    [{ swarm: { forMs: 90_000 } }, 'swarm.forMs is 90000 ms'],
  ])
    t.match(await warningsOf(t, options, main), new RegExp(`^GYRE_FAULT_CUT_OFF .*${text}.*$`))
})

t.test('a fault that never begins or has no effect causes a warning', async (t) => {
  const kill = { kind: 'kill', nodes }
  for (const [options, text, main] of [
    [plan(kill), 'ended at 10 ms, before the fault "kill"', (world) => world.sleep(10)],
    [{ swarm: {} }, 'ended at 0 ms', async () => {}],
    [
      plan({ kind: 'late' }, { ...kill, trigger: { on: 'file' } }),
      '"kill" .* never',
      writeAt(2_000),
    ],
    [plan(kill, { ...kill, atMs: 2_000 }), 'at 2000 ms had no effect'],
    [plan({ kind: 'join', nodes }), 'had no effect'],
    [plan({ kind: 'majorities', nodes: [0, 1, 2] }), 'list more nodes'],
    [plan({ kind: 'stall', nodes: [] }), 'at least one node in "nodes"'],
    [plan({ kind: 'partition', groups: [[0, 1, 2]] }), 'at least two groups'],
    [{ ...plan({ kind: 'bridge', nodes }), nodes: 2 }, 'at least three nodes'],
    [{}, 'at least two groups', async (world) => world.partition([[0, 1, 2], []])],
    [{}, 'at least one node in "to"', async (world) => world.cut([0], [])],
    [{ swarm: { mix: 'service' } }, 'omits kill, crash, deploy, outage, because'],
    [{ swarm: { mix: 'service', without: ['outage'] } }, 'omits kill, crash, deploy, because'],
  ])
    t.match(await warningsOf(t, options, main), new RegExp(`^GYRE_FAULT_SKIPPED .*${text}.*$`))
})

t.test('an option that the simulator ignores causes a warning', async (t) => {
  const rejoin = async (world) => {
    await world.join(0)
    world.kill(0)
    await world.join(0, { id: 'other' })
  }
  for (const [options, text, main] of [
    [plan({ kind: 'kill', nodes, forMs: 30_000 }), 'use with: { down: 30000 }'],
    [plan({ kind: 'step', nodes, forMs: 9 }), 'use with: { back: 9 }'],
    [plan({ kind: 'loss', nodes }), 'ignores "nodes"; use "from" and "to"'],
    [plan({ kind: 'isolate', nodes, to: [1] }), 'ignores "to"; use "nodes"'],
    [plan({ kind: 'packet', from: [1] }), 'ignores "from"'],
    [plan({ kind: 'cut', from: [0], with: { ways: 'both' } }), 'ignores "with.ways"'],
    [plan({ kind: 'loss', with: { rat: 1 } }), 'use one of rate'],
    [plan({ kind: 'store', with: { how: 'down' } }), "unreachable, slow, restart, got 'down'"],
    [plan({ kind: 'delay', with: { ms: '5s' } }), "expected a number, got '5s'"],
    [plan({ kind: 'isolate', nodes, untilSettled: true }), '"untilSettled" as 30000 ms'],
    [{ network: { siteLatency: { kind: 'constant', ms: 9 } } }, 'set network.sites'],
    [{ network: { latency: { kind: 'uniform', ms: 9 } } }, 'expected a distribution'],
    [{ seed: 0.5 }, 'pass an integer'],
    [{ checks: false, slotChecks: true }, 'slotChecks has no effect'],
    [{ checks: true }, 'cannot identify the member "other"', rejoin],
    [{}, "got 'erased'", async (world) => world.start(0, 'erased')],
  ])
    t.match(await warningsOf(t, options, main), new RegExp(`^GYRE_IGNORED_OPTION .*${text}.*$`))
  t.match(
    await warningsOf(t, { durationMs: '5m' }, async () => {}),
    /^GYRE_BAD_DURATION durationMs/,
  )
  t.equal(await warningsOf(t, {}, rejoin), '', 'the default checks end as documented')
})

t.test('a wait that ends late or is not awaited causes a warning', async (t) => {
  const slowly = (ms) => (world) => world.until(() => world.sleep(ms).then(() => true), 10_000)
  t.match(
    await warningsOf(t, {}, slowly(50_000)),
    /^GYRE_LATE_CONDITION .* after 50000 ms instead of 10000 ms, .* a timeout/,
  )
  t.equal(await warningsOf(t, {}, slowly(11_000)), '')
  t.match(
    await warningsOf(t, {}, async (world) => void world.until(() => false, 1_000)),
    /^GYRE_UNFINISHED_WAIT .* await the call/,
  )
  t.equal(await warningsOf(t, {}, (world) => world.until(() => false, 10).catch(String)), '')
})

t.test('a plan that runs as written causes no warning', async (t) => {
  const complete = plan(
    { kind: 'store', atMs: 50_000, forMs: 10_000 },
    { kind: 'loss', forMs: 1e9, with: { rate: '0.1' } },
    { kind: 'delay', forMs: Infinity, from: [0], to: [1] },
    { kind: 'deploy', nodes: [1, 2] },
    { kind: 'kill', nodes, atMs: 60_000, with: { down: undefined } },
    { kind: 'cut', nodes, trigger: { on: 'store' } },
    { kind: 'late', trigger: { on: 'peer', withinMs: 5_000 } },
  )
  t.equal(await warningsOf(t, complete, writeAt(2_000)), '')
  const without = ['kill', 'crash', 'deploy', 'outage']
  t.equal(await warningsOf(t, { swarm: { mix: 'service', without } }), '')
  for (let seed = 1; seed <= 20; seed++)
    for (const swarm of [{}, { mix: 'service', glitches: true }])
      t.equal(await warningsOf(t, { ...plan({ kind: 'loss' }), seed, swarm }), '')
})
