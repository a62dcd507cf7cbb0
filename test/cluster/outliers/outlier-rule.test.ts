import t from 'tap'
import { describeOutlier, VETO } from '../../../lib/cluster/members/outlier-report.js'
import { decodeTraits, encodeTraits, NO_TRAITS } from '../../../lib/cluster/members/traits.js'
import {
  complaintAbout,
  LOST_PROBE,
  OUTAGE,
  OutlierRule,
  PAUSE,
} from '../../../lib/cluster/outliers/outlier-rule.js'

function complain(rule, kind, times, peers = ['a', 'b']) {
  for (const at of times) for (const peer of peers) rule.receive(at, peer, kind)
  return rule.advance(times.at(-1)).name
}
const stateAfter = (...complaints) => complain(new OutlierRule(), ...complaints)

t.test('four recent lost probes or two recent outages make an outlier', async (t) => {
  t.equal(stateAfter(LOST_PROBE, [0, 8, 16]), 'healthy')
  t.equal(stateAfter(LOST_PROBE, [0, 8, 16, 59]), 'outlier')
  t.equal(stateAfter(LOST_PROBE, [0, 8, 16, 60]), 'healthy')
  t.equal(stateAfter(OUTAGE, [0, 1, 7]), 'healthy', 'the complaints describe one incident')
  t.equal(stateAfter(OUTAGE, [0, 1_199]), 'outlier')
  t.equal(stateAfter(OUTAGE, [0, 1_200]), 'healthy')
})

t.test('a pause counts for a quarter as long as a lost link', async (t) => {
  t.equal(stateAfter(PAUSE, [0, 299]), 'outlier')
  t.equal(stateAfter(PAUSE, [0, 300, 600, 900]), 'healthy')
})

t.test('one peer alone can neither start, prolong nor repeat a yield', async (t) => {
  t.equal(stateAfter(OUTAGE, [0, 10, 20, 30], ['a']), 'healthy')
  const rule = new OutlierRule()
  complain(rule, OUTAGE, [0, 10])
  t.equal(complain(rule, OUTAGE, [100, 150, 190, 200], ['a']), 'probation')
})

t.test('each relapse doubles the quiet time up to a limit, until a probation passes', async (t) => {
  const rule = new OutlierRule()
  let now = 0
  const quietTimes = [0, 0, 0, 0, 0, 0, 3_600].map((pause) => {
    now += pause + 100
    complain(rule, OUTAGE, [now - 100, now - 90, now])
    const from = now
    while (rule.advance(now).name === 'outlier') now++
    return now - from
  })
  t.same(quietTimes, [180, 360, 720, 1_440, 1_920, 1_920, 180])
})

t.test('a flood of complaints takes bounded memory', async (t) => {
  const rule = new OutlierRule()
  for (let index = 0; index < 10_000; index++) rule.receive(index / 2, `peer-${index}`, OUTAGE)
  t.ok(JSON.stringify(rule).length < 5_000)
})

const absence = (member, from, to, end = 'refuted') => [
  [from, 'suspected', member],
  [to, end, member],
]

function judge(events, { acks = 20, isLost = true } = {}) {
  const all = [
    ...Array.from({ length: acks }, (_, index) => [
      [1_900 + index, 'answered', 2],
      [1_900 + index, 'probed', 2],
    ]).flat(),
    ...events,
  ]
  const notes = all
    .map(([at, what, member]) => ({ at, what, member }))
    .toSorted((a, b) => a.at - b.at)
  const journal = { since: (from) => notes.filter(({ at }) => at >= from) }
  return complaintAbout(1, {
    nowMs: 2_000,
    failedAtMs: 1_995,
    periodMs: 1,
    journal,
    hasLostPing: () => isLost,
  })
}

t.test('a member complains only if it reaches all other members', async (t) => {
  t.equal(judge([[1_994, 'asked a relay', 1]]), LOST_PROBE)
  const overdue = [1_930, 'asked a relay', 3]
  const next = [
    [1_940, 'probed', 2],
    [1_941, 'answered', 2],
  ]
  t.equal(judge([overdue]), undefined)
  t.equal(judge([overdue, ...next]), undefined)
  t.equal(judge([overdue, [1_931, 'answered', 3], ...next]), LOST_PROBE, 'a slow ack is direct')
  t.equal(judge([], { acks: 19 }), undefined)
})

t.test('a pause counts only if it is long, and no other member has been away', async (t) => {
  const late = { isLost: false }
  const outage = absence(1, 1_990, 2_000)
  t.equal(judge(absence(1, 1_995, 2_000), late), undefined)
  t.equal(judge(absence(1, 1_000, 1_010), late), undefined, 'an earlier outage is not repeated')
  t.equal(judge(outage, late), OUTAGE)
  t.equal(judge([...outage, ...absence(3, 900, 910)], late), undefined)
  t.equal(judge([...outage, [900, 'declared faulty', 3]], late), undefined)
  t.equal(judge([...outage, ...absence(3, 700, 710)], late), OUTAGE)
  t.equal(judge([...outage, ...absence(3, 900, 910, 'left')], late), OUTAGE)
})

const outlier = { lostProbes: 2, outages: 1, peers: 3, veto: VETO.none }

t.test('the report never displaces other metadata', async (t) => {
  const traits = { ...NO_TRAITS, instance: '0123456789abcdef' }
  t.same(decodeTraits(encodeTraits({ ...traits, outlier })).outlier, outlier)
  const full = { ...traits, meta: new Uint8Array(1_008) }
  t.same(encodeTraits({ ...full, outlier }), encodeTraits(full))
})

t.test('a veto of a later release is described in general terms', async (t) => {
  t.equal(
    describeOutlier('a', [{ name: 'x', hanging: true }, { name: 'y' }, { name: 'z' }], {
      ...outlier,
      veto: 99,
    }),
    'a is unreliable (3 peers reported 2 lost probes and 1 outage), but keeps its slots in ring "y" and 1 other ring, because moving them is not safe',
  )
})
