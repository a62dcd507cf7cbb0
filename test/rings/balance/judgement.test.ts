import t from 'tap'
import { ROUND_MS } from '../../../lib/rings/balance/index.js'
import { ReceiverRecord } from '../../../lib/rings/balance/receiver-record.js'
import { BalanceRig, evenRig, ratioOf, setLoad } from './balance-rig.js'

const refusalOf = (rig: BalanceRig, id: string): string | undefined => {
  return rig.member('m0').balancer.figures().get(id)?.refusal
}

/** Runs the rig, and returns the reason for which a member has refused slots in each round. */
function refusalsOf(rig: BalanceRig, id: string, seconds: number): (string | undefined)[] {
  return Array.from({ length: (1_000 * seconds) / ROUND_MS }, () => {
    rig.run(ROUND_MS / 1_000)
    return refusalOf(rig, id)
  })
}

const verdictsOf = ({ sent }: BalanceRig): boolean[] => {
  return sent.flatMap(({ message }) => (message.kind === 'verdict' ? [message.hasRecovered] : []))
}

function costRig(): BalanceRig {
  const rig = new BalanceRig(3, 64)
  for (const [id, member] of rig.members) {
    member.cost = 5
    setLoad(rig, id, 30)
  }
  rig.run(10)
  return rig
}

/** Returns a rig in which `m1` holds pins of the slots of `m0`, and has passed their first period. */
function pinnedRig(): BalanceRig {
  const rig = evenRig(2, 32, 20)
  setLoad(rig, 'm0', 80)
  rig.run(80)
  return rig
}

t.test(
  'a failing member is barred, receives small probes, and is trusted once it works',
  async (t) => {
    const rig = costRig()
    const own = rig.slotsOf('m2')
    rig.member('m2').failing = () => 1
    rig.run(80)
    t.same([refusalOf(rig, 'm2'), rig.slotsOf('m2')], ['failures', own])
    const probes: number[] = []
    let most = 0
    for (let second = 0; second < 520; second += 2, rig.run(2)) {
      const extra = rig.slotsOf('m2').length - own.length
      if (extra > 0 && second > (probes.at(-1) ?? -Infinity) + 30) probes.push(second)
      most = Math.max(most, extra)
    }
    t.ok(probes.length >= 2 && probes.length <= 3, `probes after ${probes} s`)
    t.ok(most <= 3, `a probe had ${most} slots`)
    rig.member('m2').failing = () => 0
    rig.member('m2').cost = 1
    rig.run(760)
    t.equal(refusalOf(rig, 'm2'), undefined)
    t.ok(ratioOf(rig) < 1.2, `${ratioOf(rig)}`)
  },
)

t.test('a member that slows down its clients is barred, but a fast member is not', async (t) => {
  const slow = evenRig(3, 64, 60)
  const own = slow.slotsOf('m2')
  slow.member('m2').pace = 0.25
  t.ok(refusalsOf(slow, 'm2', 120).includes('failures'))
  t.same(slow.slotsOf('m2'), own)

  const fast = costRig()
  fast.member('m2').cost = 1
  t.same(new Set(refusalsOf(fast, 'm2', 120)), new Set([undefined]))
  t.ok(ratioOf(fast) < 1.2)
})

t.test('a member that breaks later, or whose calls hang, gives back its pins', async (t) => {
  for (const kind of ['fails', 'hangs']) {
    const rig = pinnedRig()
    const member = rig.member('m1')
    t.ok(member.balancer.pins.size > 3)
    if (kind === 'fails') member.failing = () => 1
    for (let round = 0; round < 75; round++, rig.run(2)) {
      if (kind !== 'hangs') continue
      for (const slot of rig.slotsOf('m1')) member.runs[slot].active += 2 * rig.rates[slot]
    }
    t.ok(verdictsOf(rig).includes(true), kind)
    t.ok(rig.loadOf('m1') < 30, `${kind}: ${rig.loadOf('m1')} calls per second remain`)
  }
})

t.test('a barred member also gives back the pins that are idle or unmeasured', async (t) => {
  const rig = pinnedRig()
  const { balancer } = rig.member('m1')
  const pinned = [...balancer.pins.keys()]
  setLoad(rig, 'm0', 0, pinned)
  setLoad(rig, 'm0', 200)
  rig.member('m1').failing = (slot) => Number(rig.ring.ownerOfSlot(slot) === 'm0')
  const { meter } = rig.member('m1')
  const loadOf = meter.loadOf.bind(meter)
  meter.loadOf = (slot) => (slot === pinned[0] ? undefined : loadOf(slot))
  t.ok(refusalsOf(rig, 'm1', 160).includes('failures'))
  t.notOk(pinned.some((slot) => rig.owners[slot] === 'm1'))
})

t.test('a hot spot that ends after its move blames nobody', async (t) => {
  const rig = evenRig(2, 32, 20)
  const hot = rig.slotsOf('m0')
  for (let burst = 0; burst < 2; burst++) {
    setLoad(rig, 'm0', 200, hot)
    for (const { moves } = rig; rig.moves === moves;) rig.run(2)
    setLoad(rig, 'm0', 20, hot)
    t.notOk(refusalsOf(rig, 'm1', 60).includes('failures'))
  }
  t.same(new Set(verdictsOf(rig)), new Set([false]))
})

t.test('keys that fail everywhere blame nobody, and stay where they have moved', async (t) => {
  const rig = evenRig(2, 32, 20)
  const bad = new Set(rig.slotsOf('m0'))
  for (const member of rig.members.values()) member.failing = (slot) => Number(bad.has(slot))
  rig.run(40)
  setLoad(rig, 'm0', 100)
  rig.run(100)
  t.same([verdictsOf(rig), ratioOf(rig) < 1.2], [[], true])
})

t.test('a shared outage moves no slot', async (t) => {
  const rig = pinnedRig()
  const { moves } = rig
  for (const member of rig.members.values()) member.failing = () => 1
  rig.run(100)
  t.same(
    [rig.moves, new Set(verdictsOf(rig)), refusalOf(rig, 'm1')],
    [moves, new Set([false]), undefined],
  )
})

t.test('lost and late verdicts blame nobody', async (t) => {
  const rig = costRig()
  rig.member('m2').failing = () => 1
  rig.isLost = (_from, _to, { kind }) => kind === 'verdict'
  const refusals = new Set(refusalsOf(rig, 'm2', 100))
  t.same(refusals, new Set([undefined, 'trial']))
  t.ok(rig.member('m2').balancer.receive('m0', { kind: 'verdict', slot: 0, hasRecovered: true }))
})

t.test('an overloaded member takes no more, keeps its pins, and still retires pins', async (t) => {
  const rig = pinnedRig()
  const [own, member] = [rig.slotsOf('m1'), rig.member('m1')]
  member.isOverloaded = true
  member.failing = () => 0.5
  // The sender believes an old figure, and keeps offering.
  rig.isLost = (from, _to, { kind }) => from === 'm1' && kind === 'load'
  setLoad(rig, 'm0', 150)
  rig.run(80)
  t.same([rig.slotsOf('m1'), member.balancer.figures().get('m1')?.refusal], [own, 'overload'])

  const [slot] = member.balancer.pins.keys()
  const { meter, balancer } = rig.member('m0')
  meter.reportOverload()
  balancer.receive('m1', {
    kind: 'offer',
    slots: [{ slot, load: 1 }],
    limit: 1e9,
    trade: 0,
    isCost: false,
  })
  t.equal(balancer.pins.get(slot), 'm0')
})

t.test('an overloaded member trades a large slot for smaller slots', async (t) => {
  const rig = evenRig(2, 32, 0)
  setLoad(rig, 'm0', 200, rig.slotsOf('m0').slice(0, 2))
  setLoad(rig, 'm1', 120)
  rig.member('m0').isOverloaded = true
  rig.run(80)
  t.ok(rig.sent.some(({ message }) => message.kind === 'offer' && message.trade > 0))
  t.ok(ratioOf(rig) < 1.1, `${ratioOf(rig)}`)
})

t.test('the other members balance among themselves beside one that accepts nothing', async (t) => {
  const rig = evenRig(3, 64, 100)
  rig.member('m2').isOverloaded = true
  setLoad(rig, 'm2', 5)
  setLoad(rig, 'm0', 200)
  rig.run(60)
  t.ok(rig.loadOf('m0') < 170, `${rig.loadOf('m0')}`)
})

t.test('the pause of a barred member doubles, up to a limit', async (t) => {
  const record = new ReceiverRecord()
  let now = 0
  const minutes = Array.from({ length: 8 }, () => {
    const struckAt = ++now
    record.strike(now, now)
    while (record.trustLevel === 'barred') record.round((now += 60_000), 0)
    return (now - struckAt) / 60_000
  })
  t.same(minutes, [0, 1, 2, 4, 8, 16, 16, 16])
})

t.test('an idle probe proves nothing, and strikes are forgotten after ten minutes', async (t) => {
  const record = new ReceiverRecord()
  const probe = (now: number, work: number): string => {
    record.accepted(now)
    record.round(now + 60_000, work)
    return record.trustLevel
  }
  record.strike(0, 10)
  record.strike(5, 20)
  t.same([record.trustLevel, probe(100, 0), probe(100_000, 50)], ['doubted', 'doubted', 'trusted'])
  record.round(760_000, 0)
  record.strike(770_000, 780_000)
  t.equal(record.trustLevel, 'doubted')
})
