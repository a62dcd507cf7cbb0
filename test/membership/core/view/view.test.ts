import { readEndpoint } from '../../../../lib/base/endpoint.js'
import { Rng } from '../../../../lib/base/rng.js'
import { RumourQueue } from '../../../../lib/membership/core/gossip/rumour-queue.js'
import { labelOf } from '../../../../lib/membership/core/packets/wire-constants.js'
import {
  MemberDirectory,
  NO_MEMBER,
  type MemberIndex,
} from '../../../../lib/membership/core/view/member-directory.js'
import { LiveMembers } from '../../../../lib/membership/core/view/live-members.js'
import { DenseMemberTable } from '../../../../lib/membership/core/view/dense-member-table.js'
import { Permutation, ProbeOrder } from '../../../../lib/membership/core/view/probe-order.js'
import { bucketHashes, ViewHash } from '../../../../lib/membership/core/view/view-hash.js'
import * as W from '../../../../lib/membership/core/view/status-word.js'
import { endpoint, endpointBytes } from '../rig.js'
import t from 'tap'

const asIndex = (n: number): MemberIndex => n as MemberIndex

t.test('status words are ordered by incarnation and then by state', async (t) => {
  const { ALIVE, SUSPECT, FAULTY, LEFT } = W
  const ordered = [
    W.wordOf(1, ALIVE),
    W.wordOf(1, SUSPECT),
    W.wordOf(1, FAULTY),
    W.wordOf(1, LEFT),
    W.wordOf(2, ALIVE),
    W.wordOf(2 ** 29, ALIVE),
    W.wordOf(W.MAX_INCARNATION, LEFT),
  ]
  ordered.forEach((word, i) =>
    ordered.forEach((other, j) => t.equal(W.outranks(word, other), i > j, `${i} over ${j}`)),
  )
  t.equal(W.incarnationOf(W.wordOf(W.MAX_INCARNATION, LEFT)), W.MAX_INCARNATION)
  t.same(
    [ALIVE, SUSPECT, FAULTY, LEFT].map((state) => W.isLive(state)),
    [true, true, false, false],
  )
})

t.test(
  'a permutation visits every number once, and each key gives a different order',
  async (t) => {
    const permutation = new Permutation()
    for (const size of [1, 2, 3, 4, 5, 16, 17, 64, 100, 1_000]) {
      permutation.reset(size, 7)
      const all = Array.from({ length: size }, (_, i) => permutation.at(i))
      t.same(new Set(all).size, size, `${size} numbers`)
      t.ok(all.every((number) => number >= 0 && number < size))
    }
    permutation.reset(1_000, 1)
    const one = Array.from({ length: 1_000 }, (_, i) => permutation.at(i))
    permutation.reset(1_000, 2)
    const other = Array.from({ length: 1_000 }, (_, i) => permutation.at(i))
    t.notSame(one, other)
    const fixed = one.filter((number, i) => number === i).length
    t.ok(fixed < 10, `a random permutation has about 1 fixed point, got ${fixed}`)
  },
)

t.test('the random number generator is uniform and covers its whole range', async (t) => {
  const rng = new Rng(5)
  const counts = Array<number>(10).fill(0)
  for (let i = 0; i < 100_000; i++) counts[rng.below(10)]++
  // The expected count is 10,000 per value, with a standard deviation of 95.
  t.ok(
    counts.every((count) => Math.abs(count - 10_000) < 500),
    counts.join(' '),
  )
  const next = (low: number, high: number): number => new Rng(low, high).next()
  t.not(next(1, 1), next(1, 2), 'both halves of the seed affect the result')
  const around = new Rng(0 - 0x9e3779b9, 3)
  t.type(around.next(), 'number', 'the generator continues when its first counter wraps around')
})

t.test('the probe order visits each live member once per pass', async (t) => {
  const directory = new MemberDirectory()
  const table = new DenseMemberTable(100, directory)
  const enter = (from: number, to: number): void => {
    for (let i = from; i < to; i++) {
      table.add(directory.enterId(`m-${i}`))
      table.setWord(asIndex(i), W.wordOf(5, i % 5 === 4 ? W.FAULTY : W.ALIVE))
    }
  }
  enter(0, 20)
  const rng = new Rng(9)
  const pass = (turns: ProbeOrder, length: number): number[] =>
    Array.from({ length }, () => turns.next())
  const live = [0, 1, 2, 3, 5, 6, 8, 10, 11, 12, 13, 15, 16, 17, 18].toSorted()
  const shuffled = new ProbeOrder(table, asIndex(7), rng, true)
  const [first, second] = [pass(shuffled, 15), pass(shuffled, 15)]
  t.same(first.toSorted(), live)
  t.same(second.toSorted(), live)
  t.not(first.join(), second.join(), 'each pass has a different order')
  const kept = new ProbeOrder(table, asIndex(7), rng, false)
  const before = pass(kept, 15)
  t.same(before.toSorted(), live)
  t.same(pass(kept, 15), before, 'a fixed order repeats in each pass')
  enter(20, 25)
  t.same(
    pass(kept, 19).toSorted(),
    [...live, 20, 21, 22, 23].toSorted(),
    'new members are added to a fixed order',
  )
})

t.test(
  'a new member is visited at a random position in the rest of the current pass',
  async (t) => {
    const places: number[] = []
    for (let seed = 0; seed < 2_000; seed++) {
      const directory = new MemberDirectory()
      const table = new DenseMemberTable(100, directory)
      const enter = (count: number): void => {
        for (let i = 0; i < count; i++) {
          table.add(directory.enterId(`m-${directory.bound}`))
          table.setWord(asIndex(directory.bound - 1), W.wordOf(5, W.ALIVE))
        }
      }
      enter(33)
      const turns = new ProbeOrder(table, asIndex(0), new Rng(seed), true)
      const order = Array.from({ length: 16 }, () => turns.next())
      enter(2)
      order.push(...Array.from({ length: 18 }, () => turns.next()))
      if (new Set(order).size !== 34) t.fail(`seed ${seed}: the pass has missed a member: ${order}`)
      places.push(order.indexOf(asIndex(33)) - 16, order.indexOf(asIndex(34)) - 16)
    }
    const counts = Array.from(
      { length: 18 },
      (_, place) => places.filter((at) => at === place).length,
    )
    // The expected count is 222 per position, with a binomial standard deviation of 14.5.
    t.ok(
      counts.every((count) => Math.abs(count - 4_000 / 18) < 5 * 14.5),
      counts.join(' '),
    )
  },
)

t.test(
  'a sample contains distinct members, omits the excluded member, and is uniform',
  async (t) => {
    const directory = new MemberDirectory()
    const table = new DenseMemberTable(10_000, directory)
    const living = new LiveMembers(table, asIndex(7))
    const rng = new Rng(9)
    t.equal(living.sample(3, rng), 0, 'the sample is empty without members')
    for (let i = 0; i < 40; i++) {
      table.add(directory.enterId(`m-${i}`))
      table.setWord(asIndex(i), W.wordOf(5, i < 8 ? W.ALIVE : W.FAULTY))
    }
    living.size = 7
    const counts = Array<number>(7).fill(0)
    for (let i = 0; i < 7_000; i++) {
      const found = living.sample(3, rng, asIndex(2))
      const picked = [...living.picked.subarray(0, found)]
      if (found !== 3 || new Set(picked).size !== 3)
        t.fail(`expected three distinct members, got ${picked}`)
      for (const one of picked) counts[one]++
    }
    t.equal(counts[2], 0)
    // The expected count is 3,500 for each of the six other members, with a standard deviation of 42.
    t.ok(
      counts.every((count, i) => i === 2 || Math.abs(count - 3_500) < 200),
      counts.join(' '),
    )
    t.equal(living.sample(16, rng), 7, 'the sample is limited to the number of members')
    t.same([...living.picked.subarray(0, 7)].toSorted(), [0, 1, 2, 3, 4, 5, 6])
    t.equal(
      living.sample(7, rng, asIndex(20)),
      7,
      'excluding a member that is not live changes nothing',
    )
    // If very few members are live, sampling falls back to scanning the whole table.
    for (let i = 40; i < 5_000; i++) {
      table.add(directory.enterId(`m-${i}`))
      table.setWord(asIndex(i), W.wordOf(5, W.FAULTY))
    }
    counts.fill(0)
    for (let i = 0; i < 700; i++) {
      living.sample(1, rng)
      counts[living.picked[0]]++
    }
    t.ok(
      counts.every((count) => Math.abs(count - 100) < 50),
      counts.join(' '),
    )
  },
)

t.test(
  'the least-sent rumour goes first, the newest wins a tie, and rumours expire at their limit',
  async (t) => {
    const rumours = new RumourQueue()
    const order = (): number[] => {
      const indexes: number[] = []
      for (let at = rumours.first(); at >= 0; at = rumours.after(at))
        indexes.push(rumours.memberOf(at))
      return indexes
    }
    t.same(order(), [])
    rumours.queue(asIndex(3), 0)
    rumours.queue(asIndex(5), 77)
    rumours.queue(asIndex(20), 0)
    t.same(order(), [20, 5, 3])
    t.equal(rumours.accuserOf(asIndex(5)), 77)
    t.equal(rumours.accuserOf(asIndex(500)), 0)
    const send = (n: number): void => rumours.recordSend(rumours.find(asIndex(n)), 3)
    send(20)
    t.same(order(), [5, 3, 20])
    send(20)
    send(5)
    t.same(order(), [3, 5, 20])
    t.equal(rumours.sendsOf(asIndex(20)), 2)
    send(20)
    t.same(order(), [3, 5])
    t.equal(rumours.sendsOf(asIndex(20)), -1)
    t.equal(rumours.sendsOf(asIndex(999)), -1)
    rumours.queue(asIndex(5), 0)
    t.same(order(), [5, 3], 'a rumour that is queued again restarts its count')
    rumours.drop(asIndex(3))
    rumours.drop(asIndex(3))
    rumours.drop(asIndex(999))
    t.same(order(), [5])
    t.equal(rumours.size, 1)
  },
)

t.test(
  'the directory finds ids by their bytes after it has grown and after removals',
  async (t) => {
    const directory = new MemberDirectory()
    const ids = Array.from({ length: 500 }, (_, i) => {
      // Generate short ids, non-ASCII ids, and ids that differ only after their first 20 bytes.
      return ['é-', 'a-long-way-to-go-before-', 'node-'][Math.min(2, i % 7)] + i
    })
    const indexes = new Map(ids.map((id) => [id, directory.enterId(id)]))
    const find = (id: string): MemberIndex => {
      const bytes = Buffer.from(`--${id}`)
      return directory.find(bytes, 2, bytes.length - 2)
    }
    t.ok(ids.every((id) => find(id) === indexes.get(id)))
    t.equal(find('nobody'), NO_MEMBER)
    t.equal(
      directory.enterId(ids[3]),
      indexes.get(ids[3]),
      'an id that is entered twice keeps its index',
    )
    for (const id of ids.filter((_, i) => i % 3 === 0))
      directory.leave(indexes.get(id) as MemberIndex)
    t.ok(ids.every((id, i) => find(id) === (i % 3 === 0 ? NO_MEMBER : indexes.get(id))))
    const reused = directory.enterId('newcomer')
    t.ok(reused < 500, 'a freed index is reused')
    t.equal(directory.findId('newcomer'), reused)
    for (const id of ids.filter((_, i) => i % 3 === 1))
      directory.leave(indexes.get(id) as MemberIndex)
    for (let i = 0; i < 300; i++) directory.enterId(`more-${i}`)
    for (const id of ids.filter((_, i) => i % 3 === 2).slice(0, 9)) {
      directory.leave(indexes.get(id) as MemberIndex)
    }
    for (let i = 300; i < 1_500; i++) if (i !== 700) directory.enterId(`more-${i}`)
    t.ok(ids.every((id, i) => i < 30 || find(id) === (i % 3 === 2 ? indexes.get(id) : NO_MEMBER)))
    t.equal(directory.findId(''), NO_MEMBER)
    t.equal(directory.findId('x'.repeat(129)), NO_MEMBER)
    t.equal(directory.findId('\ud800'), NO_MEMBER)
  },
)

t.test('ids with the same hash are distinguished', async (t) => {
  const pairs = [
    ['node-134472', 'node-160290'],
    ['a-long-way-to-go-before-159021', 'a-long-way-to-go-before-279006'],
  ]
  for (const [one, other] of pairs) {
    const directory = new MemberDirectory()
    const index = directory.enterId(one)
    t.equal(directory.findId(other), NO_MEMBER)
    t.equal(
      directory.hash(directory.enterId(other)),
      directory.hash(index),
      'the two ids have the same hash',
    )
    t.equal(directory.id(directory.findId(one)), one)
    t.equal(directory.id(directory.findId(other)), other)
  }
})

t.test('a shared directory never removes a member', async (t) => {
  const directory = new MemberDirectory(true)
  const [one, other] = [new DenseMemberTable(10, directory), new DenseMemberTable(10, directory)]
  const a = directory.enterId('a')
  one.add(a)
  other.add(a)
  one.remove(a)
  t.equal(one.findId('a'), NO_MEMBER)
  t.equal(other.findId('a'), a)
  t.same([one.size, other.size], [0, 1])
})

t.test('the table stores endpoints and copies of metadata', async (t) => {
  const directory = new MemberDirectory()
  const table = new DenseMemberTable(2, directory)
  const a = directory.enterId('a')
  table.add(a)
  const bytes = Uint8Array.of(...endpointBytes(5), 1, 2, 3)
  const place = { endpointOffset: 0, endpointLength: 6, metaOffset: 6, metaLength: 3 }
  const address = { ...place, degraded: 1 }
  t.equal(table.addressIncarnation(a), -1)
  table.setAddress(a, 7, address, bytes)
  t.equal(table.addressIncarnation(a), 7)
  t.equal(table.endpoint(a), endpoint(5))
  t.ok(table.sameEndpoint(a, endpointBytes(5), 0, 6))
  t.notOk(table.sameEndpoint(a, endpointBytes(6), 0, 6))
  t.notOk(table.sameEndpoint(a, new Uint8Array(18), 0, 18))
  bytes.fill(9)
  t.same([...table.meta(a)], [1, 2, 3])
  t.equal(table.endpoint(a), endpoint(5))
  t.ok(table.degraded(a))
  table.setAddress(a, 8, { ...address, metaLength: 0, degraded: 0 }, bytes)
  t.notOk(table.degraded(a))
  t.equal(table.meta(a).length, 0)
  t.equal(table.findId('b'), NO_MEMBER)
  table.add(directory.enterId('b'))
  t.ok(table.full)
  t.throws(() => table.add(directory.enterId('c')), { message: /the member table to have room/ })
})

t.test('the membership hash is independent of order and ignores tombstones', async (t) => {
  const entries = [
    [1, 2, W.wordOf(5, W.ALIVE)],
    [-7, 8, W.wordOf(6, W.SUSPECT)],
    [0x7f000000, 3, W.wordOf(7, W.ALIVE)],
  ] as const
  const hashOf = (order: readonly (readonly [number, number, number])[]): ViewHash => {
    const view = new ViewHash()
    for (const [low, high, word] of order) view.add(low, high, word)
    return view
  }
  const [one, other] = [hashOf(entries), hashOf(entries.toReversed())]
  t.equal(one.low, other.low)
  t.equal(one.high, other.high)
  const { low, high } = one
  one.add(9, 9, W.wordOf(1, W.FAULTY))
  one.add(9, 9, W.wordOf(1, W.LEFT))
  t.same([one.low, one.high], [low, high])
  for (const [idLow, idHigh, word] of entries) one.subtract(idLow, idHigh, word)
  t.same([one.low, one.high], [0, 0])
})

t.test('the bucket hashes add up to the membership hash', async (t) => {
  const directory = new MemberDirectory()
  const table = new DenseMemberTable(1_000, directory)
  const view = new ViewHash()
  for (let i = 0; i < 300; i++) {
    const one = directory.enterId(`m-${i}`)
    table.add(one)
    table.setWord(one, W.wordOf(i + 1, (i % 4) as W.State))
    view.add(table.hash(one), table.hashHigh(one), table.word(one))
  }
  table.remove(directory.findId('m-3'))
  const buckets = new DataView(bucketHashes(table).buffer)
  let [low, high] = [0, 0]
  for (let i = 0; i < 256; i++) {
    low = (low + buckets.getInt32(8 * i, true)) | 0
    high = (high + buckets.getInt32(8 * i + 4, true)) | 0
  }
  t.same([low, high], [view.low, view.high])
})

t.test('clusters with different names have different labels', async (t) => {
  const labels = new Set(Array.from({ length: 1_000 }, (_, i) => labelOf(`cluster-${i}`)))
  t.equal(labels.size, 1_000)
  t.notOk(labels.has(0))
})

t.test('cached endpoint strings are never mixed up between members', async (t) => {
  const directory = new MemberDirectory()
  const index = directory.enterId('a')
  const bytes = new Uint8Array(18)
  for (let i = 0; i < 3_000; i++) {
    bytes[0] = i % 3
    bytes[17] = bytes[5] = 1
    const length = i % 2 === 0 ? 6 : 18
    const text = directory.endpoint(index, bytes, 0, length)
    if (text !== readEndpoint(bytes, 0, length)) t.fail(`${i}`)
    if (text !== directory.endpoint(index, bytes, 0, length)) t.fail(`${i} again`)
  }
})
