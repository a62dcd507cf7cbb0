import { ViewComparator } from '../../../../lib/membership/core/sync/view-comparator.js'
import * as core from '../../../../lib/membership/core/index.js'
import { PROFILES } from '../../../../lib/membership/core/options/protocol-options.js'
import { alive, bytesOfName, claim, endpointOfName, nameOf, Rig } from '../rig.js'
import t from 'tap'

const { ABSENT, ALIVE, FAULTY, LEFT, SUSPECT } = core
/** The local view of a cluster with eight members. */
const EIGHT = { liveCount: 8, view: { low: 5 } }
const peer = 3 as core.MemberIndex

t.test('comparing membership lists', async (t) => {
  t.test('matching lists cause no sync, and a lasting mismatch triggers one', async (t) => {
    const rig = new Rig().start('b', 'c').quiet()
    const other = new Rig({ id: 'b', endpoint: endpointOfName('b'), incarnation: 10 })
    other.start('a', 'c')
    const say = (viewLow: number, viewHigh: number): void => {
      rig.receive('b', { viewLow: viewLow >>> 0, viewHigh: viewHigh >>> 0, ack: { sequence: 0 } })
    }
    for (rig.now = 3_000; rig.now < 6_000; rig.now += 100) say(rig.node.viewLow, rig.node.viewHigh)
    t.same(rig.syncs, [])
    for (rig.now = 6_000; rig.now < 6_900; rig.now += 100) say(1, 2)
    t.same(rig.syncs, [rig.node.table.findId('b')])
  })

  t.test('a mismatch that syncs cannot repair is reported together with the peer', async (t) => {
    const rig = new Rig().start('b', 'c').quiet()
    const { node } = rig
    const [b, c] = [node.table.findId('b'), node.table.findId('c')]
    const say = (name: string, viewLow: number, viewHigh: number): void => {
      rig.receive(name, { viewLow: viewLow >>> 0, viewHigh: viewHigh >>> 0, ack: { sequence: 0 } })
    }
    t.equal(node.difference(rig.now), undefined)
    for (rig.now = 6_000; rig.now <= 18_000; rig.now += 1_000) {
      say('b', 1, 2)
      say('c', node.viewLow, node.viewHigh)
    }
    t.same(node.difference(20_000), { member: b, since: 6_000, until: 18_000 })
    t.equal(
      node.difference(78_001),
      undefined,
      'the report expires, because the view of b may have changed',
    )
    say('b', node.viewLow, node.viewHigh)
    t.equal(node.difference(rig.now), undefined, 'the report is cleared when b agrees')
    say('c', 1, 2)
    t.match(
      node.difference(rig.now),
      { member: c, since: 6_000 },
      'another peer with the same differing view continues the report',
    )
    rig.receive('c', { updates: [alive('d', 10)] })
    t.equal(
      node.difference(rig.now),
      undefined,
      'the report is cleared when the local view changes',
    )
  })

  t.test('a mismatch is detected between three groups that each agree internally', async (t) => {
    const agreement = new ViewComparator(PROFILES.lan)
    const repairs: number[] = []
    // Alternate between our own hash and the hashes of the two other groups, 30 times per second.
    for (let now = 1_000; now < 4_000; now += 100) {
      for (const pair of [0, 7, 9]) {
        if (agreement.observe(now, pair, EIGHT, peer)) repairs.push(now)
      }
    }
    t.same(
      repairs,
      [1_500, 2_500, 3_500],
      'repairs start after a lasting mismatch, at a limited rate',
    )
  })
})

t.test('syncing', async (t) => {
  const pair = (): [Rig, Rig] => {
    const a = new Rig().start('b', 'c').quiet()
    const b = new Rig({ id: 'b', endpoint: endpointOfName('b'), incarnation: 10 })
    return [a, b]
  }
  const exchange = (opener: Rig, answerer: Rig, joining: boolean): core.SyncAnswer => {
    const answer = answerer.node.syncAnswer(answerer.now, opener.node.syncOffer(joining))
    if (answer.refusal === '') {
      answerer.node.syncFinish(answerer.now, opener.node.syncClose(opener.now, answer))
    }
    return answer
  }

  t.test('a sync updates the membership lists of both members', async (t) => {
    const [a, b] = pair()
    b.start('a', 'd')
    a.receive('c', { updates: [claim('c', 10, LEFT)] })
    exchange(a, b, false)
    // Each side has received the records that it lacked.
    t.same([a.standing('d'), b.standing('c')], [ALIVE, ABSENT])
    t.equal(b.incarnation('a'), 100, 'the initiator sends its own record')
    exchange(a, b, false)
    t.same([a.node.viewLow, a.node.viewHigh], [b.node.viewLow, b.node.viewHigh])
  })

  t.test(
    'a joining member receives the list before it announces itself, and its record is then gossiped',
    async (t) => {
      const [a, b] = pair()
      const answer = exchange(b, a, true)
      t.equal(answer.records.length, 3)
      t.equal(b.standing('c'), ALIVE)
      t.equal(a.incarnation('b'), 11, 'the new incarnation exceeds the earlier record')
      const [c, d] = [
        new Rig().start('b').quiet(),
        new Rig({ id: 'd', endpoint: endpointOfName('d') }),
      ]
      exchange(d, c, true)
      t.equal(c.standing('d'), ALIVE)
      c.deadline = c.node.schedule(c.now)
      t.equal(c.deadline, c.now, 'the new member is gossiped immediately')
    },
  )

  t.test('a joining member picks an incarnation above any existing record of its id', async (t) => {
    for (const [held, expected] of [
      [12, 13],
      [10, 11],
    ] as const) {
      const a = new Rig().start('c').quiet()
      const past = { ...alive('b', held), endpoint: bytesOfName('x') }
      a.receive('c', { updates: [past] })
      const b = new Rig({ id: 'b', endpoint: endpointOfName('b'), incarnation: 10 })
      exchange(b, a, true)
      t.equal(a.incarnation('b'), expected)
      t.equal(b.supersededBy, undefined)
    }
  })

  t.test('records received in a sync are not gossiped', async (t) => {
    const [a] = pair()
    a.node.learn(a.now, [a.recordOf('d')])
    t.equal(a.node.rumourCount, 0)
    t.equal(a.standing('d'), ALIVE)
  })

  t.test('a member is notified when a sync reports it as accused', async (t) => {
    const a = new Rig().start('b', 'c').quiet()
    a.take()
    a.node.learn(a.now, [a.recordOf('b', (10 << 2) | FAULTY), a.recordOf('q', (7 << 2) | SUSPECT)])
    const told = a.take().map((sent) => nameOf(sent.to))
    t.same(told, ['b', 'q'])
    t.equal(a.standing('q'), SUSPECT, 'a complete suspect record adds an unknown member')
  })

  t.test('a member that was removed in the meantime is not notified', async (t) => {
    const protocol = core.protocolOptions('lan', { tombstonesMax: 1, challenge: false })
    const a = new Rig({ protocol }).start('b', 'c', 'd').quiet()
    const accused = (name: string): core.MemberRecord[] => [
      { ...a.recordOf(name, (10 << 2) | SUSPECT), accuser: 8 },
      a.recordOf(name, (10 << 2) | FAULTY),
    ]
    a.node.learn(a.now, ['b', 'c', 'd'].flatMap(accused))
    t.equal(new Set(a.take().map(({ to }) => to)).size, 1)
  })

  t.test('a rejected offer includes the reason', async (t) => {
    const [a, b] = pair()
    const offer = b.node.syncOffer(true)
    const refusal = (change: Partial<core.SyncOffer>): string => {
      const answer = a.node.syncAnswer(0, { ...offer, ...change })
      t.match(answer.reason, /./)
      return answer.refusal
    }
    t.equal(refusal({ version: core.WIRE_VERSIONS.most + 1 }), 'VERSION_MISMATCH')
    t.equal(refusal({ label: 1, cluster: 'other' }), 'CLUSTER_MISMATCH')
    t.equal(refusal({ buckets: new Uint8Array(5) }), 'BAD_REQUEST')
    const ahead = a.recordOf('b', (100 + 86_400 * 366) << 2)
    t.equal(refusal({ from: ahead }), 'CLOCK_SKEW')
    const full = new Rig({ protocol: core.protocolOptions('lan', { membersMax: 1 }) })
    t.equal(full.node.syncAnswer(0, offer).refusal, 'MEMBERS_MAX')
    t.equal(a.node.secondsAhead(0, ahead), 365 * 86_400)
  })

  t.test('an invalid record is rejected without affecting the other records', async (t) => {
    const a = new Rig().start('b').quiet()
    const good = a.recordOf('c')
    a.node.learn(0, [
      { ...good, id: new Uint8Array(129) },
      { ...good, id: new Uint8Array(0) },
      { ...good, meta: new Uint8Array(1_025) },
      { ...good, endpoint: new Uint8Array(19) },
      { ...good, endpoint: new Uint8Array(5) },
      { ...good, id: Uint8Array.of(0xff) },
      good,
    ])
    t.equal(a.node.counters.refusedBounds, 6)
    t.equal(a.standing('c'), ALIVE)
  })

  t.test('our own record can be passed to another engine', async (t) => {
    const a = new Rig({ meta: Buffer.from('m') })
    const b = new Rig({ id: 'b', endpoint: endpointOfName('b') }).start().quiet()
    b.node.learn(0, [a.node.record])
    t.equal(b.incarnation('a'), 100)
  })
})

t.test('large membership lists are synced page by page', async (t) => {
  const many = Array.from({ length: 4_000 }, (_, i): core.MemberRecord => {
    const endpoint = Uint8Array.of(10, 1, i >> 8, i & 255, 1, 1)
    const id = Buffer.from(`member-${i}`)
    return {
      word: 40,
      id,
      endpoint,
      meta: new Uint8Array(1_000),
      accuser: 0,
      degraded: false,
      proof: new Uint8Array(0),
    }
  })
  const full = new Rig().start()
  full.node.learn(0, many)
  const joiner = new Rig({ id: 'b', endpoint: endpointOfName('b') })
  const pages: number[] = []
  for (let more = true; more;) {
    const answer = full.node.syncAnswer(0, joiner.node.syncOffer(true))
    more = answer.more
    pages.push(answer.records.length)
    const close = joiner.node.syncClose(0, answer)
    t.equal(
      close.records.length,
      more ? 0 : 1,
      'the joining member sends its record after the last page',
    )
    full.node.syncFinish(0, close)
  }
  t.ok(pages.length >= 4)
  t.ok(pages.every((records) => records < 1_100))
  t.equal(joiner.node.liveCount, 4_002)
  t.equal(full.node.liveCount, 4_002)
  // In the opposite direction, an initiator with many more records also sends them one page at a
  // time.
  const empty = new Rig({ id: 'c', endpoint: endpointOfName('c') }).start()
  const rounds: number[] = []
  while (empty.node.viewLow !== full.node.viewLow && rounds.length < 20) {
    const answer = empty.node.syncAnswer(0, full.node.syncOffer(false))
    const close = full.node.syncClose(0, answer)
    rounds.push(close.records.length)
    empty.node.syncFinish(0, close)
  }
  t.ok(rounds.length >= 4 && rounds.every((records) => records < 1_100))
  t.equal(empty.node.viewLow, full.node.viewLow)
})

t.test('a sync is requested when a mismatch outlasts the time that gossip needs', async (t) => {
  const agreement = new ViewComparator(PROFILES.lan)
  // With 8 members, an update is transmitted at most 7 times. That takes 3 gossip rounds of 100 ms,
  // and the safety margin adds 2 more rounds.
  t.notOk(agreement.observe(0, 7, EIGHT, peer))
  t.notOk(agreement.observe(499, 8, EIGHT, peer))
  t.ok(agreement.observe(500, 9, EIGHT, peer))
  t.notOk(agreement.observe(600, 9, EIGHT, peer), 'a second sync is not requested so soon')
  t.ok(agreement.observe(1_500, 9, EIGHT, peer))
  t.notOk(agreement.observe(5_000, 0, EIGHT, peer), 'equal lists cause no sync')
  t.notOk(agreement.observe(5_001, 5, EIGHT, peer), 'a new mismatch starts a new wait')
})

t.test('a mismatch is detected between two groups that each agree internally', async (t) => {
  const agreement = new ViewComparator(PROFILES.lan)
  for (let now = 0; now < 500; now += 10) {
    t.notOk(agreement.observe(now, 0, EIGHT, peer), 'a peer in the same group causes no sync')
    t.notOk(
      agreement.observe(now + 5, 77, EIGHT, peer),
      'a peer in the other group causes no sync yet',
    )
  }
  t.ok(agreement.observe(505, 77, EIGHT, peer))
  t.notOk(agreement.observe(3_000, 0, EIGHT, peer))
  t.notOk(agreement.observe(3_001, 78, EIGHT, peer), 'a different mismatch starts a new wait')
})
