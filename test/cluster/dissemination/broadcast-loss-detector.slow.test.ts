import t from 'tap'
import { DROP, PASS, simulate } from '../../../sim/index.js'

/**
 * Sends broadcasts of the given sizes, 5 s apart, while a live member has no TCP. Resolves with the sizes
 * that this member has received, and with its reports of a loss.
 */
async function broadcastWithoutTcp(sizes: readonly number[], outageMs: number) {
  const seen = { received: [] as number[], losses: 0 }
  await simulate({ nodes: 3, seed: 1 }, async (world) => {
    const clusters = await world.joinAll()
    for (const cluster of clusters) cluster.on('fault', () => {})
    clusters[2].on('fault', ({ code }) => void (seen.losses += Number(code === 'BROADCASTS_LOST')))
    clusters[2].handle('prices', ({ body }) => void seen.received.push(body.length))
    await world.sleep(40_000)
    const heal = world.rule({
      judge: ({ stream, source, target }) => (stream && [source, target].includes(2) ? DROP : PASS),
    })
    for (const size of sizes) {
      await world.sleep(5_000)
      void world.node(0).run(() => clusters[0].broadcast('prices', Buffer.alloc(size)))
    }
    await world.sleep(outageMs)
    heal()
    await world.sleep(120_000)
  })
  return seen
}

t.test("a live member reports that it has missed a sender's last broadcast", async (t) => {
  t.same(await broadcastWithoutTcp([4_000], 60_000), { received: [], losses: 1 })
})

t.test('a broadcast that gossip has delivered does not hide the loss of a later one', async (t) => {
  t.same(await broadcastWithoutTcp([10, 4_000], 60_000), { received: [10], losses: 1 })
})

t.test('a member reports no loss if gossip has replaced the failed delivery', async (t) => {
  t.same(await broadcastWithoutTcp([10], 60_000), { received: [10], losses: 0 })
})

t.test('a member that joins after the start of the cluster reports no false loss', async (t) => {
  await simulate({ nodes: 3, profile: 'lan' }, async (world) => {
    const [first] = [await world.join(0), await world.join(1)]
    const sendAfter = async (ms, text) => {
      await world.sleep(ms)
      await first.broadcast('news', Buffer.from(text))
    }
    await sendAfter(25_000, 'during the start')
    await sendAfter(10_000, 'after the start')
    await world.sleep(5_000)
    const late = await world.join(2)
    const seen = []
    late.handle('news', ({ body }) => void seen.push(String(Buffer.from(body))))
    late.on('fault', ({ code }) => void seen.push(code))
    await sendAfter(10_000, 'after the join')
    await world.sleep(20_000)
    t.same(seen, ['after the join'])
  })
})
