import t from 'tap'
import { OwnershipProtocol } from '../../../../lib/rings/ownership/index.js'
import { deaf, enrolled, ONE_VOTER, rollOf } from '../helpers.js'

// An isolated member takes over the slots of healthy peers. These tests check that its empty slots
// cannot win when it returns.

const SLOTS = Array.from({ length: 16 }, (_, slot) => slot)
const FAULTY = { state: 'faulty' }

/**
 * Creates the oldest member, `a`, in a settled ring in which `b` owns every slot. Only `a` and `b`
 * have a weight, so `a` is the successor. A gossip interval is 10 ms, and the grace period is 100 ms.
 */
function settledMember(ids, { ageMs = 4_000, since = 0 } = {}) {
  const members = new Map(
    ids.map((id, at) => [id, enrolled(id, { since: at || since, weight: at < 2 ? 1 : 0 })]),
  )
  const sent = []
  const drained = []
  let now = 0
  const host = {
    ...deaf,
    wallMs: () => 1_800_000_000_000 + now,
    send: (to, message) => void sent.push({ to, ...message }),
    drain: (_move, _slots, to) => void drained.push(to),
  }
  const view = rollOf([...members.values()])
  const options = { ...ONE_VOTER, mode: 'available', voters: [] }
  const config = { id: 'a', incarnation: 1, slots: 16, options, now }
  const protocol = new OwnershipProtocol({ host, work: host, view, ...config })
  const member = {
    sent,
    drained,
    owned: () => protocol.heldSlots.size,
    receive: (from, message) => protocol.receive(now, from, message),
    prepared: (from, move) => protocol.prepared(now, from, move),
    wait(ms) {
      for (const end = now + ms; now < end;) protocol.tick((now += 10))
    },
    change(id, fields) {
      members.set(id, { ...(members.get(id) ?? enrolled(id)), ...fields })
      for (const _ of view.change([...members.values()]));
      protocol.membersChanged(now)
    },
    /** Delivers a claim with a term above every known term. */
    claim(holder, slots = SLOTS) {
      const term = SLOTS.map((slot) => protocol.claims.term(slot)).reduce((a, b) => (a > b ? a : b))
      member.receive(holder, { kind: 'claims', claims: [{ holder, term: term + 1n, slots }] })
    },
    /** Responds to the latest `prepare`, as the next owner does after each retransmission. */
    ready() {
      const { to, move } = sent.findLast(({ kind }) => kind === 'prepare')
      member.receive(to, { kind: 'ready', move })
    },
  }
  protocol.membersChanged(now)
  member.claim('b')
  member.receive('b', {
    kind: 'digest',
    informed: true,
    parts: protocol.claims.digest(),
    voters: 0,
  })
  member.wait(ageMs)
  return member
}

function afterTakeover(t, ids) {
  const a = settledMember(ids)
  a.change('b', FAULTY)
  t.equal(a.owned(), 16, 'the slots are taken over immediately')
  return a
}

t.test('a recent takeover is not defended, even if all other members seem alive', async (t) => {
  for (const claimant of ['b', 'c']) {
    const a = afterTakeover(t, ['a', 'b', 'c', 'd', 'e'])
    a.wait(9_000)
    a.claim(claimant)
    t.equal(a.owned(), 0, `the slots are yielded to ${claimant}`)
  }
})

t.test('a takeover is defended after ten seconds in a majority', async (t) => {
  const a = afterTakeover(t, ['a', 'b', 'c'])
  a.wait(10_000)
  a.claim('b')
  t.equal(a.owned(), 16)
})

t.test('a later fault does not make the slots of an earlier takeover provisional', async (t) => {
  const a = afterTakeover(t, ['a', 'b', 'c', 'd', 'e'])
  a.claim('c', [0])
  a.wait(10_000)
  a.change('c', FAULTY)
  t.equal(a.owned(), 16)
  a.claim('c')
  t.equal(a.owned(), 15)
})

t.test('half of the members never defend a takeover against the other half', async (t) => {
  const a = afterTakeover(t, ['a', 'b'])
  a.change('a', { weight: 2 })
  a.wait(30_000)
  a.change('b', { state: 'alive' })
  a.claim('b')
  t.equal(a.owned(), 0)
})

t.test('half of the members defend a takeover against their own side', async (t) => {
  for (const [claimant, owned] of Object.entries({ b: 0, c: 0, d: 16 })) {
    const a = afterTakeover(t, ['a', 'b', 'c', 'd'])
    a.wait(2_000)
    a.change('c', FAULTY)
    a.wait(30_000)
    a.change(claimant, { state: 'alive' })
    a.claim(claimant)
    t.equal(a.owned(), owned, `the claim of ${claimant}`)
  }
})

t.test('a takeover is defended against a process that has started since', async (t) => {
  for (const id of ['b', 'z']) {
    const a = afterTakeover(t, ['a', 'b'])
    a.change(id, { state: 'alive', since: 100 })
    a.claim(id)
    t.equal(a.owned(), 16, `the slots are defended against ${id}`)
  }
})

t.test("a restarted member's claim is decided only when its metadata has arrived", async (t) => {
  const a = afterTakeover(t, ['a', 'b'])
  a.claim('b')
  t.equal(a.owned(), 16)
  a.change('b', { state: 'alive', since: 100 })
  t.match(a.sent.at(-1), { to: 'b', kind: 'digest', asks: true }, 'the claim is requested again')
})

t.test('a faulty member that wins slots back has time to refute the verdict', async (t) => {
  const a = afterTakeover(t, ['a', 'b', 'c'])
  a.claim('b')
  a.wait(90)
  t.equal(a.owned(), 0)
  a.wait(20)
  t.equal(a.owned(), 16, 'the slots are taken again if no refutation arrives')
})

t.test("a faulty member's claim on a third member's slots causes no takeover", async (t) => {
  const a = settledMember(['a', 'b', 'c'])
  a.change('c', FAULTY)
  a.claim('c')
  t.equal(a.owned(), 0)
  a.claim('b')
  a.wait(200)
  t.equal(a.owned(), 0)
})

t.test('a withdrawn member that wins slots has time to announce its return', async (t) => {
  const a = settledMember(['a', 'b', 'c'])
  a.change('b', { part: 'out' })
  a.wait(200)
  t.equal(a.owned(), 16)
  a.claim('b')
  a.wait(90)
  t.equal(a.owned(), 0)
  a.wait(20)
  t.equal(a.owned(), 16)
})

t.test('the former owner can prevent the handoff of its slots to a third member', async (t) => {
  for (const objects of [true, false]) {
    const a = afterTakeover(t, ['a', 'b', 'c'])
    a.change('c', { weight: 1 })
    a.wait(1_000)
    a.sent.splice(
      0,
      a.sent.findLastIndex(({ kind }) => kind === 'prepare'),
    )
    a.ready()
    t.same(a.drained, [], 'the wait starts when the third member responds')
    t.match(a.sent.at(-1), { to: 'b', kind: 'claims' })
    if (objects) a.claim('b')
    a.wait(objects ? 50 : 200)
    a.ready()
    t.same(a.drained, objects ? [] : ['c'])
  }
})

t.test(
  'no handoff waits that goes to the former owner or a new member, or for a leave',
  async (t) => {
    const cases = [
      ['b', { b: { state: 'alive' } }],
      ['z', { z: { since: 100 } }],
      ['c', { c: { weight: 1 }, a: { part: 'leaving' } }],
    ]
    for (const [to, changes] of cases) {
      const a = afterTakeover(t, ['a', 'b', 'c'])
      for (const [id, fields] of Object.entries(changes)) a.change(id, fields)
      a.wait(50)
      a.ready()
      t.same(a.drained, [to])
    }
  },
)

t.test('a takeover is yielded to a newer process if the former owner has returned', async (t) => {
  const a = afterTakeover(t, ['a', 'b'])
  a.change('z', { state: 'alive', since: 100 })
  a.change('b', { state: 'alive' })
  a.claim('z')
  t.equal(a.owned(), 0)
})

/** Creates a member that opened the ring at the time 100, and has just received every slot from `b`. */
function newcomer(t) {
  const a = settledMember(['a', 'b', 'c'], { ageMs: 100, since: 100 })
  const handoff = { move: 1, slots: SLOTS, term: 1n << 30n }
  a.receive('b', { kind: 'prepare', ...handoff })
  a.prepared('b', 1)
  a.receive('b', { kind: 'flip', ...handoff, prepared: 1, remainingMs: Infinity, giver: 'b/1' })
  t.equal(a.owned(), 16)
  return a
}

t.test('a newcomer defends the slots that it has received by handoff', async (t) => {
  const a = newcomer(t)
  a.receive('z', { kind: 'claims', claims: [{ holder: 'z', term: 1n, slots: SLOTS }] })
  a.claim('c')
  t.equal(a.owned(), 16)
})

t.test('a newcomer yields to an unknown claimant only if the claimant is older', async (t) => {
  for (const [since, owned] of [
    [50, 0],
    [150, 16],
  ]) {
    const a = newcomer(t)
    a.claim('z')
    t.equal(a.owned(), 16, 'the claim is postponed')
    a.change('z', { since })
    a.claim('z')
    t.equal(a.owned(), owned)
  }
})
