import t from 'tap'
import * as entities from '../../../lib/entities/index.js'
import * as sim from '../../../sim/index.js'
import { componentsOf } from '../../support/components.js'
import { runFaults } from './fault-run.js'

const dropLarge = (isHit) => ({
  judge: (packet) => (packet.length > 1_400 && isHit(packet) ? sim.DROP : sim.PASS),
})
const touches = (index, { source, target }) => source === index || target === index
const WRONG_MTU = dropLarge((packet) => touches(0, packet))

/** On a LAN, most round trips finish within one tick of the clock. */
const LAN = { latency: { kind: 'uniform', minMs: 0.05, maxMs: 0.1 } }
const NETWORKS = { 'on a LAN': LAN, 'at the default latency': {} }

/** Runs three members. Only node 1 sends requests, all for a key that node 0 owns at first. */
function withCluster({ idempotent = true, handlerMs = 0, network = LAN, ...options }, test) {
  const settings = { nodes: 3, seed: 1, limitMs: 1e9, durationMs: 1e9, checks: false, network }
  return sim.simulate(settings, async (world) => {
    const warnings = []
    const warn = (_, message) => warnings.push(message)
    const logger = { debug() {}, info() {}, error() {}, warn }
    const clusters = await world.joinAll({ logger, ...options })
    const rings = clusters.map((one) => one.on('fault', () => {}).ring('work', { slots: 16 }))
    const echo = ({ body }) => new Promise((resolve) => setTimeout(resolve, handlerMs, body))
    for (const ring of rings) ring.handle('echo', echo, { idempotent })
    await world.sleep(30_000)
    const key = [...'abcdefghijklmnop'].find((one) => rings[0].owns(one))
    async function send(seconds, bytes = 3_000) {
      for (let second = 0; second < seconds; second++) {
        world
          .node(1)
          .run(() => rings[1].forward('echo', key, Buffer.alloc(bytes)))
          .catch(() => {})
        await world.sleep(1_000)
      }
    }
    const yielders = () => [0, 1, 2].filter((index) => rings[index].owned.length === 0)
    const problems = () => clusters[1].status().troubles
    await test({ world, clusters, send, yielders, problems, log: () => warnings.join('\n') })
  })
}

for (const [where, network] of Object.entries(NETWORKS)) {
  t.test(`a member that drops large packets yields until it has been repaired, ${where}`, (t) => {
    return withCluster({ network }, async ({ world, send, yielders, problems, log }) => {
      const repair = world.rule(WRONG_MTU)
      await send(30)
      t.same(yielders(), [0])
      t.match(log(), /node-0 is unreliable .*wrong MTU\), and has given up its slots/)
      t.match(problems(), [{ code: 'SLOW', members: ['node-0'], message: /wrong MTU/ }])
      await world.sleep(150_000)
      t.same(yielders(), [0], 'the lack of traffic does not end the yield')
      repair()
      await world.sleep(100_000)
      t.same([yielders(), problems()], [[], []])
    })
  })
}

for (const side of ['source', 'target']) {
  t.test(`requests without retries reveal a loss in one direction (${side})`, (t) => {
    return withCluster({ idempotent: false }, async ({ world, send, yielders }) => {
      world.rule(dropLarge((packet) => packet[side] === 0))
      await send(40)
      t.same(yielders(), [0])
    })
  })
}

t.test('lost probes do not hide a wrong MTU', (t) => {
  return withCluster({}, async ({ world, send, log }) => {
    world.cut([1], [2])
    await world.sleep(10_000)
    world.rule(WRONG_MTU)
    await send(35)
    t.match(log(), /from node-1 to node-0 stall.*check the MTU/)
  })
})

t.test('entity calls reveal a wrong MTU, and the yield loses no write', async (t) => {
  const plan = { nodes: 4, service: 'memory', bytes: 3_000, faults: { mtu: [1_400] }, seconds: 45 }
  t.match(await runFaults({ ...sim, ...entities }, plan), { yielders: 1, lost: 0, unread: 0 })
})

const ABSTENTIONS = {
  'all links have the fault': { rule: dropLarge(() => true) },
  'only one link has the fault': { rule: dropLarge((one) => touches(0, one) && touches(1, one)) },
  'only one request is large': { largeSeconds: 1 },
  'flapDamping is off': { protocol: { flapDamping: false } },
}
for (const [reason, given] of Object.entries(ABSTENTIONS)) {
  const { rule = WRONG_MTU, largeSeconds = 45, ...options } = given
  t.test(`stalls are reported, but nothing moves, if ${reason}`, (t) => {
    return withCluster(options, async ({ world, send, yielders, problems, log }) => {
      world.rule(rule)
      await send(largeSeconds)
      await send(45 - largeSeconds, 1)
      t.same(yielders(), [])
      t.match(log(), /from node-1 to node-0 stall.*check the MTU/)
      t.match(problems(), [{ code: 'SLOW', members: ['node-0'], help: /MTU/ }])
    })
  })
}

t.test('a slow handler and a blocked event loop are not evidence', (t) => {
  return withCluster({ handlerMs: 8_000, thread: true }, async ({ world, send, log }) => {
    await send(15)
    for (let block = 0; block < 8; block++) {
      world.stall(0, 3_500)
      await send(4)
    }
    t.notMatch(log(), /MTU|unreliable/)
  })
})

t.test('a large transfer on a slow link is not evidence', (t) => {
  return withCluster({}, async ({ world, clusters, send, yielders, log }) => {
    const { channels } = componentsOf(clusters[1]).messenger
    const stalls = t.capture(channels, 'onStall', channels.onStall)
    // Each connection gets 10 kB/s, as with fair queueing.
    world.rule({
      judge(packet) {
        if (packet.stream && touches(0, packet)) packet.delayUs += 100 * packet.length
        return sim.PASS
      },
    })
    await send(45, 100_000)
    t.ok(stalls().length > 5, 'the connections have looked stalled')
    t.same(yielders(), [])
    t.notMatch(log(), /MTU/)
  })
})
