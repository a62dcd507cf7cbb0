import t from 'tap'
// @ts-expect-error -- The benchmarks have no type declarations.
import { CURRENT_BUILD, loadBuild } from '../../bench/entities/build.js'
import { built, nameOf, PREVIOUS_RELEASE } from './releases.js'

// A program is rolled back and updated again while jobs wait in pages, in a log of failures and in outboxes.

const KEYS = Array.from({ length: 8 }, (_, index) => `k${index}`)
const [JOBS, MAX_JOBS, BAD_JOB] = [40, 25, 1]

t.test(
  `jobs outlast a rollback to ${nameOf(PREVIOUS_RELEASE)}, and keep their order`,
  async (t) => {
    const current = await loadBuild(CURRENT_BUILD, ['.', './entities', './sim'])
    const previous = await loadBuild(built(PREVIOUS_RELEASE), ['.', './entities'])
    await current.simulate({ nodes: 2, seed: 1 }, async (world) => {
      const hosts = []
      const ran = Object.fromEntries(KEYS.map((key) => [key, [] as number[]]))
      let jobMs = 4_000

      async function start(gyre, node) {
        const seeds = [world.node(1 - node.index).endpoint]
        const member = { cluster: 'shop', id: node.id, bind: node.endpoint, unencrypted: 'allow' }
        const cluster = await gyre.joinCluster({ ...member, seeds })
        cluster.on('fault', () => {})
        const options = { store: { ...node.store.entities, shared: true }, ring: { slots: 16 } }
        async function work({ n }, { key }) {
          ran[key].push(n)
          await node.sleep(jobMs)
          if (n === BAD_JOB) throw new Error('the job is bad')
        }
        const settings = { ...options, maxJobs: MAX_JOBS, retry: () => false }
        const jobs = gyre.queue(cluster, 'jobs', work, settings)
        class Order extends gyre.Entity {
          state = { calls: 0 }
          place(count) {
            for (let n = 0; n < count; n++)
              this.send(jobs, this.key).add({ n, text: 'x'.repeat(500) })
            return ++this.state.calls
          }
        }
        return { cluster, jobs, orders: gyre.entities(cluster, 'orders', Order, options) }
      }

      async function deploy(gyre) {
        for (const index of [0, 1]) {
          const node = world.node(index)
          if (hosts[index]) await node.run(() => hosts[index].cluster.leave())
          if (hosts[index]) world.kill(index)
          if (!node.up) world.start(index)
          hosts[index] = await node.run(() => start(gyre, node))
          await world.sleep(3_000)
        }
      }
      const forKeys = (call) => world.node(0).run(() => Promise.all(KEYS.map(call)))

      await deploy(current)
      await forKeys((key) => hosts[0].orders.get(key).place(JOBS))
      await world.sleep(10_000)
      await deploy(previous)
      const before = structuredClone(ran)
      t.ok(
        KEYS.every((key) => before[key].length > BAD_JOB && before[key].length < JOBS - MAX_JOBS),
      )
      await world.sleep(30_000)
      t.same(
        await forKeys((key) => hosts[0].orders.get(key).place(0)),
        KEYS.map(() => 2),
      )
      t.ok(
        KEYS.every((key) => ran[key].length > before[key].length),
        'the jobs continue during the rollback',
      )

      jobMs = 10
      await deploy(current)
      await world.until(() => KEYS.every((key) => ran[key].includes(JOBS - 1)), 300_000)
      for (const key of KEYS) {
        const withoutRepetitions = ran[key].filter((n, at) => n !== ran[key][at - 1])
        t.same(withoutRepetitions, [...Array(JOBS).keys()], key)
      }
      const failures = await forKeys((key) => hosts[0].jobs.get(key).failures())
      t.match(
        failures,
        KEYS.map(() => [{ job: { n: BAD_JOB } }]),
      )
    })
  },
)
