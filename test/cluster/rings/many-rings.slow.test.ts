import t from 'tap'
import { GyreError } from '../../../lib/base/error.js'
import { hash32 } from '../../../lib/base/hash.js'
import { RingListCache } from '../../../lib/cluster/members/ring-list-cache.js'
import { encodeRings } from '../../../lib/cluster/members/traits.js'
import { RingListFetcher } from '../../../lib/cluster/dissemination/ring-list-fetcher.js'
import { RingWorkQueue } from '../../../lib/cluster/rings/ring-work-queue.js'
import type { Runtime } from '../../../lib/runtime/index.js'
import type { Cluster, ClusterRing } from '../../../lib/index.js'
import { simulate } from '../../../sim/index.js'
import { componentsOf } from '../../support/components.js'
import { isSoak } from '../../support/soak.js'

// Tests members that have more rings than fit into their metadata.

const COUNT = isSoak ? 300 : 40

function openAll(cluster: Cluster): ClusterRing[] {
  return Array.from({ length: COUNT }, (_, i) => cluster.ring(`ring-${i}`, { slots: 8 }))
}

const sharesOf = (rings: readonly ClusterRing[][]): number[] => {
  return rings.map((of) => of.reduce((sum, { owned }) => sum + owned.length, 0))
}

t.test(`a member takes part in ${COUNT} rings, and still has metadata`, async (t) => {
  await simulate({ nodes: 4, checks: false }, async (world) => {
    const meta = Buffer.alloc(900, 'x')
    const clusters = await Promise.all([0, 1, 2].map((i) => world.join(i, { meta })))
    const rings = clusters.map(openAll)
    await Promise.all(rings.flat().map((ring) => ring.settled()))
    t.equal(
      sharesOf(rings).reduce((sum, one) => sum + one),
      8 * COUNT,
    )

    const waiting = world.until(() => false, 10)
    await t.rejects(waiting, {
      message: /; owns \d of 8 slots in ".+", .* slots in \d+ more rings\n/,
    })

    const late = await world.join(3)
    t.equal(
      late.member('node-0')?.rings.length,
      COUNT,
      'a new member knows all rings as soon as it has joined',
    )
    rings.push(openAll(late))
    await Promise.all(rings[3].map((ring) => ring.settled()))
    await clusters[0].leave()
    const left = sharesOf(rings)
    t.same(left[0], 0)
    t.equal(
      left.reduce((sum, one) => sum + one),
      8 * COUNT,
      'every slot has one owner',
    )

    await world.until(() => clusters[1].member('node-3')?.rings.length === COUNT, 3_000)
    const told: number[] = []
    clusters[1].on('member', ({ rings: { length } }) => void told.push(length))
    late.setMeta(Buffer.from('new'))
    await world.until(() => told.length > 0, 3_000)
    t.same(told, [COUNT])
    world.crash(3)
    await world.until(() => clusters[1].members.length === 2, 5_000)
    await Promise.all(rings[1].map((ring) => ring.settled()))
    t.equal(
      sharesOf([rings[1], rings[2]]).reduce((sum, one) => sum + one),
      8 * COUNT,
    )
  })
})

t.test(
  'the ring list of a member is accepted only from that member, and is requested until it arrives',
  async (t) => {
    const part = {
      name: 'a',
      rules: 'slots 8',
      voters: '',
      leaving: false,
      since: 5,
      next: '',
    }
    const lists = new RingListCache()
    t.notOk(lists.lacks('x'), 'a list that is part of the traits need not be fetched')
    const hash = new RingListCache().keep('x', [part])
    t.same(lists.of('x', hash), [])
    t.ok(lists.lacks('x'))
    t.notOk(lists.take('x', Buffer.of(255, 255)))
    t.ok(lists.take('x', encodeRings([])))
    t.ok(lists.lacks('x'), 'an outdated list does not replace the missing one')
    t.ok(lists.take('x', encodeRings([part])))
    t.notOk(lists.lacks('x'))
    t.same(lists.of('x', hash), [part])
    lists.drop('x')
    t.same(lists.last('x'), [])
  },
)

t.test('a ring that cannot be published to the other members is not opened', async (t) => {
  await simulate({ nodes: 1 }, async (world) => {
    const one = await world.join(0)
    await t.rejects(
      world.until(() => false, 10),
      { message: /node-0 sees node-0$/ },
    )
    const { traits } = componentsOf(one)
    const tell = traits.changeRings.bind(traits)
    traits.changeRings = () => {
      throw new GyreError('META_TOO_OFTEN', 'not now')
    }
    t.throws(() => one.ring('jobs'), { code: 'META_TOO_OFTEN' })
    traits.changeRings = tell
    await one.ring('jobs').settled()
  })
})

t.test('a request for the ring list of a member is retried if it fails', async (t) => {
  const part = {
    name: 'a',
    rules: 'slots 8',
    voters: '',
    leaving: false,
    since: 5,
    next: '',
  }
  const [lists, told] = [new RingListCache(), [] as string[]]
  lists.of('x', new RingListCache().keep('x', [part]))
  let calls = 0
  const callInternal = async (): Promise<Uint8Array> => {
    if (++calls < 3) throw new Error('no answer')
    return encodeRings([part])
  }
  /** A fake timer that fires short delays immediately and never fires timeouts. */
  const soon = (ms: number, call: () => void): (() => void) => {
    if (ms < 1_000) queueMicrotask(call)
    return () => {}
  }
  const ringListFetcher = new RingListFetcher({
    id: 'self',
    lists,
    runtime: { after: soon },
    messenger: { callInternal, handlers: { addInternal: () => () => {} } },
    roster: { isLive: () => true, updateRings: (id: string) => ({ id, state: 'alive' }) },
    driver: { loop: { input: () => {} } },
    notifier: {
      enqueue: (tell: () => void) => tell(),
      emit: (event: string) => void told.push(event),
    },
  } as unknown as ConstructorParameters<typeof RingListFetcher>[0])
  ringListFetcher.follow('x')
  await ringListFetcher.waitForAll(60_000)
  t.same([calls, told, lists.last('x')], [3, ['member'], [part]])
  ringListFetcher.stop()
  lists.of('x', 7)
  ringListFetcher.follow('x')
  t.equal(calls, 3, 'no request is sent after the member has closed')
})

t.test('all members quickly learn the owners in a ring with many slots', async (t) => {
  await simulate({ nodes: 4 }, async (world) => {
    const clusters = await world.joinAll()
    const rings = clusters.map((cluster) => cluster.ring('jobs', { slots: 16_384 }))
    const startedAt = world.now
    await Promise.all(rings.map((ring) => ring.settled()))
    t.ok(world.now - startedAt < 3_000, `${world.now - startedAt} ms`)
  })
})

t.test('a ring list has the same hash as in earlier releases', async (t) => {
  for (let length = 0; length < 8; length++) {
    const part = {
      name: 'é'.repeat(length) + 'x'.repeat(length),
      rules: '',
      voters: '',
      leaving: false,
      since: 5,
      next: '',
    }
    const bytes = encodeRings([part])
    t.equal(new RingListCache().keep('x', [part]), hash32(bytes, 0, bytes.length, 0) >>> 0)
  }
})

const openRooms = (cluster: Cluster, count: number): ClusterRing[] => {
  return Array.from({ length: count }, (_, i) => cluster.ring(`room-${i}`, { slots: 1 }))
}

t.test('the number of gossiped updates does not grow with the number of rings', async (t) => {
  const countUpdates = (count: number): Promise<number[]> => {
    return simulate({ nodes: 2, checks: false }, async (world) => {
      const [member, peer] = await world.joinAll()
      const before = member.self.incarnation
      const rings = openRooms(member, count)
      await world.until(() => peer.member(member.id)?.rings.length === count, 3_000)
      const opened = member.self.incarnation
      await Promise.all(rings.slice(40).map((ring) => ring.leave()))
      await world.until(() => peer.member(member.id)?.rings.length === 40, 3_000)
      return [opened - before, member.self.incarnation - opened]
    })
  }
  t.same(await countUpdates(120), await countUpdates(60))
})

t.test('each of many rings is visible locally as soon as it has been opened', async (t) => {
  await simulate({ nodes: 1, checks: false }, async (world) => {
    const cluster = await world.join(0)
    const announced: number[] = []
    cluster.on('member', ({ rings }) => void announced.push(rings.length))
    for (let count = 1; count <= 60; count++) {
      cluster.ring(`room-${count}`, { slots: 1 })
      const seen = [cluster.self.rings.length, announced.length, announced.at(-1)]
      if (seen.some((length) => length !== count)) t.fail(`ring ${count}: ${seen}`)
    }
    const { latestTermMs, refusers } = componentsOf(cluster).rings
    t.same([latestTermMs, refusers], [0, []])
    t.match(cluster.status().rings.at(-1), { name: 'room-60', slots: 1 })
    t.throws(() => cluster.ring('\ud800', { slots: 1 }), { code: 'BAD_OPTION' })
    t.equal(cluster.ring('larger', { slots: 2 }).slots, 2)
    await cluster.ring('room-60').settled()
    t.equal(announced.length, 61, 'the deferred update emits no further event')
  })
})

t.test('opening or leaving one of many rings refreshes only that ring', async (t) => {
  await simulate({ nodes: 1, checks: false }, async (world) => {
    const cluster = await world.join(0)
    const rings = openRooms(cluster, 60)
    await Promise.all(rings.map((ring) => ring.settled()))
    let refreshes = 0
    for (const ring of rings) ring.refresh = () => void refreshes++
    await cluster.ring('another').settled()
    await cluster.ring('another').leave()
    t.equal(refreshes, 0)
    for (const weight of [2, 3, 4]) cluster.setTraits({ weight })
    t.equal(rings[59].owner('key')?.confidence, 'converging', 'a queued refresh counts as a change')
    await rings[59].settled()
    t.equal(refreshes, 60, 'changes in one turn are combined')
  })
})

t.test('a change that a listener makes while a ring is opened reaches all rings', async (t) => {
  await simulate({ nodes: 1 }, async (world) => {
    const cluster = await world.join(0)
    const first = cluster.ring('first', { slots: 1 })
    await first.settled()
    const { viewHash } = first
    cluster.once('member', () => cluster.setTraits({ weight: 2 }))
    cluster.ring('second', { slots: 1 })
    await first.settled()
    t.not(first.viewHash, viewHash)
  })
})

t.test('a deferred update of the ring list is retried if it is rejected', async (t) => {
  await simulate({ nodes: 2, checks: false }, async (world) => {
    const [member, peer] = await world.joinAll()
    const faults: string[] = []
    member.on('fault', ({ code }) => void faults.push(code))
    openRooms(member, 60)
    const { traits } = componentsOf(member)
    const changeRings = traits.changeRings.bind(traits)
    traits.changeRings = () => {
      traits.changeRings = changeRings
      throw new GyreError('META_TOO_OFTEN', 'not now')
    }
    const { incarnation } = member.self
    await world.until(() => peer.member(member.id)?.incarnation === incarnation + 1, 3_000)
    t.same(faults, ['META_TOO_OFTEN'])
    await world.until(() => peer.member(member.id)?.rings.length === 60, 3_000)
  })
})

t.test('a short ring list is gossiped once per turn after its first few rings', async (t) => {
  await simulate({ nodes: 2, checks: false }, async (world) => {
    const [member, peer] = await world.joinAll()
    const { incarnation } = member.self
    const before = member.members
    const last = openRooms(member, 8)[7]
    t.equal(last['createdInstance'], undefined, 'the later rings of a loop start in the next turn')
    t.ok(last['ringInstance'].ownershipDriver.follower.busy, 'the pending refresh is known')
    t.equal(member.self.incarnation, incarnation + 5)
    t.not(member.members, before)
    t.equal(member.members.find(({ isSelf }) => isSelf)?.rings.length, 8)
    t.throws(() => member.setTraits({ weight: -1 }), { code: 'BAD_OPTION' })
    const { driver } = componentsOf(member)
    driver.loop.input((now) => driver.node.outbid(now, incarnation + 6))
    t.ok(member.self.incarnation > incarnation + 6)
    t.equal(member.self.rings.length, 8, 'a new incarnation does not hide the latest rings')
    await world.until(() => peer.member(member.id)?.rings.length === 8, 3_000)
    await Promise.all(openRooms(member, 8).map((ring) => ring.leave()))
    await world.until(() => member.self.rings.length === 0, 3_000)
  })
})

t.test('callbacks can be registered on a ring that has not been used yet', async (t) => {
  await simulate({ nodes: 1, checks: false }, async (world) => {
    const cluster = await world.join(0)
    const [used, twice, badHooks, badFinalizer] = openRooms(cluster, 24).slice(20)
    const calls: string[] = []
    const record = (name: string) => () => void calls.push(name)
    const hooks = { acquire: record('acquire'), release: () => undefined }
    used.carry(hooks)
    used.each(record('worker'))
    used.each(record('removed worker'))()
    used.finalize(record('finalize'))
    t.equal(used['createdInstance'], undefined, 'the callbacks do not start the ring')
    twice.carry(hooks)
    t.throws(() => twice.carry(hooks), { message: /already has state transfer hooks/ })
    t.throws(() => badHooks.carry({} as never), { code: 'BAD_OPTION' })
    t.throws(() => badFinalizer.finalize(7 as never), { code: 'BAD_OPTION' })
    await world.until(() => calls.includes('worker'), 30_000)
    await used.leave()
    t.same(calls.toSorted(), ['acquire', 'acquire', 'finalize', 'worker'])
  })
})

t.test('the work of many rings is divided into slices of time', async (t) => {
  let now = 0
  const turns: (() => void)[] = []
  const runtime = {
    now: () => now,
    soon: (callback: () => void) => void turns.push(callback),
    after: (_ms: number, callback: () => void) => (callback(), () => {}),
  } as Runtime
  const queue = new RingWorkQueue(runtime, () => 1_000)
  const runTurn = (otherWorkMs: number): number => {
    const startedAt = (now += otherWorkMs)
    turns.shift()?.()
    return now - startedAt
  }
  for (let i = 0; i < 70; i++) queue.run(() => void now++)
  const cancel = queue.wrapRuntime().after(1, () => t.fail('a cancelled timer has fired'))
  cancel()
  t.same([500, 10, 40, 500, 500, 500].map(runTurn), [4, 4, 10, 40, 12, 0])

  const failing = queue.call(() => {
    throw new Error('failed')
  })
  runTurn(0)
  await t.rejects(failing, { message: 'failed' })

  for (let i = 0; i < 2; i++) queue.defer(() => void now++)
  t.same([0, 0].map(runTurn), [0, 2], 'deferred jobs wait for a turn with I/O')
})
