import { readFileSync } from 'node:fs'
import t from 'tap'
import type { Cluster, ClusterStatus, MemberStatus, RingStatus } from '../../../lib/index.js'
import {
  ClusterDiagnosis,
  diagnose,
  type Trouble,
} from '../../../lib/cluster/diagnostics/cluster-diagnosis.js'
import { handleViewRequest } from '../../../lib/cluster/diagnostics/view-comparison.js'
import { simulate } from '../../../sim/index.js'
import { endpoint } from '../../membership/core/rig.js'

// These tests cover the cluster diagnosis, whose problems are shown by the status page, by /status
// and by the CLI.

const memberOf = (id: string, more: Partial<MemberStatus> = {}): MemberStatus => {
  return { id, endpoint: endpoint(1), state: 'alive', sinceMs: 90_000, ...more } as MemberStatus
}

const ringOf = (more: Partial<RingStatus> = {}): RingStatus => {
  const shares = [{ id: 'a', owned: 64, due: 64 }]
  const calm = { minority: false, storeDown: false, unowned: 0, voters: [], shares }
  return { name: 'jobs', mode: 'available', slots: 64, ...calm, ...more } as unknown as RingStatus
}

const statusOf = (more: Partial<ClusterStatus> = {}): ClusterStatus => {
  const members = ['a', 'b', 'c'].map((id) => memberOf(id))
  const calm = { phase: 'active', alone: false, health: 0, members, rings: [ringOf()], faults: [] }
  return { id: 'a', ...calm, ...more } as unknown as ClusterStatus
}

const lost = (id: string, sinceMs: number, zone?: string): MemberStatus => {
  return memberOf(id, { state: 'faulty', sinceMs, zone })
}
const [a, b, c] = ['a', 'b', 'c'].map((id) => memberOf(id))
const voters = ['a', 'b', 'c']

/**
 * Each case is a status, followed by the problems that it should produce. A problem is given as its
 * code, its urgency, and a pattern for its message, effect and advice.
 */
const CASES: readonly (readonly [
  Partial<ClusterStatus>,
  ...(readonly [Trouble['code'], boolean, RegExp])[],
])[] = [
  [{}],
  [{ phase: 'closed' }, ['CLOSED', true, /^a has shut down/]],
  [{ alone: true }, ['ALONE', true, /^a is isolated/]],
  [
    { alone: true, stats: { droppedNetwork: 7 } as ClusterStatus['stats'] },
    ['ALONE', true, /the networks option has rejected 7 .* service mesh.*check the member's seeds/],
  ],
  [{ health: 2 }],
  // The advice must not be a restart, because this member may have the last copy of some state.
  [{ alone: true, health: 3 }, ['ALONE', true, /^(?!.*restart).*start at least one of them/]],
  [{ health: 3 }, ['SLOW', false, /^a is slow/]],
  [
    { members: [a, b, lost('c', 5_000)] },
    [
      'MEMBERS_FAULTY',
      true,
      /^c is missing.*every slot has an owner.*restart the member at 10.*forget c$/,
    ],
  ],
  [
    { members: [a, lost('b', 9_000), lost('c', 5_000)], rings: [ringOf({ unowned: 1 })] },
    ['MEMBERS_FAULTY', true, /^c is missing other members are taking over the affected slots/],
    ['MEMBERS_FAULTY', true, /^b is missing/],
    ['SLOTS_UNOWNED', false, /^one slot of ring "jobs" has no owner .* wait a few seconds/],
  ],
  [
    { members: [a, ...['b', 'c', 'd', 'e', 'f'].map((id, i) => lost(id, 2_000 * i, 'north'))] },
    ['MEMBERS_FAULTY', true, /^5 of 6 members are missing: all of zone "north" .*done twice/],
  ],
  [
    { members: [a, b, lost('c', 1), lost('d', 2)], rings: [ringOf({ mode: 'lease' })] },
    [
      'MEMBERS_FAULTY',
      true,
      /^c and d are missing .* the missing members are still running restart the missing members if they have stopped/,
    ],
  ],
  [
    { members: [a, b, lost('c', 1)], rings: [ringOf({ mode: 'lease', unowned: 4 })] },
    ['SLOTS_UNOWNED', true, /./],
    ['MEMBERS_FAULTY', true, /^c is missing some slots have no owner/],
  ],
  [
    { members: [memberOf('a', { zone: 'south' }), lost('b', 5_000, 'north')] },
    ['MEMBERS_FAULTY', true, /^b is missing work continues, and every slot/],
  ],
  [
    { members: [a, ...[10, 9, 3, 2, 1].map((i) => lost(`l${i}`, 5_000))] },
    ['MEMBERS_FAULTY', true, /^5 of 6 members are missing: l1, l2, l3 and 2 more /],
  ],
  [
    { members: [a, ...[1, 2, 3, 4, 5, 6].map((i) => lost(`l${i}`, 60_000 * i))] },
    ['MEMBERS_FAULTY', true, /^l1 is/],
    ['MEMBERS_FAULTY', true, /^l2 is/],
    ['MEMBERS_FAULTY', true, /^l3 is/],
    ['MEMBERS_FAULTY', true, /^l4, l5 and l6 are/],
  ],
  [
    { members: [a, b, memberOf('c', { state: 'suspect', sinceMs: 800 })] },
    ['MEMBERS_SUSPECT', false, /^c is not responding/],
  ],
  [
    { members: [a, memberOf('b', { state: 'suspect' }), memberOf('c', { state: 'suspect' })] },
    ['MEMBERS_SUSPECT', false, /^b and c are not responding/],
  ],
  [
    { rings: [ringOf({ unowned: 64, shares: [] })] },
    [
      'SLOTS_UNOWNED',
      true,
      /^64 slots of ring "jobs" have no owner .* start a member that joins this ring/,
    ],
  ],
  [
    { members: [a], rings: [ringOf({ mode: 'majority', unowned: 40, voters, minority: true })] },
    ['SLOTS_UNOWNED', true, /^40 slots .* restart b and c with their snapshot files/],
    ['VOTERS_FEW', true, /^only 1 of 3 voters in ring "jobs" are responding/],
  ],
  [
    { members: [a], rings: [ringOf({ mode: 'majority', voters: ['x', 'y'], minority: true })] },
    ['VOTERS_FEW', true, /no known member has the id of a voter \(x and y\).* id option/],
  ],
  [
    { rings: [ringOf({ mode: 'majority', unowned: 40, voters })] },
    ['SLOTS_UNOWNED', true, /voters do not grant leases immediately after starting/],
  ],
  [
    { rings: [ringOf({ mode: 'lease', unowned: 2, storeDown: true })] },
    ['SLOTS_UNOWNED', true, /check the lease store/],
    ['STORE_DOWN', true, /^the lease store of ring "jobs" is not responding/],
  ],
  [
    { rings: [ringOf({ minority: true, unowned: 9 })] },
    ['SLOTS_UNOWNED', true, /minorityWaitMs.* gyre forget/],
    ['MINORITY', true, /gyre forget/],
  ],
  [
    { rings: [ringOf({ minority: true })] },
    ['MINORITY', true, /they own the same slots as this member, so work is being done twice/],
  ],
  [
    { rings: [ringOf({ minority: true, mode: 'lease' })] },
    ['MINORITY', true, /they have taken over this member's slots/],
  ],
  [
    {
      faults: [
        { code: 'NO_STREAMS', member: 'b', sentence: 'b takes no streams from us' },
        { code: 'CLOCK_SKEW', member: 'a', sentence: 'the clock of this member is 2 days ahead' },
      ],
    },
    ['CLOCK_SKEW', true, /^the clock of this member/],
    ['NO_STREAMS', false, /^b takes no streams from us work continues over a fallback path/],
  ],
]

t.test(
  'each problem states what is wrong and what to do, and a healthy cluster has none',
  async (t) => {
    for (const [seen, ...expected] of CASES) {
      const troubles = diagnose(statusOf(seen))
      const told = troubles.map(({ code, urgent }) => [code, urgent])
      const wanted = expected.map(([code, urgent]) => [code, urgent])
      t.same(told, wanted, JSON.stringify(seen))
      for (const [at, [code, , words]] of expected.entries()) {
        const { message, sentence, effect, help } = troubles[at]
        t.equal(sentence, message)
        t.match(`${sentence} ${effect} ${help}`, words, code)
      }
    }
  },
)

t.test("a problem's alert exists, and the problem's section names that alert", async (t) => {
  const sections = readFileSync('docs/operations/troubleshooting.md', 'utf8').split(/^### /m)
  const alerts = readFileSync('deploy/alerts.yaml', 'utf8')
  for (const { code, alert } of CASES.flatMap(([seen]) => diagnose(statusOf(seen)))) {
    if (alert === undefined) continue
    t.ok(alerts.includes(`alert: ${alert}\n`), alert)
    // The network faults share one alert, which the introduction to their sections names.
    if (alert === 'GyreDetour') continue
    const section = sections.find((text) => text.startsWith(`${code}\n`))
    t.match(section, `\`${alert}\``, code)
  }
})

t.test('a problem reports how long ago it was first detected', async (t) => {
  let now = 1_000
  const live = [{ ...a, isSelf: true }, b, c]
  let seenByC: readonly MemberStatus[] = live
  const roster = { all: () => live, live: () => live }
  const callInternal = async (
    id: string,
    _topic: string,
    question: Uint8Array,
  ): Promise<Uint8Array> => {
    const seen = { all: () => (id === 'c' ? seenByC : live) }
    return handleViewRequest(seen as unknown as Parameters<typeof handleViewRequest>[0], question)
  }
  const node = { difference: () => undefined }
  const remote = { list: () => [] }
  const parts = {
    runtime: { now: () => now, wallMs: () => now },
    roster,
    messenger: { callInternal },
    node,
    remote,
  }
  const judging = new ClusterDiagnosis(
    parts as unknown as ConstructorParameters<typeof ClusterDiagnosis>[0],
  )
  const ofRing = statusOf({ rings: [ringOf({ unowned: 3, mode: 'lease' })] })
  const since = (seen: ClusterStatus): unknown[] => {
    return judging.troubles(seen).map(({ code, sinceMs }) => [code, sinceMs])
  }
  t.same(since(ofRing), [['SLOTS_UNOWNED', 0]])
  now += 7_000
  t.same(since(ofRing), [['SLOTS_UNOWNED', 7_000]])
  t.same(since(statusOf()), [])
  now += 1_000
  t.same(since(ofRing), [['SLOTS_UNOWNED', 0]], 'the age restarts when a problem recurs')

  // Differing views count as a problem only after gossip has had time to converge.
  await judging.agree()
  t.same(since(statusOf()), [])
  seenByC = [a, c]
  await judging.agree()
  t.same(since(statusOf()), [], 'a new difference is not reported while gossip may still repair it')
  now += 12_000
  await judging.agree()
  t.match(judging.troubles(statusOf()), [
    {
      code: 'VIEWS_DIFFER',
      sinceMs: 12_000,
      members: ['c'],
      message: /^c sees a member list that differs/,
    },
  ])
  judging['compared'].others = ['c', 'd']
  t.match(judging.troubles(statusOf()), [{ message: /^c and d see a member list that differs/ }])
  now += 61_000
  t.same(since(statusOf()), [], 'the problem expires if the views are not compared again')
  await judging.agree()
  t.same(since(statusOf()), [], 'a later difference starts a new grace period')
  seenByC = live
  await judging.agree()
  now += 12_000
  t.same(since(statusOf()), [])
})

t.test("a member detects by itself that another member's view keeps differing", async (t) => {
  await simulate({ nodes: 4, profile: 'lan', checks: false }, async (world) => {
    const full = { protocol: { membersMax: 3 } }
    const all = [await world.join(0), await world.join(1), await world.join(2, full)]
    const differing = (one: Cluster): readonly Trouble[] => {
      return one.status().troubles.filter(({ code }) => code === 'VIEWS_DIFFER')
    }
    const late = await world.join(3)
    await world.until(() => late.members.length === 4, 20_000)
    await world.sleep(5_000)
    t.same(
      all.map(differing),
      [[], [], []],
      'a new difference is not reported while gossip may still repair it',
    )
    await world.until(() => differing(all[2]).length > 0, 30_000)
    const [{ sinceMs, sentence, members }] = differing(all[2])
    t.ok(sinceMs >= 10_000 && members.includes(all[2].id), `${sentence}, ${members.join()}`)
    t.match(sentence, /^\S+ and \S+ see different member lists$/)
    await world.until(() => all.slice(0, 2).every((one) => differing(one).length > 0), 60_000)
    await late.leave()
    await world.until(() => all.every((one) => differing(one).length === 0), 5_000)
  })
})

t.test('a rolling restart is not reported as differing views', async (t) => {
  await simulate({ nodes: 10, profile: 'lan', checks: false }, async (world) => {
    const all = await Promise.all(Array.from({ length: 10 }, (_, i) => world.join(i)))
    await world.until(() => all.every(({ members }) => members.length === 10), 20_000)
    for (const [i, one] of all.entries()) {
      await one.leave()
      all[i] = await world.join(i)
      for (let second = 0; second < 8; second++) {
        await world.sleep(1_000)
        t.same(
          all.flatMap((each) => each.status().troubles),
          [],
        )
      }
    }
  })
})

t.test('a member that joins after a crash has the same view as the other members', async (t) => {
  await simulate({ nodes: 4, profile: 'lan', checks: false }, async (world) => {
    const all = await Promise.all([0, 1, 2].map((i) => world.join(i)))
    await world.until(() => all.every(({ members }) => members.length === 3), 20_000)
    t.same(all[0].status().troubles, [])
    world.crash(2)
    await world.until(() => all[0].member(all[2].id)?.state === 'faulty', 60_000)
    t.match(all[0].status().troubles, [{ code: 'MEMBERS_FAULTY', members: [all[2].id] }])
    const late = await world.join(3)
    await world.until(
      () => [...all.slice(0, 2), late].every((one) => one.members.length === 3),
      20_000,
    )
    t.equal(late.member(all[2].id), undefined, 'the new member has no record of the dead member')
    const { views, silent } = await all[0].agreement()
    t.same([views.length, silent], [1, []])
  })
})
