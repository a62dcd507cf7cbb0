import t from 'tap'
import { simulate } from '../../../../sim/index.js'

const healed = (world) => world.healed()
const program = () => {}
const nodes = [0]

/** Returns the code and the message of a simulation's error, or an empty string if it passes. */
const failureOf = (options, main = healed) =>
  simulate({ nodes: 3, ...options }, main).then(
    () => '',
    ({ code, message }) => `${code} ${message}`,
  )

const plan = (...faults) => ({
  program,
  faults: faults.map((one) => Object.assign({ atMs: 1_000 }, one)),
})
const writeAt = (atMs) => async (world) => {
  await world.sleep(atMs)
  void world.node(0).store.set('key', 1).catch(String)
  await world.healed()
}

t.test('without durationMs, the fault phase is as long as the plan needs', async (t) => {
  const long = plan({ kind: 'store', atMs: 90_000, forMs: 300_000 })
  await simulate({ nodes: 1, ...long }, async (world) => {
    const read = () => world.node(0).store.get('key')
    await world.sleep(380_000)
    await t.rejects(read())
    await world.healed()
    t.equal(world.now, 390_001)
    await t.resolves(read())
  })
  for (const [options, expectedMs] of [
    [plan({ kind: 'isolate', nodes, forMs: 59_000 }), 60_000],
    [plan({ kind: 'isolate', nodes, forMs: Infinity }), 60_000],
    [plan({ kind: 'kill', nodes, atMs: 90_000 }), 90_000],
    [plan({ kind: 'loss', atMs: 60_000 }), 120_000],
    [plan({ kind: 'late', forMs: 70_000, trigger: { on: 'peer', withinMs: 2_000 } }), 73_000],
    [{ swarm: { untilMs: 100_000 } }, 120_000],
    [{ program, swarm: { mix: 'service', fromMs: 70_000, without: ['deploy'] } }, 95_000],
  ]) {
    const main = (world) => world.healed().then(() => world.now - 1)
    t.equal(await simulate({ nodes: 3, ...options }, main), expectedMs)
  }
})

t.test('a durationMs that would shorten or skip a fault is rejected', async (t) => {
  const durationMs = 60_000
  for (const [options, text] of [
    [plan({ kind: 'isolate', nodes, forMs: 300_000 }), 'last 300000 ms, .* at least 301000'],
    [plan({ kind: 'kill', nodes, atMs: 90_000 }), '"kill" is planned for 90000 ms'],
    [plan({ kind: 'loss', atMs: 60_000 }), '"loss" is planned for 60000 ms'],
    [{ swarm: {}, durationMs: 20_000 }, 'begin until 40000 ms'],
    [{ program, swarm: { mix: 'service', fromMs: 70_000 } }, 'begin until 70000 ms'],
    [{ swarm: { forMs: 90_000 } }, 'swarm.forMs is 90000 ms'],
    [{ ...plan({ kind: 'loss', forMs: 1e9 }), durationMs: undefined }, 'end at 86400000 ms'],
  ])
    t.match(await failureOf({ durationMs, ...options }, t.fail), new RegExp(`^USAGE .*${text}`))
})

t.test('a deploy replaces every process, unless its forMs cancels it', async (t) => {
  const restartsOf = async (fault) => {
    const starts = []
    const options = { ...plan({ kind: 'deploy', nodes: [0, 1, 2], atMs: 58_000, ...fault }) }
    await simulate({ nodes: 3, ...options, program: ({ index }) => starts.push(index) }, healed)
    return starts.slice(3)
  }
  t.same(await restartsOf({}), [0, 1, 2])
  t.same(await restartsOf({ forMs: 2_000 }), [0])
  const stuck = (world) => world.sleep(10).then(() => (world.kill(1), world.healed()))
  t.match(
    await failureOf({ ...plan({ kind: 'deploy', nodes: [0, 1] }), limitMs: 70_000 }, stuck),
    /^USAGE .* a deploy cannot finish while one of its processes is down/,
  )
})

t.test('a run that omits a part of its plan fails, unless allow lists that omission', async (t) => {
  const kill = { kind: 'kill', nodes }
  const sleep = (ms) => (world) => world.sleep(ms)
  const unmatched = plan({ kind: 'late' }, { ...kill, trigger: { on: 'file' } })
  for (const [omission, options, text, main] of [
    ['early-end', plan(kill), 'ended at 10 ms, before the fault "kill"', sleep(10)],
    ['early-end', plan({ ...kill, atMs: 0 }), 'ended at 0 ms, before', async () => {}],
    ['early-end', { swarm: {} }, 'ended at 0 ms', async () => {}],
    ['early-end', plan({ kind: 'deploy', nodes: [0, 1, 2] }), 'replaced nodes 1–2', sleep(3_000)],
    ['missed-faults', unmatched, '"kill" .* no write matched', writeAt(2_000)],
    ['missed-faults', plan(kill, { ...kill, atMs: 2_000 }), 'at 2000 ms had no effect'],
    ['missed-faults', plan({ kind: 'join', nodes }), 'had no effect'],
    ['missed-faults', plan({ kind: 'majorities', nodes: [0, 1, 2] }), 'list more nodes'],
    ['missed-faults', plan({ kind: 'late', forMs: 20_000 }), 'triggered at 5000', writeAt(50_000)],
  ]) {
    const expected = new RegExp(`^INCOMPLETE .*${text}.*allow: \\['${omission}'\\]`)
    const other = omission === 'early-end' ? 'missed-faults' : 'early-end'
    t.match(await failureOf({ ...options, allow: [other] }, main), expected)
    t.equal(await failureOf({ ...options, allow: [omission] }, main), '')
  }
})

t.test('a fault or an option that the simulator cannot follow is rejected', async (t) => {
  for (const [options, text] of [
    [plan({ kind: 'stall', nodes: [] }), 'at least one node in "nodes"'],
    [plan({ kind: 'partition', groups: [[0, 1, 2]] }), 'at least two groups'],
    [plan({ kind: 'partition', groups: [[0], [1]] }), 'omits node 2, .*world.cut'],
    [{ ...plan({ kind: 'bridge', nodes }), nodes: 2 }, 'at least three nodes'],
    [{ swarm: { mix: 'service' } }, 'cannot inject kill, crash, deploy, outage, because'],
    [{ swarm: { mix: 'service', without: ['outage'] } }, 'inject kill, crash, deploy, because'],
    [{ swarm: { untilMs: '40s' } }, 'swarm.untilMs: expected a non-negative number'],
    [plan({ kind: 'kill', nodes, forMs: 30_000 }), 'use with: { down: 30000 }'],
    [plan({ kind: 'step', nodes, forMs: 9 }), 'use with: { back: 9 }'],
    [plan({ kind: 'join', nodes, forMs: 9 }), 'not accept "forMs"; remove that field'],
    [plan({ kind: 'loss', nodes }), 'not accept "nodes"; use "from" and "to"'],
    [plan({ kind: 'isolate', nodes, to: [1] }), 'not accept "to"; use "nodes"'],
    [plan({ kind: 'packet', from: [1] }), 'not accept "from"'],
    [plan({ kind: 'cut', from: [0], with: { ways: 'both' } }), 'not accept "with.ways"'],
    [plan({ kind: 'loss', with: { rat: 1 } }), 'use one of rate'],
    [plan({ kind: 'store', with: { how: 'down' } }), "unreachable, slow, restart, got 'down'"],
    [plan({ kind: 'delay', with: { ms: '5s' } }), "expected a number, got '5s'"],
    [plan({ kind: 'isolate', nodes, untilSettled: true }), '"untilSettled" only in a scenario'],
    [{ network: { siteLatency: { kind: 'constant', ms: 9 } } }, 'set network.sites'],
    [{ network: { latency: { kind: 'uniform', ms: 9 } } }, 'latency: expected an object such'],
    [{ seed: 0.5 }, 'seed: expected an integer'],
    [{ durationMs: '5m' }, 'durationMs: expected a number'],
    [{ checks: false, slotChecks: true }, 'slotChecks has no effect'],
    [{ allow: 'early-end' }, 'allow: expected an array'],
    [{ allow: ['early'] }, 'allow: expected one of early-end'],
  ])
    t.match(await failureOf(options, t.fail), new RegExp(`^USAGE .*${text}`))
})

t.test('requested checks that cannot identify a member fail the run', async (t) => {
  const rejoin = async (world) => {
    await world.join(0)
    world.kill(0)
    await world.join(0, { id: 'other' })
  }
  t.match(await failureOf({ checks: true }, rejoin), /^INCOMPLETE .* identify the member "other"/)
  t.equal(await failureOf({}, rejoin), '', 'the default checks end as documented')
})

t.test('a plan that runs as written passes', async (t) => {
  const complete = plan(
    { kind: 'store', atMs: 50_000, forMs: 10_000 },
    { kind: 'loss', with: { rate: '0.1' } },
    { kind: 'delay', forMs: Infinity, from: [0], to: [1] },
    { kind: 'deploy', nodes: [1, 2] },
    { kind: 'kill', nodes, atMs: 60_000, with: { down: undefined } },
    { kind: 'cut', nodes, trigger: { on: 'store' } },
    { kind: 'late', trigger: { on: 'peer', withinMs: 5_000 } },
    { kind: 'bridge', nodes: [1], atMs: 10_000 },
  )
  t.equal(await failureOf({ ...complete, durationMs: 60_000 }, writeAt(2_000)), '')
  const without = ['kill', 'crash', 'deploy', 'outage']
  t.equal(await failureOf({ swarm: { mix: 'service', without } }), '')
})

t.test('faults of one kind and time are each judged by their own trigger', async (t) => {
  const trigger = { on: 'store', text: 'no such write' }
  const optional = { kind: 'kill', trigger: { ...trigger, withinMs: 1_000 } }
  t.match(await failureOf(plan({ kind: 'kill', trigger }, optional)), /never began/)
  t.equal(await failureOf(plan(optional, { kind: 'kill', nodes })), '')
})

t.test('a rate must be a fraction', async (t) => {
  const loss = (rate) => plan({ kind: 'loss', forMs: 1_000, with: { rate } })
  for (const rate of [30, -0.3])
    t.match(await failureOf(loss(rate)), /^USAGE .*expected a number from 0 to 1/)
  t.equal(await failureOf(loss(1)), '')
})

t.test('a random fault that finds no target does not fail its seed', async (t) => {
  const preempted = { faults: 9, kinds: ['kill'], fromMs: 0, untilMs: 900 }
  t.equal(await failureOf({ ...plan({ kind: 'kill', nodes }), nodes: 1, swarm: preempted }), '')
  for (let seed = 1; seed <= 20; seed++)
    for (const swarm of [{}, { mix: 'service', glitches: true }])
      t.equal(await failureOf({ ...plan({ kind: 'loss' }), seed, swarm }), '')
})
