import { blockTcp, blockUdp } from '../../../sim/network/rules.js'
import t from 'tap'
import type { Cluster } from '../../../lib/cluster/index.js'
import { simulate, type SimulatedWorld } from '../../../sim/index.js'
import { BroadcastTree } from '../../../lib/cluster/dissemination/broadcast-tree.js'
import { BroadcastBuffer } from '../../../lib/cluster/dissemination/broadcast-buffer.js'
import type { Runtime } from '../../../lib/runtime/index.js'
import { decodeBranch, encodeBranch, encodeBroadcasts } from '../../../lib/wire/index.js'
import { isSoak } from '../../support/soak.js'
import { bridge } from '../../support/bridge.js'

// These tests cover the broadcast tree, which carries broadcasts that are too numerous or too large
// for gossip.

interface Audience {
  readonly clusters: readonly Cluster[]
  /** The first eight characters of each broadcast that was delivered, by member index. */
  readonly got: readonly string[][]
}

async function audience(world: SimulatedWorld, nodes: number): Promise<Audience> {
  const clusters = await world.joinAll()
  await world.until(() => clusters.every(({ members }) => members.length === nodes), 60_000)
  const got = clusters.map((one) => {
    const texts: string[] = []
    one.handle('load', ({ body }) => void texts.push(String(body).slice(0, 8)))
    return texts
  })
  return { clusters, got }
}

const numbers = (count: number): string[] => Array.from({ length: count }, (_, i) => `n${i}`)

t.test(
  'a burst of broadcasts reaches every member exactly once, with few duplicates sent',
  async (t) => {
    const nodes = isSoak ? 60 : 20
    await simulate(
      { nodes, seed: 1, profile: 'lan', network: { latency: { kind: 'constant', ms: 5 } } },
      async (world) => {
        const { clusters, got } = await audience(world, nodes)
        const texts = numbers(2_000)
        for (const text of texts) await clusters[3].broadcast('load', Buffer.from(text))
        const since = world.now
        await world.until(() => got.every(({ length }) => length === texts.length), 20_000)
        t.ok(world.now - since < 5_000)
        for (const one of got) t.same(new Set(one), new Set(texts))
        const repeated = clusters.reduce((sum, { stats }) => sum + stats.broadcastsRepeated, 0)
        const copies = 1 + repeated / (nodes * texts.length)
        t.ok(copies < 1.3, `${copies} copies per member`)
      },
    )
  },
)

t.test('a broadcast from an unknown member is held until that member is known', async (t) => {
  let answer = (_body: Uint8Array): unknown => undefined
  let looks = 0
  const got: string[] = []
  const after = (_ms: number, then: () => void): (() => void) => (queueMicrotask(then), () => {})
  const tree = new BroadcastTree({
    id: 'b',
    runtime: { after, now: () => 0 } as Runtime,
    roster: { version: 1, live: () => [], isKnown: () => ++looks > 3 } as never,
    messenger: {
      handlers: { addInternal: (_topic: string, handler: typeof answer) => (answer = handler) },
    } as never,
    takeIn: ({ origin }) => void got.push(`${origin} after ${looks}`),
    missed: () => {},
  })
  const broadcast = { origin: 'new', run: 1, sequence: 1, topic: 'load', body: Buffer.of(1) }
  await answer(encodeBranch(encodeBroadcasts([broadcast]), undefined, 1_000))
  t.same(got, ['new after 4'])
  tree.stop()
})

t.test(
  'a broadcast that gossip has missed is repaired, even after a flood of others',
  async (t) => {
    await simulate({ nodes: 4, seed: 1, profile: 'lan' }, async (world) => {
      const { clusters, got } = await audience(world, 4)
      await world.sleep(5_000)
      const mend = world.rule(blockUdp({ to: [3], ways: 'one' }))
      await clusters[0].broadcast('load', Buffer.from('gossiped'))
      await world.sleep(900)
      t.same([got[1], got[3]], [['gossiped'], []])
      for (const text of numbers(2_999))
        await clusters[0].broadcast('load', Buffer.from(text.padEnd(2_000)))
      await world.sleep(500)
      mend()
      await world.sleep(30_000)
      t.same(
        got.map(({ length }) => length),
        [3_000, 3_000, 3_000, 3_000],
      )
    })
  },
)

t.test('no broadcast is lost if members in the middle of the tree crash', async (t) => {
  for (const seed of isSoak ? [1, 2, 3, 4, 5] : [1]) {
    const nodes = isSoak ? 24 : 18
    await simulate({ nodes, seed, profile: 'lan', network: { loss: 0.1 } }, async (world) => {
      const { clusters, got } = await audience(world, nodes)
      const texts = numbers(150)
      const sending = (async () => {
        for (const text of texts) {
          await clusters[0].broadcast('load', Buffer.from(text.padEnd(5_000)))
          await world.sleep(10)
        }
      })()
      await world.sleep(1_000)
      for (const dead of [5, 11, 17]) world.kill(dead)
      await sending
      const living = got.filter((_, i) => ![5, 11, 17].includes(i))
      await world.until(() => living.every(({ length }) => length >= texts.length), 60_000)
      await world.sleep(10_000)
      t.ok(
        living.every(({ length }) => length === texts.length),
        `seed ${seed}: each broadcast arrives once`,
      )
    })
  }
})

t.test(
  'a sender that ignores backpressure gets BUSY, and accepted broadcasts are delivered',
  async (t) => {
    await simulate({ nodes: 2, seed: 1 }, async (world) => {
      const { clusters, got } = await audience(world, 2)
      const [one] = clusters
      t.throws(() => one.broadcast('load', Buffer.alloc(65_537)), { code: 'MESSAGE_TOO_LARGE' })
      const body = Buffer.alloc(65_536, 'a')
      let sent = 0
      t.throws(
        () => {
          for (;;) {
            void one.broadcast('load', body)
            sent++
          }
        },
        { code: 'BUSY', message: /await each broadcast/ },
      )
      t.ok(sent > 1_000 && sent < 1_100)
      await world.until(() => got[1].length === sent, 30_000)
      await one.broadcast('load', body)
      await world.until(() => got[1].length === sent + 1, 30_000)
    })
  },
)

t.test('a member receives large broadcasts after TCP to it has been unblocked', async (t) => {
  await simulate({ nodes: 3, seed: 1 }, async (world) => {
    const { clusters, got } = await audience(world, 3)
    const block = (): (() => void) => world.rule(blockTcp({ to: [2], ways: 'both' }, 'lost'))
    const open = block()
    await clusters[0].broadcast('load', Buffer.from('long'.padEnd(5_000)))
    await world.until(() => got[1].length === 1, 5_000)
    await world.sleep(3_000)
    t.same(got[2], [], 'a large broadcast is not gossiped')
    open()
    await world.until(() => got[2].length === 1, 10_000)
    const openAgain = block()
    const texts = numbers(40)
    for (const text of texts) await clusters[0].broadcast('load', Buffer.from(text))
    await clusters[0].broadcast('load', Buffer.from('last'.padEnd(5_000)))
    await world.sleep(5_000)
    t.notOk(got[2].includes('last    '), 'a large broadcast is not gossiped')
    openAgain()
    await world.until(() => got[2].length === 42, 20_000)
    await world.sleep(10_000)
    t.equal(got[2].length, 42)
    t.same(decodeBranch(Buffer.from('noise')), { broadcasts: [], part: [1, 0], budgetMs: 0 })
  })
})

t.test('small broadcasts fall back to gossip if TCP is blocked', async () => {
  await simulate({ nodes: 2, seed: 1 }, async (world) => {
    const { clusters, got } = await audience(world, 2)
    world.rule(blockTcp({ to: [1], ways: 'both' }, 'lost'))
    const texts = numbers(40)
    for (const text of texts) await clusters[0].broadcast('load', Buffer.from(text))
    await world.until(() => got[1].length === 40, 60_000)
  })
})

t.test(
  'a member without a link to the sender receives broadcasts through other members',
  async (t) => {
    await simulate({ nodes: 5, seed: 1 }, async (world) => {
      const { clusters, got } = await audience(world, 5)
      bridge(world, [[0], [3]])
      await world.sleep(3_000)
      for (let round = 1; round <= 3; round++) {
        const since = world.now
        for (const text of numbers(60)) {
          await clusters[0].broadcast('load', Buffer.from(text))
          await clusters[0].broadcast('load', Buffer.from(text.padEnd(2_000)))
        }
        await world.until(() => got.every(({ length }) => length === 120 * round), 20_000)
        t.comment(`${world.now - since} ms`)
      }
      await world.sleep(35_000)
      t.ok(
        got.every(({ length }) => length === 360),
        'each broadcast arrives once',
      )
    })
  },
)

t.test('missed broadcasts are fetched in pages, and evicted ones are not sent again', async (t) => {
  await simulate({ nodes: 3 }, async (world) => {
    const { clusters, got } = await audience(world, 3)
    const heal = world.cut([0, 1], [2])
    for (const text of numbers(60)) {
      await clusters[0].broadcast('load', Buffer.from(text.padEnd(9_000)))
    }
    await world.sleep(1_500)
    t.same(got[2], [])
    heal()
    await world.until(() => got[2].length === 60, 5_000)
    t.equal(new Set(got[2]).size, 60)
  })
  const kept = new BroadcastBuffer('a', 1)
  for (let i = 0; i < 1_024; i++) kept.retain(i, kept.create('t', Buffer.of()))
  const digest = kept.digest()
  for (let i = 0; i < 10; i++) kept.retain(i, kept.create('t', Buffer.of()))
  t.equal(kept.lacking(digest, 1e6).length, 10)
  const shorter = new BroadcastBuffer('a', 1)
  for (let i = 0; i < 1_034; i++) {
    const one = shorter.create('t', Buffer.of())
    if (i !== 500) shorter.retain(i, one)
  }
  t.same(
    kept.lacking(shorter.digest(), 1e6).map(({ sequence }) => sequence),
    [501],
    'broadcasts that the peer has evicted are not sent again',
  )
})

t.test(
  'a broadcast that makes a member restart is not delivered again after the restart',
  async (t) => {
    for (const [how, size] of [
      ['leave', 10],
      ['kill', 5_000],
    ] as const) {
      await simulate({ nodes: 3 }, async (world) => {
        const { clusters } = await audience(world, 3)
        let restarts = 0
        const run = (cluster: Cluster): void => {
          cluster.handle('restart', async () => {
            restarts++
            if (how === 'leave') await cluster.leave()
            else world.kill(2)
            await world.sleep(500)
            run(await world.join(2))
          })
        }
        run(clusters[2])
        await world.sleep(10_000)
        await clusters[0].broadcast('restart', new Uint8Array(size))
        await world.sleep(35_000)
        t.equal(restarts, 1, `${how}, ${size} bytes`)
      })
    }
  },
)

t.test('a new member receives earlier broadcasts only while the cluster is starting', async (t) => {
  for (const [afterMs, count] of [
    [1_000, 1],
    [60_000, 0],
  ]) {
    await simulate({ nodes: 3, profile: 'lan' }, async (world) => {
      const [first] = [await world.join(0), await world.join(1)]
      await world.sleep(afterMs)
      await first.broadcast('news', Buffer.from('early'))
      await world.sleep(3_000)
      const late = await world.join(2)
      let got = 0
      late.handle('news', () => void got++)
      await world.sleep(40_000)
      t.equal(got, count, `${afterMs} ms after the start`)
    })
  }
})
