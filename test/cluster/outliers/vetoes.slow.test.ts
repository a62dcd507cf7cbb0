import t from 'tap'
import { LOST_PROBE, OUTAGE } from '../../../lib/cluster/outliers/outlier-rule.js'
import { Entity, entities, memoryStore } from '../../../lib/entities/index.js'
import { encodeUserPacket } from '../../../lib/wire/index.js'
import { exportMetrics } from '../../../lib/observe/index.js'
import { objectsOnRing } from '../../../lib/objects/index.js'
import { simulate } from '../../../sim/index.js'
import { slowDown } from '../../../sim/network/rules.js'
import { componentsOf } from '../../support/components.js'

// These tests send the complaints themselves, so that the network stays healthy.

class Note extends Entity {
  state = ''
  write(text) {
    return (this.state += text).length
  }
}

const plainRing = (cluster) => cluster.ring('work', { slots: 32 })
const notes = (options) => (cluster) => {
  return entities(cluster, 'work', Note, { ring: { slots: 32 }, store: memoryStore(options) })
}
const ownsSlots = (cluster) => cluster.ring('work').owned.length > 0
const problemsOf = (cluster) =>
  cluster
    .status()
    .troubles.map(({ message }) => message)
    .join('\n')

function withCluster({ nodes = 4, open = plainRing, ...options }, test) {
  return simulate({ nodes, seed: 1, limitMs: 1e6 }, async (world) => {
    const clusters = await world.joinAll(options)
    const opened = clusters.map((cluster, index) => {
      return world.node(index).run(() =>
        open(
          cluster.on('fault', () => {}),
          world.node(index),
        ),
      )
    })
    async function accuse(target = 0, complaint = OUTAGE) {
      for (const waitMs of [4_100, 5_000]) {
        for (const index of [1, 2]) {
          const { driver } = componentsOf(clusters[index])
          world
            .node(index)
            .run(() => driver.post(`node-${target}`, encodeUserPacket({ complaint })))
        }
        await world.sleep(waitMs)
      }
    }
    const writeAll = (text) => {
      const write = (_, key) => opened[1].get(`key-${key}`).write(text)
      return world.node(1).run(() => Promise.all(Array.from({ length: 100 }, write)))
    }
    await world.sleep(8_000)
    await test({ world, clusters, opened, accuse, writeAll })
  })
}

const VETOES = {
  'a carry hook': [
    /carry, finalize or close/,
    { open: (one) => plainRing(one).carry({ release: () => Buffer.of(1), acquire() {} }) },
  ],
  'a finalize hook': [
    /carry, finalize or close/,
    { open: (one) => plainRing(one).finalize(() => {}) },
  ],
  'a close hook': [
    /carry, finalize or close/,
    { open: (one) => objectsOnRing(plainRing(one), { open() {}, close() {} }) },
  ],
  'a ring of two hosts': [
    /too few other hosts/,
    { open: (one, { index }) => index < 2 && plainRing(one) },
  ],
  'a sole copy': [/only copy/, { open: notes({ backups: 0 }) }],
  'a memory store of three hosts': [/three voters/, { nodes: 3, open: notes() }],
  'a backup on every host': [/no room/, { open: notes({ backups: 3 }) }],
  lossAfterMs: [/lossAfterMs/, { open: notes({ lossAfterMs: 3_600_000 }) }],
  'a canary': [
    /too few other hosts/,
    {
      open: (one, { index }) =>
        entities(one, 'work', Note, {
          store: memoryStore(),
          ring: { slots: 32 },
          version: index === 0 ? 2 : 1,
          migrate: (state) => state,
        }),
    },
  ],
}

for (const [name, [reason, options]] of Object.entries(VETOES)) {
  t.test(`${name} vetoes a yield, and the peers report why`, (t) => {
    return withCluster(options, async ({ clusters, accuse }) => {
      await accuse()
      t.ok(ownsSlots(clusters[0]))
      t.match(problemsOf(clusters[1]), /node-0 is unreliable .* keeps its slots in ring "work"/)
      t.match(problemsOf(clusters[1]), reason)
    })
  })
}

t.test('hosts without room for the data veto a yield', (t) => {
  return withCluster(
    { open: notes(), maxMemoryBytes: 2 ** 22 },
    async ({ clusters, accuse, writeAll }) => {
      const stored = () => clusters.reduce((sum, { memory }) => sum + memory.storedBytes, 0)
      while (stored() < 2.6 * clusters[0].memory.limitBytes) await writeAll('x'.repeat(5_000))
      await accuse()
      t.ok(ownsSlots(clusters[0]))
      t.match(problemsOf(clusters[1]), /no room for its entities/)
    },
  )
})

t.test('a veto applies only to its ring, and only while its hook is registered', (t) => {
  function open(cluster) {
    objectsOnRing(cluster.ring('cache', { slots: 32 }), { open() {} })
    return plainRing(cluster).finalize(() => {})
  }
  return withCluster({ open }, async ({ world, clusters, opened, accuse }) => {
    await accuse()
    t.same([ownsSlots(clusters[0]), clusters[0].ring('cache').owned], [true, []])
    opened[0]()
    await world.until(() => !ownsSlots(clusters[0]), 5_000)
  })
})

t.test('a second member does not yield, and a yield ends once half of the hosts are out', (t) => {
  return withCluster({ nodes: 6 }, async ({ world, clusters, accuse }) => {
    await accuse(0)
    await accuse(3)
    t.same(clusters.map(ownsSlots), [false, true, true, true, true, true])
    t.match(problemsOf(clusters[1]), /node-3 .* another host has already given up/)
    world.kill(5)
    await world.sleep(5_000)
    t.notOk(ownsSlots(clusters[0]))
    world.kill(4)
    await world.until(() => ownsSlots(clusters[0]), 8_000)
  })
})

t.test(
  'the memory store survives two more crashes in turn, because the member votes again',
  (t) => {
    return withCluster({ open: notes() }, async ({ world, clusters, accuse, writeAll }) => {
      await writeAll('x')
      await accuse()
      t.notOk(ownsSlots(clusters[0]))
      for (const index of [3, 2]) {
        world.crash(index)
        await world.sleep(12_000)
      }
      t.same([...new Set(await writeAll('x'))], [2])
    })
  },
)

t.test('a crash loses no entity while the copies of a yielding member are being replaced', (t) => {
  return withCluster({ nodes: 5, open: notes() }, async ({ world, clusters, accuse, writeAll }) => {
    await writeAll('x'.repeat(40_000))
    world.rule(slowDown({ kind: 'uniform', minMs: 20, maxMs: 21 }))
    const accusing = accuse()
    await world.until(() => clusters[3].member('node-0').rings[0].hanging, 6_000)
    await world.sleep(120)
    t.match(problemsOf(clusters[3]), /fewer backups/)
    world.kill(3)
    await accusing
    await world.sleep(5_000)
    t.same([...new Set(await writeAll(''))], [40_000])
  })
})

t.test('a yield shows in the log, and in the status and metrics of every member', (t) => {
  const lines = []
  const log = ({ event }, message) => /reliable/.test(event) && lines.push(message)
  const logger = { debug() {}, info: log, warn: log, error: log }
  return withCluster({ open: notes(), logger }, async ({ world, clusters, accuse, writeAll }) => {
    await writeAll('x')
    await accuse()
    const message = 'node-0 is unreliable (2 peers reported 2 outages), and has given up its slots'
    for (const cluster of clusters) {
      t.equal(problemsOf(cluster), message)
      t.match(cluster.status().troubles, [{ code: 'SLOW', urgent: false, members: ['node-0'] }])
      t.ok(cluster.readiness().ready)
      t.match(
        await exportMetrics(cluster).metrics(),
        'member="node-0",evidence="outages",slots="yielded"} 1',
      )
    }
    await world.sleep(95_000)
    t.ok(ownsSlots(clusters[0]))
    t.same(clusters.map(problemsOf), ['', '', '', ''])
    t.same(lines, [`gyre: ${message}`, 'gyre: node-0 is reliable again'])
  })
})

t.test('a member that has yielded still makes calls, and leaves promptly', (t) => {
  return withCluster({ open: notes() }, async ({ world, clusters, opened, accuse, writeAll }) => {
    await writeAll('x')
    await accuse()
    t.equal(await world.node(0).run(() => opened[0].get('key-1').write('')), 1)
    const faults = []
    clusters[0].on('fault', ({ code }) => faults.push(code))
    void world.node(0).run(() => clusters[0].leave())
    await world.until(() => clusters[0].closed, 5_000)
    t.same(faults, [])
    t.same([...new Set(await writeAll('x'))], [2])
  })
})

t.test('a member that has yielded receives the entities when all other hosts leave', (t) => {
  return withCluster({ open: notes() }, async ({ world, clusters, opened, accuse, writeAll }) => {
    await writeAll('x')
    await accuse()
    await Promise.all(
      [1, 2, 3].map((index) => world.node(index).run(() => clusters[index].leave())),
    )
    const read = (_, key) => opened[0].get(`key-${key}`).write('')
    const lengths = await world.node(0).run(() => Promise.all(Array.from({ length: 100 }, read)))
    t.same([...new Set(lengths)], [1])
  })
})

t.test('complaints about lost probes do not count while the own probes succeed', (t) => {
  return withCluster({}, async ({ clusters, accuse }) => {
    for (let round = 0; round < 3; round++) await accuse(0, LOST_PROBE)
    t.ok(ownsSlots(clusters[0]))
  })
})

t.test('an invalid complaint is counted, and changes nothing', (t) => {
  return withCluster({}, async ({ clusters, accuse }) => {
    await accuse(0, 4)
    t.equal(clusters[0].stats.messagesMalformed, 4)
    t.ok(ownsSlots(clusters[0]))
  })
})

t.test('a member with flapDamping: false ignores complaints', (t) => {
  return withCluster({ protocol: { flapDamping: false } }, async ({ clusters, accuse }) => {
    await accuse()
    t.ok(ownsSlots(clusters[0]))
    t.equal(problemsOf(clusters[0]), '')
  })
})
