import t from 'tap'
import { OwnershipProtocol, USE } from '../../../../lib/rings/ownership/index.js'
import { deaf, enrolled, ONE_VOTER, rollOf } from '../helpers.js'

// These tests check what an owner does when another member claims its slots with a higher term.

const SLOTS = Array.from({ length: 16 }, (_, slot) => slot)
const FAULTY = { state: 'faulty' }
const START_SECONDS = 1_800_000_000
/** The copy of an owner that had the slots before `a`. */
const EARLIER = { origin: 1, isHeir: false, use: USE.runs, wasAway: true }
/** The copy of an heir that has taken the slots from `a`, and has served requests in them. */
const LATER = { origin: START_SECONDS + 1_000, isHeir: true, use: USE.runs, wasAway: false }

/**
 * Creates the oldest member, `a`, in a settled ring in which `b` owns every slot. Only `a` and `b`
 * have a weight, so `a` is the successor. A gossip interval is 10 ms, and the grace period is 100 ms.
 */
function settledMember(ids) {
  const members = new Map(
    ids.map((id, at) => [id, enrolled(id, { since: at, weight: at < 2 ? 1 : 0 })]),
  )
  const [sent, outbids, victories] = [[], [], []]
  let now = 0
  const host = {
    ...deaf,
    wallMs: () => 1_000 * START_SECONDS + now,
    send: (to, message) => void sent.push({ to, ...message }),
    outbid: (_slots, _term, _from, use) => void outbids.push(use),
    conflict: ({ slot, won }) => void (won && victories.push(slot)),
    useOf: (slot) => (member.used.includes(slot) ? USE.runs : USE.none),
    countRuns: () => member.runs,
  }
  const view = rollOf([...members.values()])
  const options = { ...ONE_VOTER, mode: 'available', voters: [] }
  const config = { id: 'a', incarnation: 1, slots: 16, options, now }
  const protocol = new OwnershipProtocol({ host, work: host, view, ...config })
  const member = {
    sent,
    /** What had run in the other copy, for each outbid claim. */
    outbids,
    victories,
    used: SLOTS,
    runs: 0,
    owned: () => protocol.heldSlots.size,
    receive: (from, message) => protocol.receive(now, from, message),
    prepared: (from, move) => protocol.prepared(now, from, move),
    drained: (move, slots) => protocol.drained(now, move, slots),
    wait(ms) {
      for (const end = now + ms; now < end;) protocol.tick((now += 10))
    },
    stall: (ms) => protocol.tick((now += ms)),
    /** Returns and forgets the claims with a copy that have been sent. */
    described: () =>
      sent.splice(0).flatMap(({ claims = [] }) => claims.filter(({ copy }) => copy !== undefined)),
    change(id, fields) {
      members.set(id, { ...(members.get(id) ?? enrolled(id)), ...fields })
      for (const _ of view.change([...members.values()]));
      protocol.membersChanged(now)
    },
    /** Delivers a claim with a term above every known term, and returns that term. */
    claim(holder, copy, slots = SLOTS) {
      const known = SLOTS.map((slot) => protocol.claims.term(slot))
      const term = known.reduce((a, b) => (a > b ? a : b)) + 1n
      member.receive(holder ?? 'c', { kind: 'claims', claims: [{ holder, term, slots, copy }] })
      return term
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
  member.wait(4_000)
  return member
}

function afterTakeover(t, ids) {
  const a = settledMember(ids)
  a.change('b', FAULTY)
  t.equal(a.owned(), 16, 'the slots are taken over immediately')
  return a
}

/** Returns a member that owns every slot, and to which `b` has returned without a weight. */
function heir(t, more = {}) {
  const a = afterTakeover(t, ['a', 'b', 'c'])
  a.change('b', { state: 'alive', weight: 0, ...more })
  a.described()
  return a
}

t.test('an owner keeps its slots until the holder of a higher claim has responded', async (t) => {
  const a = heir(t)
  a.claim('b')
  t.match(a.described(), [{ slots: SLOTS, copy: { isHeir: true, use: USE.runs, wasAway: false } }])
  a.wait(1_900)
  t.ok(a.described().length > 1, 'the inquiry is repeated')
  t.same([a.owned(), a.outbids], [16, []])
  a.claim('b', { ...EARLIER, wasAway: false })
  t.equal(a.owned(), 0)
  a.wait(3_000)
  t.same([a.owned(), a.outbids, a.described()], [0, [], []])
})

t.test(
  'an owner that was away still defends its slots against a holder that has failed',
  async (t) => {
    for (const [fields, outbids] of [
      [{}, []],
      [FAULTY, [USE.runs]],
    ]) {
      const a = heir(t)
      a.stall(60_000)
      a.claim('b')
      a.change('b', fields)
      a.wait(2_100)
      t.same(a.outbids, outbids)
    }
  },
)

t.test('the owner of the higher term describes its copy in return', async (t) => {
  const a = heir(t)
  a.receive('b', { kind: 'claims', claims: [{ holder: 'b', term: 1n, slots: [3], copy: EARLIER }] })
  t.match(a.described(), [{ holder: 'a', slots: [3], copy: { isHeir: true } }])
  t.same([a.owned(), a.outbids], [16, []])
})

t.test('an owner that is about to be outbid reports no victory', async (t) => {
  const a = heir(t)
  a.used = [1]
  const claims = [{ holder: 'b', term: 1n, slots: [1, 2], copy: EARLIER }]
  a.receive('b', { kind: 'claims', claims })
  t.same(a.victories, [1])
})

t.test('an heir keeps the slots that it has used, and yields the others', async (t) => {
  const a = heir(t)
  a.used = [1, 2]
  a.claim('b', EARLIER)
  t.same([a.owned(), a.outbids], [2, [USE.background]])
  t.match(a.described(), [{ slots: [1, 2] }], 'the loser receives the facts for its own verdict')
})

t.test("an heir's copy is the later one even if the heir's clock is behind", async (t) => {
  const a = settledMember(['a', 'b', 'c'])
  const origin = START_SECONDS + 60
  const claims = [{ holder: 'b', term: BigInt(1_000 * origin) << 20n, slots: SLOTS }]
  a.receive('b', { kind: 'claims', claims })
  a.change('b', FAULTY)
  a.claim('b')
  t.match(a.described(), [{ copy: { origin: origin + 1 } }])
})

t.test('the winner learns what has run in the later copy', async (t) => {
  const a = heir(t)
  for (const use of Object.values(USE)) a.claim('b', { ...LATER, use })
  t.same([a.owned(), a.outbids], [16, Object.values(USE)])
})

const ABSENCES = {
  'a stall': (a) => a.stall(5_000),
  'a minority'(a) {
    for (const state of ['faulty', 'alive']) for (const id of 'bc') a.change(id, { state })
  },
}
for (const [name, beAway] of Object.entries(ABSENCES)) {
  t.test(`a member counts as away for ten seconds after ${name}`, async (t) => {
    const a = heir(t)
    beAway(a)
    a.wait(9_900)
    a.claim('c', LATER, [0])
    t.equal(a.owned(), 15)
    a.wait(100)
    a.claim('c', LATER, [1])
    t.equal(a.owned(), 15)
  })
}

t.test('one of two equal sides is away only if it has started no run', async (t) => {
  for (const runs of [0, 1]) {
    const a = afterTakeover(t, ['a', 'b'])
    a.runs += runs
    a.wait(30_000)
    a.change('b', { state: 'alive' })
    a.claim('b', LATER)
    t.equal(a.owned(), 16 * runs)
  }
})

t.test('a holder that does not respond is outbid once, unless this member was away', async (t) => {
  const a = heir(t)
  a.claim('b')
  a.wait(2_000)
  t.same([a.owned(), a.outbids], [16, [USE.runs]])
  a.claim('b')
  a.wait(2_000)
  t.equal(a.owned(), 0, 'the contest ends')
  const returned = heir(t)
  returned.stall(5_000)
  returned.claim('b')
  returned.wait(2_000)
  t.equal(returned.owned(), 0)
})

t.test('a claim of wire version 2 is decided immediately, once its version is known', async (t) => {
  const a = heir(t, { hidesCopies: true, part: 'out' })
  a.claim('b')
  t.same(a.outbids, [])
  a.change('b', { part: 'in' })
  a.claim('b')
  t.same([a.owned(), a.outbids], [16, [USE.runs]])
  a.claim('b')
  t.equal(a.owned(), 0)
})

t.test('an owner outbids a claim without a holder', async (t) => {
  const a = heir(t)
  a.claim(undefined)
  t.same([a.owned(), a.outbids], [16, [USE.runs]])
})

t.test('a handoff transfers each kind of copy with its own description', async (t) => {
  const a = heir(t)
  a.used = [1, 2]
  a.change('b', { weight: 1 })
  a.change('a', { part: 'leaving' })
  a.wait(100)
  const { move, slots } = a.sent.findLast(({ kind }) => kind === 'prepare')
  a.receive('b', { kind: 'ready', move })
  a.drained(move, slots)
  const flips = a.sent.filter(({ kind }) => kind === 'flip')
  t.same(Object.fromEntries(flips.map(({ copy, slots: some }) => [copy.use, some.length])), {
    [USE.none]: 14,
    [USE.runs]: 2,
  })
})

t.test("a copy that moves to a returning member keeps its sender's description", async (t) => {
  const a = settledMember(['a', 'b', 'c'])
  a.change('b', { weight: 0 })
  a.stall(5_000)
  const handoff = { move: 1, slots: SLOTS, term: 1n << 30n }
  a.receive('b', { kind: 'prepare', ...handoff })
  a.prepared('b', 1)
  const gift = { prepared: 1, remainingMs: Infinity, giver: 'b/1', copy: LATER }
  a.receive('b', { kind: 'flip', ...handoff, ...gift })
  a.claim('c', EARLIER)
  t.same([a.owned(), a.outbids.length], [16, 1])
})

t.test('a faulty member that wins slots back has time to refute the verdict', async (t) => {
  const a = afterTakeover(t, ['a', 'b', 'c'])
  a.used = []
  a.claim('b', EARLIER)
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
  a.used = []
  a.claim('b', EARLIER)
  a.wait(90)
  t.equal(a.owned(), 0)
  a.wait(20)
  t.equal(a.owned(), 16)
})
