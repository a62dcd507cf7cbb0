import t from 'tap'
import { decodeUserPacket, encodeUserPacket } from '../../../lib/wire/index.js'
import {
  type MarkMessage,
  type Participant,
  RingMembers,
  VersionMarks,
} from '../../../lib/rings/ownership/index.js'
import { Ring } from '../../../lib/rings/placement/index.js'

function host(id: string, version: number | undefined, more?: Partial<Participant>): Participant {
  return { id, version, state: 'alive', part: 'in', ...more }
}

const CANARY = [host('a', 1), host('b', 1), host('c', 2)]

function marksOf(id: string, members: readonly Participant[], slots = 16) {
  const sent: [to: string, message: MarkMessage][] = []
  const marks = new VersionMarks(id, slots, {
    send: (to, message) => void sent.push([to, message]),
    random: () => 0,
    isEligible: ({ part }) => part === 'in',
  })
  const follow = (list: readonly Participant[]): Record<number, string> => {
    marks.follow(list)
    marks.update()
    const entries = [...(marks.restrictions ?? [])].map(([slot, ids]) => [slot, [...ids].join()])
    return Object.fromEntries(entries)
  }
  follow(members)
  sent.length = 0
  return { marks, sent, follow }
}

t.test('a marked slot is restricted to the staying hosts that can run it', async (t) => {
  const { marks, follow } = marksOf('a', CANARY)
  t.same([marks.mark(9, 2), marks.mark(9, 2)], [true, false])
  t.same(follow(CANARY), { 9: 'c' })
  t.same(follow([...CANARY, host('d', 3, { state: 'suspect' })]), { 9: 'c,d' })
  t.equal(marks.obstacleTo(2), undefined)
  const cases: [Participant[], RegExp][] = [
    [[host('c', 2, { state: 'faulty' })], /^no available host runs version 2$/],
    [[host('c', 2, { part: 'out' })], /^no available host/],
    [[host('c', 2, { part: 'leaving' })], /is leaving/],
    [[host('c', 2, { weight: 0 })], /has weight 0/],
    [[host('c', 2), host('d', undefined)], /^member "d" runs a release of gyre that/],
  ]
  for (const [others, obstacle] of cases) {
    t.same(follow([host('a', 1), ...others]), {})
    t.match(marks.obstacleTo(2), obstacle)
  }
  t.same(follow([host('a', 2), host('c', 3)]), {}, 'every host can run the slot')
})

t.test('a member that only routes keys does not disable the marks, and follows them', async (t) => {
  const members = [...CANARY, host('gateway', undefined, { weight: 0 })]
  for (const id of ['a', 'gateway']) {
    const { marks, follow } = marksOf(id, members)
    marks.mark(9, 2)
    t.same([follow(members), marks.obstacleTo(2)], [{ 9: 'c' }, undefined], id)
  }
})

t.test('the highest mark that some host can run applies', async (t) => {
  const { marks, follow } = marksOf('a', CANARY)
  for (const version of [3, 2]) marks.mark(1, version)
  t.same(follow(CANARY), { 1: 'c' })
  t.same(follow([...CANARY, host('d', 3)]), { 1: 'd' })
  for (let version = 4; version <= 10; version++) marks.mark(2, version)
  t.same(follow(CANARY), {}, 'only eight versions are retained')
  t.equal(marks.mark(1, 2), false)
})

t.test('hosts of one version exchange nothing, and retain their marks', async (t) => {
  const equal = CANARY.slice(0, 2)
  const { marks, sent, follow } = marksOf('a', equal)
  t.equal(marks.mark(3, 2), false)
  const received = { kind: 'marks', version: 2, page: 0, bits: Uint8Array.of(0, 1) } as const
  t.equal(marks.receive('b', received), 'unchanged')
  marks.poll()
  t.same([follow(equal), sent], [{}, []])
  t.same(follow(CANARY), { 3: 'c', 8: 'c' })
  t.same(
    sent.map(([to, { kind }]) => `${kind} ${to}`),
    ['markPoll b', 'marks b', 'marks c'],
  )
})

t.test('a poll fetches every page that has marks, and each fits into a datagram', async (t) => {
  const [a, caller] = [marksOf('a', CANARY, 65_536), marksOf('caller', CANARY, 65_536)]
  for (const slot of [0, 4_095, 65_535]) a.marks.mark(slot, 2)
  const deliver = (from: typeof a, to: typeof a): string[] => {
    return from.sent.splice(0).map(([, message]) => {
      const bytes = encodeUserPacket({ ring: { name: 'x'.repeat(73), message } })
      t.ok(bytes.length < 700)
      return to.marks.receive('', (decodeUserPacket(bytes) as any).ring.message)
    })
  }
  for (const expected of ['changed', 'unchanged']) {
    caller.marks.poll()
    deliver(caller, a)
    t.same(deliver(a, caller), [expected, expected])
  }
  t.same(caller.follow(CANARY), { 0: 'c', 4095: 'c', 65535: 'c' })
})

t.test('a page that does not fit the ring changes nothing', async (t) => {
  const { marks, follow } = marksOf('a', CANARY)
  for (const [page, length] of [
    [0, 1],
    [0, 3],
    [1, 2],
    [2 ** 32 - 1, 0],
  ]) {
    const bits = new Uint8Array(length).fill(255)
    t.equal(marks.receive('b', { kind: 'marks', version: 2, page, bits }), 'invalid')
  }
  t.same(follow(CANARY), {})
})

t.test('a restricted slot is placed on its best permitted member, despite a pin', async (t) => {
  const members = ['a', 'b', 'c', 'd'].map((id) => host(id, id < 'c' ? 1 : 2))
  const ring = new Ring({ slots: 16_384, loadBound: Infinity })
  const view = new RingMembers(ring, { suspectOwns: true, graceMs: 1, leaseMs: 0 })
  const change = (...rest: [Map<number, string>?, Map<number, Set<string>>?]): void => {
    Array.from(view.change(members, ...rest))
  }
  const slots = Array.from({ length: ring.slots }, (_, slot) => slot)
  change()
  const [{ hash }, ranked] = [view, slots.map((slot) => ring.ownersOfSlot(slot, 4))]
  const permitted = new Set(['c', 'd'])
  const best = ranked.map((ids) => ids.find((id) => permitted.has(id)))
  const other = best[2] === 'c' ? 'd' : 'c'
  const pins = new Map([
    [0, 'a'],
    [1, 'a'],
    [2, other],
  ])
  change(pins, new Map(slots.slice(1).map((slot) => [slot, permitted])))
  t.same(
    slots.map((slot) => view.target(slot)),
    ['a', best[1], other, ...best.slice(3)],
  )
  t.same(
    slots.map((slot) => ring.homeOfSlot(slot)),
    [ranked[0][0], ...best.slice(1)],
  )
  const hashed = ranked.map(([first]) => first)
  t.same(
    slots.map((slot) => view.unpinnedTarget(slot)),
    hashed,
    'takeovers ignore restrictions',
  )
  const { loads } = ring.plan({ remove: ['c', 'd'] })
  const placedOnA = ranked.filter((ids) => ids.indexOf('a') < ids.indexOf('b')).length
  t.ok(Math.abs(loads.get('a')! - placedOnA) <= 1, 'a plan without permitted members uses hashing')
  change(undefined, new Map([[0, permitted]]))
  t.not(view.hash, hash)
  change()
  t.same([view.hash, slots.map((slot) => view.target(slot))], [hash, hashed])
})
