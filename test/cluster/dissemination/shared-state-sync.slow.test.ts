import t from 'tap'
import { simulate } from '../../../sim/index.js'
import { rounds } from '../../support/rounds.js'

/** The longest interval between two hashes of a member, and the time for the fetches that follow. */
const REPAIR_MS = 18_000
const CASES = {
  'the writer': { writer: 0, noiseMs: 0 },
  'a reader': { writer: 1, noiseMs: 0 },
  'the writer, while another pair keeps changing': { writer: 0, noiseMs: 900 },
}

for (const [title, { writer, noiseMs }] of Object.entries(CASES)) {
  t.test(`shared state is repaired after an outage of ${title}`, async (t) => {
    for (let seed = 1; seed <= rounds(30, 3); seed++) {
      await simulate({ nodes: 6, seed }, async (world) => {
        const states = (await world.joinAll()).map(({ state }) => state)
        for (const state of states) state.set('status', Buffer.of(1))
        const makeNoise = (): void => states[2].set('load', Buffer.from(`${world.now}`))
        if (noiseMs > 0) world.node(2).run(() => setInterval(makeNoise, noiseMs))
        await world.sleep(15_000)
        const heal = world.partition([[0], [1, 2, 3, 4, 5]])
        states[writer].set('status', Buffer.of(2))
        await world.sleep(1_500)
        const isAgreed = (): boolean =>
          states.every((state) => state.get('status', `node-${writer}`)?.[0] === 2)
        t.notOk(isAgreed())
        heal()
        await t.resolves(world.until(isAgreed, REPAIR_MS), `seed ${seed}`)
      })
    }
  })
}

t.test('broadcasts that fill every datagram do not delay shared state', async (t) => {
  await simulate({ nodes: 8, checks: false }, async (world) => {
    const clusters = []
    for (let at = 0; at < world.nodes; at++) {
      // With a long id, not even the notice of an update fits into the rest of a full datagram.
      const cluster = await world.join(at, { id: `shop-${at}`.padEnd(60, '-') })
      clusters.push(cluster)
      cluster.handle('price', () => {})
      world.node(at).run(() => setInterval(() => cluster.broadcast('price', Buffer.of(1)), 100))
    }
    await world.sleep(2_000)
    for (const { id, state } of clusters.slice(0, 3)) {
      const setAt = world.now
      state.set('status', Buffer.of(1))
      await world.until(() => clusters.every((one) => one.state.get('status', id)), 45_000)
      t.ok(world.now - setAt < 1_000, `the update has spread in ${world.now - setAt} ms`)
    }
  })
})
