import t from 'tap'
import { Entity, entities, memoryStore } from '../../../lib/entities/index.js'
import type { ClusterRing } from '../../../lib/index.js'
import { simulate } from '../../../sim/index.js'
import { LoadedRing } from '../../rings/balance/loaded-ring.js'
import { withRings } from './with-rings.js'

const loadsOf = (ring: ClusterRing): (number | undefined)[] => {
  return ring.status.shares.map(({ load }) => load)
}

/** Returns a key that the member of the ring owns. */
function keyOn(ring: ClusterRing): string {
  for (let key = 0; ; key++) if (ring.owns(`${key}`)) return `${key}`
}

t.test('500 keys on five members differ by at most 1.2 times the mean', async (t) => {
  await withRings(5, { balance: true, slots: 128 }, async (world, _, rings) => {
    const running = rings.map(() => 0)
    rings.forEach((ring, at) => {
      const feeds = ring.eachKey(async ({ signal }) => {
        running[at]++
        await new Promise((resolve) => signal.addEventListener('abort', resolve))
        running[at]--
      })
      feeds.set(Array.from({ length: 500 }, (_, i) => `feed-${i}`))
    })
    await world.sleep(1)
    t.ok(Math.max(...running) > 120, `at first ${running}`)
    const count = (of: (status: ClusterRing['status']) => number | undefined): number => {
      return rings.reduce((sum, { status }) => sum + (of(status) ?? 0), 0)
    }
    const movedAtFirst = count(({ moves }) => moves.acquired.moved)
    await world.sleep(40_000)
    t.ok(Math.max(...running) <= 110, `then ${running}`)
    const balanced = count(({ balancedSlots }) => balancedSlots)
    t.ok(balanced > 0)
    t.equal(balanced, count(({ moves }) => moves.acquired.moved) - movedAtFirst)
    t.equal(
      running.reduce((a, b) => a + b),
      500,
    )
  })
})

for (const reason of ['has no list of keys yet', 'has reported a cost only once']) {
  t.test(`a member that ${reason} attracts no slots`, async (t) => {
    await withRings(3, { balance: true }, async (world, _, rings) => {
      const [odd] = rings
      const before = odd.owned.length
      for (const ring of rings) {
        const feeds = ring.eachKey(
          ({ signal }) => new Promise((resolve) => signal.addEventListener('abort', resolve)),
        )
        if (ring !== odd || reason.includes('cost'))
          feeds.set(Array.from({ length: 90 }, (_, i) => `feed-${i}`))
      }
      if (reason.includes('cost')) odd.reportCost(keyOn(odd), 0)
      await world.sleep(40_000)
      t.equal(odd.owned.length, before)
    })
  })
}

t.test('a refused request counts once, however often it is retried', async (t) => {
  await withRings(2, { balance: true }, async (world, _, [busy, free]) => {
    for (const ring of [busy, free]) {
      ring.handle('work', () => world.sleep(ring === busy ? 60_000 : 0), { inFlightMax: 1 })
    }
    const keys = Array.from({ length: 2_000 }, (_, i) => `${i}`).filter((key) => busy.owns(key))
    for (let tick = 0; tick < 150; tick++) {
      const caller = tick % 2 === 0 ? busy : free
      caller.forward('work', keys[tick], Buffer.of(), { timeoutMs: 1_000 }).catch(() => {})
      await (tick % 2 === 0
        ? free.run(keyOn(free), () => {})
        : free.runSlot(free.owned[0], () => {}))
      await world.sleep(80)
    }
    for (const load of loadsOf(free)) t.ok(Math.abs(Number(load) - 0.5) < 0.03, `${load}`)
  })
})

t.test('a refused entity call counts once, however often it is retried', async (t) => {
  class Item extends Entity<{ wait(key: string): Promise<void> }> {
    state = 0
    touch(): Promise<void> {
      return this.env.wait(this.key)
    }
  }
  await simulate({ nodes: 2 }, async (world) => {
    const types = (await world.joinAll()).map((cluster, at) => {
      cluster.on('fault', () => {})
      const env = { wait: () => world.sleep(at === 0 ? 1_500 : 0) }
      const options = {
        store: memoryStore(),
        env,
        maxActive: 2,
        timeoutMs: 2_000,
        ring: { slots: 16, balance: true },
      }
      return world.node(at).run(() => entities(cluster, 'items', Item, options))
    })
    await world.sleep(8_000)
    const keys = types.map(({ ring }) => {
      return Array.from({ length: 1_000 }, (_, i) => `${i}`).filter((key) => ring.owns(key))
    })
    for (let tick = 0; tick < 100; tick++) {
      for (const owned of keys)
        types[tick % 2]
          .get(owned[tick])
          .touch()
          .catch(() => {})
      await world.sleep(100)
    }
    for (const load of loadsOf(types[1].ring)) t.ok(Math.abs(Number(load) - 0.5) < 0.03, `${load}`)
  })
})

t.test('reported costs replace the counts, and invalid costs are rejected', async (t) => {
  await withRings(2, { balance: true, slots: 2, loadBound: 1 }, async (world, _, rings) => {
    for (const cost of [-1, NaN, Infinity, '1']) {
      t.throws(() => rings[0].reportCost('a', cost as number), { code: 'BAD_OPTION' })
    }
    for (let tick = 0; tick < 100; tick++) {
      for (const [at, ring] of rings.entries()) {
        await ring.run(keyOn(ring), () => ring.reportCost(keyOn(ring), at === 0 ? 3 : 1))
        ring.reportCost(keyOn(rings[1 - at]), 1_000)
      }
      await world.sleep(100)
    }
    t.match(rings[1].status.shares, [{ load: 0.75, hotSlot: rings[0].owned[0] }, { load: 0.25 }])
  })
})

t.test('a member that is short of memory receives slots only once it has room', async (t) => {
  await simulate({ nodes: 2 }, async (world) => {
    const clusters = await world.joinAll()
    const loaded = new LoadedRing(world, clusters, () => ({ slots: 16, balance: true }))
    await loaded.settle()
    const { memory } = clusters[1]
    memory.chargeStored(0.8 * memory.limitBytes)
    loaded.moves.clear()
    loaded.useSlots(loaded.rings[0].slotOwners.map((id) => (id === clusters[0].id ? 4 : 1)))
    await loaded.run(30)
    t.equal(loaded.moves.size, 0)
    memory.chargeStored(-memory.storedBytes)
    await loaded.run(30)
    t.ok(loaded.moves.size > 0)
  })
})

t.test(
  'replicas, observers and late members follow the pins, until one lacks the option',
  async (t) => {
    await simulate({ nodes: 6 }, async (world) => {
      const clusters = await world.joinAll()
      clusters.forEach((cluster, at) => cluster.setTraits({ zone: `zone-${at % 2}` }))
      const options = { slots: 64, replicas: 2 }
      const loaded = new LoadedRing(world, clusters.slice(0, 4), () => ({
        ...options,
        balance: true,
      }))
      const [ring] = loaded.rings
      const observer = world.node(4).run(() => clusters[4].ring(ring.name, options, 'observer'))
      await loaded.settle()
      const [unpinned, hash] = [ring.slotOwners, ring.viewHash]
      loaded.useSlots(unpinned.map((id) => (id === clusters[0].id ? 4 : 1)))
      await loaded.run(50)
      t.ok(loaded.ratio < 1.2, `${loaded.ratio}`)
      t.not(ring.viewHash, hash)
      t.same(ring.plan({}).moves, [])
      await observer.settled()
      for (const other of [...loaded.rings, observer]) {
        t.same([other.viewHash, other.slotOwners], [ring.viewHash, ring.slotOwners])
      }
      const misplaced = ring.slotOwners.filter((id, slot) => {
        const [first, second] = observer.preferenceListOfSlot(slot)
        return first.id !== id || first.zone === second.zone
      })
      t.same(misplaced, [])
      t.same([clusters[0].state.of(clusters[1].id).size, clusters[0].status().troubles], [0, []])

      const pinned = ring.slotOwners
      clusters[5].setTraits({ weight: 0 })
      loaded.open(5, clusters[5], { ...options, balance: true })
      await world.sleep(3_000)
      t.same([ring.slotOwners, loaded.rings[5].viewHash], [pinned, ring.viewHash])
      await loaded.rings[5].leave()
      loaded.open(5, clusters[5], options)
      await world.sleep(5_000)
      t.same([ring.slotOwners, ring.status.withoutBalance], [unpinned, [clusters[5].id]])
      t.same(new Set(loadsOf(ring)), new Set([undefined]))
    })
  },
)
