import { readFile } from 'node:fs/promises'
import t from 'tap'
import { REGISTER, simulate, unexplained, type SimulateOptions } from '../../../../sim/index.js'

// Covers mistakes in users' tests that could otherwise make a test pass or fail for the wrong
// reason.

const idle = async (): Promise<void> => {}

t.test('a misspelt fault, or a fault without a valid target, is rejected', async (t) => {
  const wrong: [Record<string, unknown>, RegExp][] = [
    [{ network: { los: 0.3 } }, /network: unknown option "los"; did you mean loss\?/],
    [{ network: { loss: 50 } }, /network\.loss: expected a fraction from 0 to 1, got 50/],
    [{ network: { latency: 20 } }, /network\.latency: expected an object such as .*got 20/],
    [{ swarm: { fault: 3 } }, /swarm: unknown option "fault"/],
    [{ swarm: { kinds: ['stal'] } }, /unknown fault "stal"; did you mean stall\?/],
    [{ faults: [{ kind: 'partiton', atMs: 1 }] }, /unknown fault "partiton"/],
    [{ faults: [{ kind: 'stall', at: 1 }] }, /faults: unknown option "at"/],
    [
      { faults: [{ kind: 'stall', atMs: -1 }] },
      /stall: atMs: expected a non-negative number of milliseconds, got -1/,
    ],
    [{ faults: [{ kind: 'partition', atMs: 1, nodes: [0] }] }, /partition: expected groups/],
    [
      { faults: [{ kind: 'stall', atMs: 1, nodes: [7] }] },
      /stall: expected a node index from 0 to 1, got 7/,
    ],
  ]
  for (const [options, message] of wrong) {
    await t.rejects(simulate({ nodes: 2, ...options } as SimulateOptions, idle), { message })
  }
  const none = { faults: undefined, kinds: undefined }
  await simulate({ nodes: 2, swarm: none, program: idle }, async (world) => {
    t.throws(() => world.lose(30), { message: /lose: expected a fraction/ })
    t.throws(() => world.cut([5], [1]), { message: /cut: expected a node/ })
    await world.healed()
  })
})

t.test('until accepts an async condition, and requires a timeout', async (t) => {
  await simulate({ nodes: 1 }, async (world) => {
    await t.rejects(
      world.until(async () => false, 100),
      { message: /still false after 100 ms/ },
    )
    await world.until(async () => world.now > 200, 1_000)
    const forgotten = world.until as (holds: () => boolean) => Promise<void>
    await t.rejects(
      forgotten.call(world, () => true),
      { message: /expected a timeout in mill/ },
    )
  })
})

t.test('all faults have ended when healed() resolves', async (t) => {
  const faults = [
    { kind: 'partition', atMs: 5_000, forMs: Infinity, groups: [[0], [1, 2]] },
  ] as const
  await simulate({ nodes: 3, faults, durationMs: 10_000 }, async (world) => {
    const all = await world.joinAll()
    await world.healed()
    await world.until(() => all.every(({ members }) => members.length === 3), 10_000)
    t.ok(world.now < 25_000, `${world.now}`)
  })
})

t.test('a test can wait for a real file read while no virtual event is pending', async (t) => {
  const text = await simulate({ nodes: 1 }, () => readFile('package.json', 'utf8'))
  t.match(text, /"name": "gyre"/)
})

t.test('separate clusters that use the same ring name are checked independently', async (t) => {
  await simulate({ nodes: 4 }, async (world) => {
    const rings = await Promise.all(
      [0, 1, 2, 3].map(async (i) => {
        const [cluster, first] = i < 2 ? ['carts', 0] : ['bills', 2]
        if (i !== first) await world.sleep(1_000)
        const seeds = [`10.0.0.${first}:7946`]
        const one = await world.join(i, { cluster, ...(i !== first && { seeds }) })
        const voters = [`node-${first}`, `node-${first + 1}`]
        return one.ring('work', { slots: 16, mode: 'majority', voters })
      }),
    )
    await Promise.all(rings.map((ring) => ring.settled()))
    await world.sleep(20_000)
    t.equal(rings[0].owned.length + rings[1].owned.length, 16)
  })
})

t.test('a read that returns nothing after a completed write is not linearizable', async (t) => {
  const history = [
    { client: 1, key: 'x', input: { write: 1 }, output: undefined, begin: 0, end: 1 },
    { client: 2, key: 'x', input: 'read', output: undefined, begin: 2, end: 3 },
  ] as const
  t.ok(unexplained(history as never, REGISTER))
})

t.test(
  'a timer that the simulator cannot control fails the run, unless it is allowed',
  async (t) => {
    const savedSetTimeout = setTimeout
    const program = (): void => clearTimeout(savedSetTimeout(() => {}, 10_000))
    const run = (allow) => simulate({ nodes: 1, program, allow }, (world) => world.sleep(5_000))
    await t.rejects(run([]), {
      code: 'INCOMPLETE',
      message: /^node-0 started a real timer, .*'real-timers'.*\n.*usage-mistakes\.test\.ts/,
    })
    await t.resolves(run(['real-timers']))
  },
)
