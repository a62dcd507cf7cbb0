import { once } from 'node:events'
import t from 'tap'
import { simulate } from '../../../sim/index.js'

const SLOTS = 16

/** Returns a discovery source that, like a DNS name, returns the current content of a list. */
const lookupOf = (listed) => ({ find: async () => ({ endpoints: [...listed], failures: [] }) })

for (const delayMs of [4_000, 12_000, 22_000]) {
  t.test(`members that are listed ${delayMs} ms after they are ready found one ring`, async (t) => {
    await simulate({ nodes: 3, seed: 1 }, async (world) => {
      const [listed, running] = [[], Array.from({ length: SLOTS }, () => 0)]
      let mostWorkers = 0
      const start = async (index) => {
        const node = world.node(index)
        const cluster = await node.join({ seeds: [lookupOf(listed)] })
        node.run(() =>
          cluster.ring('jobs', { slots: SLOTS }).each(async ({ slot, signal }) => {
            mostWorkers = Math.max(mostWorkers, ++running[slot])
            await once(signal, 'abort')
            running[slot]--
          }),
        )
        await world.until(() => cluster.readiness().ready, 2_000)
        await world.sleep(delayMs)
        listed.push(node.endpoint)
      }
      await Promise.all([0, 1, 2].map(start))
      await world.sleep(15_000)
      t.equal(mostWorkers, 1)
      t.notOk(running.includes(0), 'every slot has a worker')
    })
  })
}

const LONE_MEMBERS = [
  ['that its lookup lists', true, {}, 0],
  ['that is never listed', false, {}, 30_000],
  ['that is never listed, but sets aloneMs', false, { aloneMs: 5_000 }, 5_000],
] as const
for (const [title, isListed, options, waitMs] of LONE_MEMBERS) {
  t.test(`a lone member ${title} takes its slots after about ${waitMs} ms`, async (t) => {
    await simulate({ nodes: 2, seed: 1 }, async (world) => {
      const node = world.node(0)
      const seeds = [lookupOf(isListed ? [node.endpoint] : [])]
      const cluster = await node.join({ seeds, ...options })
      const ring = node.run(() => cluster.ring('jobs', { slots: SLOTS }))
      await world.until(() => ring.owned.length === SLOTS, 60_000)
      t.ok(world.now >= waitMs && world.now < waitMs + 2_000, `${world.now} ms`)
    })
  })
}
