import t from 'tap'
// @ts-expect-error -- The benchmarks have no type declarations.
import { CURRENT_BUILD, loadBuild } from '../../bench/entities/build.js'
import { simulate } from '../../sim/index.js'
import { built, nameOf, PREVIOUS_RELEASE } from './releases.js'

// A program is rolled back and updated again while jobs wait in pages, in a log of failures and in outboxes.
// The members of the simulator's own copy of gyre do not reach those of other copies, so the simulator is a
// third copy.

const KEYS = Array.from({ length: 8 }, (_, index) => `k${index}`)
const [JOBS, MAX_JOBS, BAD_JOB] = [40, 25, 1]

/** A build captures `Date.now` when it is imported, and must still follow the simulator's clock. */
async function loadBuilds(): Promise<any[]> {
  const { now } = Date
  const detour = (): number => (Date.now === detour ? now() : Date.now())
  Date.now = detour
  try {
    const folders = [CURRENT_BUILD, built(PREVIOUS_RELEASE)]
    return await Promise.all(folders.map((folder) => loadBuild(folder, ['.', './entities'])))
  } finally {
    Date.now = now
  }
}

async function join(gyre, world, node) {
  const seeds = [world.node(1 - node.index).endpoint]
  const member = { cluster: 'shop', id: node.id, bind: node.endpoint, unencrypted: 'allow' }
  const cluster = await gyre.joinCluster({ ...member, seeds })
  cluster.on('fault', () => {})
  return {
    cluster,
    options: { store: { ...node.store.entities, shared: true }, ring: { slots: 16 } },
  }
}

/** Replaces one of two hosts gracefully with the result of `start`. */
async function replace(world, hosts, index: number, start): Promise<void> {
  const node = world.node(index)
  if (hosts[index]) await node.run(() => hosts[index].cluster.leave())
  if (hosts[index]) world.kill(index)
  if (!node.up) world.start(index)
  hosts[index] = await node.run(() => start(node))
  await world.sleep(3_000)
  if (hosts[index].cluster.members.length < hosts.length) throw new Error('the hosts have not met')
}

t.test(
  `jobs outlast a rollback to ${nameOf(PREVIOUS_RELEASE)}, and keep their order`,
  async (t) => {
    const [current, previous] = await loadBuilds()
    await simulate({ nodes: 2, seed: 1, checks: false }, async (world) => {
      const hosts = []
      const ran = Object.fromEntries(KEYS.map((key) => [key, [] as number[]]))
      let jobMs = 4_000

      async function start(gyre, node) {
        const { cluster, options } = await join(gyre, world, node)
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
        for (const index of [0, 1]) await replace(world, hosts, index, (node) => start(gyre, node))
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

t.test(`jobs of 500 kB pass between this build and ${nameOf(PREVIOUS_RELEASE)}`, async (t) => {
  const [current, previous] = await loadBuilds()
  await simulate({ nodes: 2, seed: 1, checks: false }, async (world) => {
    const hosts = []
    const texts = ['a'.repeat(500_000), 'b', 'c'.repeat(500_000), 'd']
    const keys = KEYS.slice(0, 6)
    const ran = Object.fromEntries(keys.map((key) => [key, [] as string[]]))
    let openUpTo = 0

    /** A job beyond `openUpTo` fails on the even keys, and keeps running on the odd keys. */
    async function start(gyre, node) {
      const { cluster, options } = await join(gyre, world, node)
      async function work(text, { key, signal }) {
        const n = texts.indexOf(text)
        const build = gyre === current ? 'current' : 'previous'
        ran[key].push(`${n} ${build}`)
        const isHeld = (): boolean => n >= openUpTo
        if (isHeld() && keys.indexOf(key) % 2 === 0) throw new Error('the receiver is down')
        while (isHeld() && !signal.aborted) await node.sleep(100)
        signal.throwIfAborted()
      }
      return { cluster, jobs: gyre.queue(cluster, 'jobs', work, options) }
    }
    async function deploy(index: number, gyre) {
      await replace(world, hosts, index, (node) => start(gyre, node))
      await world.sleep(10_000)
    }
    const haveStarted = (job: string) =>
      world.until(() => keys.every((key) => ran[key].includes(job)), 300_000)

    for (const index of [0, 1]) await deploy(index, current)
    for (const key of keys)
      for (const text of texts) await world.node(0).run(() => hosts[0].jobs.get(key).add(text))
    await haveStarted('0 current')
    await deploy(0, previous)
    // While these jobs run, a new member of either build gets its slots only after about half a minute.
    const owners = () => new Set(keys.map((key) => hosts[0].jobs.ring.owner(key)?.member.id))
    await world.until(() => owners().has('node-0') && owners().has('node-1'), 300_000)
    await deploy(1, previous)
    await haveStarted('0 previous')
    await deploy(0, current)
    openUpTo = 2
    await world.until(() => keys.every((key) => ran[key].at(-1).startsWith('2')), 300_000)
    await deploy(0, previous)
    await haveStarted('2 previous')
    await deploy(1, current)
    openUpTo = texts.length
    await world.until(() => keys.every((key) => ran[key].at(-1).startsWith('3')), 300_000)
    for (const key of keys) {
      const numbers = ran[key].map((job) => Number.parseInt(job))
      t.same(
        numbers.filter((n, at) => n !== numbers[at - 1]),
        [0, 1, 2, 3],
        key,
      )
    }
  })
})
