import type { Cluster } from '../../../lib/cluster/index.js'
import { simulate } from '../../../sim/index.js'
import { blockTcp } from '../../../sim/network/rules.js'
import { componentsOf } from '../../support/components.js'
import t from 'tap'

const SLOTS = 64

interface Outcome {
  /** The smallest number of slots that node-2 owned during the outage. */
  readonly fewestSlots: number
  readonly slotsWithoutState: number
}

/**
 * Blocks new connections to and from node-2, while existing connections keep working. `channels`
 * lists the connections that are open and idle when the outage starts, as pairs of caller and
 * target.
 */
function blockNewConnections(
  channels: readonly (readonly number[])[],
  outageMs: number,
): Promise<Outcome> {
  return simulate({ nodes: 3, checks: false }, async (world) => {
    const clusters = await world.joinAll()
    const ringOf = (cluster: Cluster) => cluster.ring('carts', { slots: SLOTS })
    let slotsWithoutState = 0
    for (const [index, cluster] of clusters.entries()) {
      cluster.handle('echo', ({ body }) => body)
      ringOf(cluster).carry({
        release: () =>
          world
            .node(index)
            .sleep(50)
            .then(() => Buffer.from('state')),
        acquire: (_slot, state) => void (slotsWithoutState += Number(state === undefined)),
      })
    }
    // The connections that were opened at startup close when they have been idle for long enough.
    await world.sleep(150_000)
    slotsWithoutState = 0
    for (const [from, to] of channels)
      await clusters[from].request(`node-${to}`, 'echo', Buffer.of())
    const unblock = world.rule(blockTcp({ from: [2], ways: 'both' }, 'stay'))
    let fewestSlots = SLOTS
    for (let ms = 0; ms < outageMs; ms += 500) {
      await world.sleep(500)
      fewestSlots = Math.min(fewestSlots, ringOf(clusters[2]).owned.length)
    }
    unblock()
    await world.sleep(30_000)
    t.ok(ringOf(clusters[2]).owned.length > 0, 'the member owns slots after the outage')
    return { fewestSlots, slotsWithoutState }
  })
}

t.test('a member keeps its slots if connections fail because the other host is gone', async (t) => {
  await simulate({ nodes: 2, checks: false }, async (world) => {
    // The crashed member must stay in the view while the connections to it fail.
    const [survivor] = await world.joinAll({
      protocol: { periodMs: 1_000, probeTimeoutMs: 500, relayBudgetMs: 499 },
    })
    survivor.ring('carts', { slots: SLOTS })
    await world.sleep(19_500 - world.now)
    world.crash(1)
    let hasLackedTcp = false
    for (let i = 0; i < 75; i++) {
      await world.sleep(200)
      hasLackedTcp ||= componentsOf(survivor).reachability.lacksTcp
    }
    t.notOk(hasLackedTcp)
    t.equal(survivor.ring('carts').owned.length, SLOTS)
  })
})

t.test('while new connections are blocked, a member', async (t) => {
  const cases = {
    'keeps its slots if an outbound connection works': [[[2, 0]], 15_000],
    'keeps its slots if an idle inbound connection works': [[[0, 2]], 15_000],
    'keeps its slots indefinitely if every member can call it': [
      [
        [0, 2],
        [1, 2],
      ],
      150_000,
    ],
  } as const
  for (const [title, [channels, outageMs]] of Object.entries(cases)) {
    t.test(title, async (t) => {
      const outcome = await blockNewConnections(channels, outageMs)
      t.ok(outcome.fewestSlots > 0)
      t.equal(outcome.slotsWithoutState, 0)
    })
  }

  t.test('hands its slots off with their state if it stays unreachable for a minute', async (t) => {
    const outcome = await blockNewConnections(
      [
        [2, 0],
        [2, 1],
      ],
      90_000,
    )
    t.same(outcome, { fewestSlots: 0, slotsWithoutState: 0 })
  })

  t.test('gives up its slots if no connection is open', async (t) => {
    t.equal((await blockNewConnections([], 15_000)).fewestSlots, 0)
  })
})
