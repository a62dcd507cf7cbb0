import t from 'tap'
import { GyreError } from '../../../lib/base/error.js'
import { RingListCache } from '../../../lib/cluster/members/ring-list-cache.js'
import { encodeRings } from '../../../lib/cluster/members/traits.js'
import { RingListFetcher } from '../../../lib/cluster/dissemination/ring-list-fetcher.js'
import type { Cluster, ClusterRing } from '../../../lib/index.js'
import { simulate } from '../../../sim/index.js'
import { componentsOf } from '../../base/components.js'
import { isWhole } from '../../base/rounds.js'

// Tests members that have more rings than fit into their metadata.

const COUNT = isWhole ? 300 : 40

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
    await t.rejects(waiting, { message: /; owns \d of 8 slots, .* slots in \d+ more rings\n/ })

    const late = await world.join(3)
    t.equal(late.member('node-0')?.rings.length, COUNT, 'known as soon as it has joined')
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
      terms: 'slots 8',
      voters: '',
      leaving: false,
      since: 5,
      next: '',
    }
    const lists = new RingListCache()
    t.notOk(lists.lacks('x'), 'its rings are in its traits')
    const hash = new RingListCache().keep('x', [part])
    t.same(lists.of('x', hash), [])
    t.ok(lists.lacks('x'))
    t.notOk(lists.take('x', Buffer.of(255, 255)))
    t.ok(lists.take('x', encodeRings([])))
    t.ok(lists.lacks('x'), 'an older one')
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
    terms: 'slots 8',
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
  t.equal(calls, 3, 'nobody is asked after the end')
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
