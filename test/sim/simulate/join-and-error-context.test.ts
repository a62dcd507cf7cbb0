import assert from 'node:assert'
import t from 'tap'
import { joinCluster } from '../../../lib/index.js'
import { simulate } from '../../../sim/index.js'

t.test(
  'joinCluster joins the simulated cluster when it is called inside a simulated process',
  async (t) => {
    const seen: number[] = []
    const program = async (): Promise<void> => {
      // These addresses refer to the real network, so the simulation must ignore them.
      const there = {
        bind: '127.0.0.1:7001',
        advertise: '203.0.113.9:7001',
        networks: ['10.1.0.0/16'],
      }
      const cluster = await joinCluster({ ...there, id: undefined, seeds: ['127.0.0.1:7002'] })
      cluster.on('member', () => (seen[Number(cluster.id.at(-1))] = cluster.members.length))
    }
    await simulate({ nodes: 3, seed: 1, program }, async (world) => {
      await world.until(() => seen.join() === '3,3,3', 10_000)
      world.kill(2)
      await world.until(() => seen.join() === '2,2,3', 10_000)
      const seeds = [world.node(0).endpoint]
      world.start(2)
      const again = await world.node(2).run(() => joinCluster({ seeds, id: 'again' }))
      await world.until(() => again.members.length === 3, 10_000)
      const late = world.node(2).run(async () => {
        await Promise.resolve()
        return joinCluster()
      })
      world.kill(2)
      t.equal(
        await Promise.race([late, world.sleep(5_000)]),
        undefined,
        'a dead process never joins',
      )
    })
  },
)

t.test('a process cannot join a cluster after its simulation has finished', async (t) => {
  let late: Promise<unknown> = Promise.resolve()
  const program = (): void => {
    late = new Promise((resolve) => process.nextTick(() => process.nextTick(resolve))).then(
      () => ended,
    )
    late = late.then(() => joinCluster())
  }
  let end = (): void => {}
  const ended = new Promise<void>((resolve) => (end = resolve))
  await simulate({ nodes: 1, program }, (world) => world.sleep(10))
  end()
  const soon = async (): Promise<string> => {
    for (let turn = 0; turn < 50; turn++) await new Promise((next) => setImmediate(next))
    return 'nothing'
  }
  t.equal(await Promise.race([late, soon()]), 'nothing')
})

t.test('code outside the simulation still joins on the real network', async (t) => {
  const real = new Promise((resolve) => setImmediate(resolve)).then(() => joinCluster())
  await simulate({ nodes: 1 }, async () => {
    const cluster = await real
    t.match(cluster.self.endpoint, /^127\.0\.0\.1:/)
    await cluster.close()
  })
})

t.test(
  'calling joinCluster from the test function throws an error that suggests world.joinAll',
  async (t) => {
    const joined = simulate({ nodes: 1 }, () => joinCluster())
    await t.rejects(joined, {
      code: 'USAGE',
      message: /^joinCluster was called outside .*world\.joinAll/,
    })
  },
)

t.test('a failed assertion includes each member’s view of the cluster', async (t) => {
  const failed = simulate({ nodes: 3, seed: 5 }, async (world) => {
    const rings = (await world.joinAll()).map((one) => one.ring('jobs', { slots: 8 }))
    await Promise.all(rings.map((ring) => ring.settled()))
    const heal = world.partition([[0], [1, 2]])
    await world.sleep(20_000)
    heal()
    await world.sleep(20_000)
    assert.equal(5, 6, 'five is not six')
  })
  const { message, stack } = await failed.then(
    () => assert.fail(),
    (error: Error) => error,
  )
  t.match(
    message,
    /^five is not six\nat \d+ ms, seed 5:\n {2}node-0 sees node-0, node-1, node-2; owns/,
  )
  t.match(
    message,
    /\n {2}ring jobs: slots that had two owners: \d; the last conflict was detected at \d+ ms$/,
  )
  t.match(stack, message)
})

t.test(
  'other errors keep their message, and the views are added to their stack once',
  async (t) => {
    const thrown = async (error: unknown): Promise<unknown> => {
      const main = async (): Promise<never> => {
        throw error
      }
      return simulate({ nodes: 1 }, main).catch((what) => what)
    }
    const error = new TypeError('no money')
    t.equal(await thrown(error), error)
    const { message, stack } = error
    t.equal(message, 'no money')
    t.match(stack, /no money\nat 0 ms, seed 1:\n {2}node-0 has not joined/)
    await thrown(error)
    t.equal(error.stack, stack)
    const bare = Object.assign(new Error('bare'), { stack: undefined })
    t.equal(await thrown(bare), bare)
    const frozen = Object.freeze(new Error('frozen'))
    t.equal(await thrown(frozen), frozen)
    t.equal(await thrown('text'), 'text')
  },
)

t.test('partition rejects a malformed argument and shows the expected form', async (t) => {
  const cut = simulate({ nodes: 3 }, async (world) => world.partition([0] as never))
  await t.rejects(cut, { code: 'USAGE', message: /\[\[0\], \[1, 2\]\]/ })
})

t.test('an option of a join that is undefined has its default', async (t) => {
  await simulate({ nodes: 2 }, async (world) => {
    const options = { id: undefined, cluster: undefined, seeds: undefined, logger: undefined }
    await world.node(0).join(options)
    const second = await world.join(1, options)
    t.same(second.members.map(({ id }) => id).sort(), ['node-0', 'node-1'])
  })
})

t.test('a member’s view names its custom id and its rings', async (t) => {
  const failed = simulate({ nodes: 1 }, async (world) => {
    const cluster = await world.join(0, { id: 'worker-1' })
    await cluster.ring('jobs', { slots: 8 }).settled()
    assert.fail()
  })
  await t.rejects(failed, {
    message: /node-0 \(worker-1\) sees worker-1; owns 8 of 8 slots in "jobs"/,
  })
})
