import t from 'tap'
import { ClaimTable } from '../../../lib/rings/ownership/model/claim-table.js'
import { RingMembers } from '../../../lib/rings/ownership/index.js'
import { TakeoverPolicy } from '../../../lib/rings/ownership/takeover/takeover-policy.js'
import { Ring } from '../../../lib/rings/placement/index.js'
import { enrolled, rollOf } from './helpers.js'

// These tests cover which members participate in a ring, when a member is considered gone, and
// which member takes over its slots.

t.test('the view reports which members participate and which are gone', async (t) => {
  const ringMembers = rollOf([
    enrolled('a'),
    enrolled('b', { state: 'suspect' }),
    enrolled('c', { state: 'faulty', zone: 'z' }),
    enrolled('d', { state: 'left' }),
    enrolled('e', { part: 'leaving' }),
    enrolled('f', { part: 'out' }),
  ])
  t.same(ringMembers.participants, ['a'])
  t.same(
    ['a', 'b', 'c', 'd', 'e', 'f', 'unknown'].filter((id) => ringMembers.isGone(1_000, id)),
    ['c'],
  )
  t.equal(ringMembers.dueAt(1_000), 1_100)
  t.ok(
    ringMembers.isGone(1_100, 'd'),
    'a member that has left is gone once the claims of its successors have had time to arrive',
  )
  t.same(ringMembers.leaving, ['e'])
  t.ok(
    ringMembers.isGone(1_100, 'f') && ringMembers.isGone(1_100, 'unknown'),
    'other absent members are gone after the same delay',
  )
  t.ok(ringMembers.hasLeft('d'))
  t.equal(ringMembers.successor(1_050, 3, 'c'), 'a')
  t.notOk(ringMembers.isOverdue(1_050, 'c'))
  t.ok(ringMembers.isOverdue(1_100, 'c'))
  t.equal(ringMembers.successor(1_200, 3, 'c'), 'a')
  t.notOk(ringMembers.minority)
  const half = rollOf([enrolled('a'), enrolled('b', { state: 'faulty' })], ['a', 'b'])
  t.same([half.minority, half.liveSummary], [true, '1 of 2 voters'])
  const pair = rollOf([enrolled('a'), enrolled('b')])
  for (const _ of pair.change([enrolled('a'), enrolled('b', { state: 'faulty' })]));
  t.equal(pair.liveSummary, '1 of 2 members')
  const silent = ['b', 'c'].map((id) => enrolled(id, { state: 'suspect' }))
  const suspecting = rollOf([enrolled('a'), ...silent])
  t.same(
    [suspecting.minority, suspecting.cutOff],
    [false, true],
    'suspects count as unreachable, but do not make a minority',
  )
  const changing = ringMembers.change([enrolled('x')])
  const large = new RingMembers(new Ring({ slots: 65_536 }), {
    suspectOwns: true,
    graceMs: 1,
    leaseMs: 0,
  })
  const slices = large.change([enrolled('x')])
  slices.next()
  t.equal(
    large.successor(1, 1, 'y'),
    undefined,
    'there is no successor while the placement is being computed',
  )
  for (const _ of changing);
  for (const _ of slices);
  t.equal(large.successor(1, 1, 'y'), 'x')
  for (let i = 0; i < 66_000; i++) large.isGone(5, `stranger-${i}`)
  t.equal(large.isGone(5, 'stranger-1'), false)
})

t.test('a successor keeps its right to a slot until the old lease has expired', async (t) => {
  const options = { suspectOwns: true, graceMs: 100, leaseMs: 60_000 }
  const ringMembers = new RingMembers(new Ring({ slots: 16 }), options)
  for (const _ of ringMembers.change([enrolled('a'), enrolled('b', { state: 'faulty' })]));
  t.ok(ringMembers.isGone(0, 'b'))
  ringMembers.prune(60_000, 'a')
  t.equal(ringMembers.dueAt(1_000), 60_100)
  t.same(
    [60_099, 60_100].map((now) => ringMembers.isOverdue(now, 'b')),
    [false, true],
  )
})

t.test('the slots of a member that has left are taken over with the reason "leave"', async (t) => {
  const ringMembers = rollOf([enrolled('a'), enrolled('b', { state: 'left' })])
  const successor = new TakeoverPolicy('a', new ClaimTable(4), ringMembers)
  t.equal(successor.reasonOf('b'), 'leave')
  t.equal(successor.reasonOf('c'), 'failure')
  t.equal(successor.reasonOf('a'), 'join')
})

t.test('a member is older than another only if both start times are known', async (t) => {
  const ringMembers = rollOf([
    enrolled('a', { since: 5 }),
    enrolled('b', { since: 7 }),
    enrolled('c'),
  ])
  const pairs = ['ab', 'ba', 'ac', 'ca', 'a?', '?a'].filter(([one, other]) =>
    ringMembers.isOlder(one, other),
  )
  t.same(pairs, ['ab'])
})

t.test('the summary describes the voter list with the smallest share of live voters', async (t) => {
  const ringMembers = rollOf([enrolled('a'), enrolled('b')])
  ringMembers.setVoters([
    ['a', 'b'],
    ['a', 'c', 'd'],
  ])
  t.equal(ringMembers.liveSummary, '1 of 3 voters')
})

t.test(
  'a slot that its successor does not take goes to its target owner after the grace period',
  async (t) => {
    const others = ['a', 'b', 'd', 'e'].map((id) => enrolled(id))
    const view = rollOf([...others, enrolled('c')])
    const before = Array.from({ length: 16 }, (_, slot) => view.target(slot))
    for (const _ of view.change([...others, enrolled('c', { state: 'faulty' })]));
    t.ok(view.isGone(1_000, 'c'))
    const slots = before.flatMap((owner, slot) => (owner === 'c' ? [slot] : []))
    const heirs = (now: number): unknown[] => slots.map((slot) => view.successor(now, slot, 'c'))
    const targets = slots.map((slot) => view.target(slot))
    t.strictNotSame(heirs(1_050), targets, 'some successors differ from the target owners')
    t.same(heirs(1_100), targets)
  },
)

t.test('the record of a departed owner eventually expires', async (t) => {
  const ringMembers = rollOf([enrolled('a'), enrolled('b', { state: 'faulty' })])
  ringMembers.isGone(0, 'b')
  ringMembers.prune(2_999, 'a')
  t.ok(ringMembers.isOverdue(2_999, 'b'))
  ringMembers.prune(3_000, 'a')
  t.notOk(ringMembers.isOverdue(3_000, 'b'))
})

t.test(
  'without messages, the baseline drops a faulty member only after a delay and while healthy',
  async (t) => {
    const alive = ['a', 'b', 'c'].map((id) => enrolled(id))
    const dead = enrolled('e', { state: 'faulty' })
    const ringMembers = rollOf([...alive, enrolled('d'), enrolled('e')])
    for (const _ of ringMembers.change([...alive, enrolled('d'), dead]));
    const sizeAt = (now: number): number => (ringMembers.prune(now, 'a'), ringMembers.baseline.size)
    t.same([sizeAt(0), sizeAt(499)], [5, 5])
    for (const _ of ringMembers.change([...alive, enrolled('d', { state: 'suspect' }), dead]));
    t.equal(sizeAt(500), 5, 'a suspect member may be the next sign of a partition')
    for (const _ of ringMembers.change([...alive, enrolled('d'), dead]));
    t.equal(sizeAt(501), 4)
  },
)
