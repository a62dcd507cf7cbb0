import t from 'tap'
import { simulate } from '../../../../sim/index.js'

const NODES = ['node-0', 'node-1', 'node-2']

/** Joins three members, and passes their entries of the `quorum` event and their faults to `main`. */
function withMembers(main) {
  return simulate({ nodes: 3 }, async (world) => {
    const notices: string[] = []
    const at =
      (level) =>
      ({ event }, message) =>
        event === 'quorum' && notices.push(`${level} ${message}`)
    const logger = { info: at('info'), warn: at('warn'), error: at('error') }
    const clusters = await world.joinAll({ logger })
    for (const cluster of clusters) cluster.on('fault', ({ code }) => notices.push(code))
    const open = (index, options = {}) => {
      return clusters[index].ring('leader', {
        slots: 1,
        mode: 'majority',
        voters: NODES,
        ...options,
      })
    }
    await main({ world, clusters, notices, open })
  })
}

t.test('a ring whose voters do not exist warns once after 30 s, and stays ready', async (t) => {
  await withMembers(async ({ world, clusters, notices, open }) => {
    open(0, { voters: ['api-1', 'api-2', 'api-3'] })
    await world.sleep(29_000)
    t.same(notices, [])
    await world.sleep(4_000)
    t.match(notices, [
      /^warn gyre: ring "leader" has had no quorum for 30 s.* voters are "api-1", "api-2", "api-3", and the live members are "node-0", "node-1", "node-2";.* id option/,
    ])
    await world.sleep(32_000)
    t.equal(notices.length, 1)
    t.ok(clusters[0].readiness().ready)
  })
})

t.test(
  'each long loss of the quorum is logged with its end, and short losses are not',
  async (t) => {
    await withMembers(async ({ world, notices, open }) => {
      for (const index of [0, 1, 2]) open(index)
      await world.sleep(5_000)
      for (const ms of [20_000, 35_000, 35_000]) {
        const heal = world.partition([[0], [1, 2]])
        await world.sleep(ms)
        heal()
        await world.sleep(10_000)
        const logged = notices
          .splice(0)
          .filter((one) => one.includes('quorum'))
          .join('\n')
        t.match(logged, ms < 30_000 ? /^$/ : /^warn .* are "node-0"; .*\ninfo .* a quorum again$/)
      }
    })
  },
)

t.test('a ring warns if its voters are live but have not opened it', async (t) => {
  await withMembers(async ({ world, notices, open }) => {
    const ring = open(0)
    await world.sleep(35_000)
    t.notOk(ring.owns('leader'))
    t.match(notices, [/^warn .*check that every voter has opened the ring$/])
  })
})

t.test('a ring warns if exactly half of its voters have opened it', async (t) => {
  await withMembers(async ({ world, notices, open }) => {
    const ring = open(0, { voters: NODES.slice(0, 2) })
    await world.sleep(35_000)
    t.notOk(ring.owns('leader'))
    t.match(notices, [/^warn .*check that every voter has opened the ring$/])
  })
})

t.test("voters without the ring's role are a quorum", async (t) => {
  await withMembers(async ({ world, clusters, notices, open }) => {
    clusters[0].setTraits({ roles: ['worker'] })
    const [ring] = [0, 1, 2].map((index) => open(index, { role: 'worker' }))
    await world.sleep(40_000)
    t.ok(ring.owns('leader'))
    t.same(notices, [])
  })
})

t.test('the wait for a long lease is not mistaken for absent voters', async (t) => {
  await withMembers(async ({ world, clusters, notices, open }) => {
    clusters[0].setTraits({ roles: ['worker'] })
    const [ring] = [0, 1, 2].map((index) => open(index, { role: 'worker', stopAfterMs: 30_000 }))
    await world.sleep(50_000)
    t.ok(ring.owns('leader'))
    t.same(notices, [])
  })
})
