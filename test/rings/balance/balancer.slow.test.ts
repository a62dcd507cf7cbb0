import t from 'tap'
import type { BalanceMessage } from '../../../lib/rings/balance/index.js'
import { BalanceRig, evenRig, ratioOf, setLoad } from './balance-rig.js'

/** Returns a rig in which `m0` has given slots to the other members. */
function pinnedRig(): BalanceRig {
  const rig = evenRig(3)
  setLoad(rig, 'm0', 400)
  rig.run(60)
  return rig
}

const pinsOf = (rig: BalanceRig, id: string): Map<number, string> => {
  return new Map(rig.member(id).balancer.pins)
}

t.test('an idle ring, a trickle, rising traffic and a short burst move no slot', async (t) => {
  const rig = new BalanceRig(4, 128)
  rig.run(100)
  for (const load of [0.2, 1, 10, 30, 100, 300]) {
    for (const id of rig.members.keys()) setLoad(rig, id, load)
    rig.run(load < 10 ? 200 : 4)
  }
  rig.run(80)
  setLoad(rig, 'm0', 600)
  rig.run(2)
  setLoad(rig, 'm0', 300)
  rig.run(60)
  t.equal(rig.moves, 0)
})

t.test('several senders do not swamp one receiver', async (t) => {
  const rig = evenRig(6)
  for (const id of ['m0', 'm1', 'm2', 'm3', 'm4']) setLoad(rig, id, 600)
  let peak = 0
  for (let round = 0; round < 40; round++, rig.run(2)) peak = Math.max(peak, rig.loadOf('m5'))
  t.ok(peak > 400 && peak < 600, `the receiver had ${peak} calls per second`)
})

t.test('the capacity of a member is its weight', async (t) => {
  const rig = new BalanceRig(3, 128)
  rig.change('m0', { weight: 3 })
  for (const id of rig.members.keys()) setLoad(rig, id, 200)
  rig.run(100)
  t.ok(ratioOf(rig) < 1.12, `${ratioOf(rig)}`)
})

t.test('a hot slot stays, ends up almost alone, and is named', async (t) => {
  for (const [size, hot] of [
    [2, 260],
    [4, 160],
    [4, 900],
  ]) {
    const rig = evenRig(size, 512)
    const [slot] = rig.slotsOf('m0')
    rig.rates[slot] = hot
    for (let round = 0; round < 60; round++, rig.run(2))
      if (rig.owners[slot] !== 'm0') t.fail('moved')
    t.ok(hot >= 0.9 * rig.loadOf('m0'), `${hot} of ${rig.loadOf('m0')}`)
    t.equal(rig.member('m1').balancer.figures().get('m0')?.hotSlot, slot)
  }
})

t.test('two large slots are separated, although no member has room for either', async (t) => {
  for (const load of [72, 200]) {
    const rig = evenRig(8)
    const [one, other] = rig.slotsOf('m0')
    setLoad(rig, 'm0', 0)
    setLoad(rig, 'm0', 2 * load, [one, other])
    const before = rig.loadOf('m0')
    let peak = 0
    for (let round = 0; round < 60; round++, rig.run(2)) {
      peak = Math.max(peak, ...[...rig.members.keys()].map((id) => rig.loadOf(id)))
    }
    t.not(rig.owners[one], rig.owners[other])
    t.equal(peak, before, 'no receiver exceeds the sender')
  }
})

t.test('a member that is short of memory accepts nothing, even if its figure is old', async (t) => {
  const rig = evenRig(3)
  const before = rig.slotsOf('m1')
  rig.member('m1').refusesSlots = 'memory'
  rig.isLost = (from, _to, { kind }) => from === 'm1' && kind === 'load'
  setLoad(rig, 'm0', 400)
  rig.run(60)
  t.same(rig.slotsOf('m1'), before)
  t.ok(rig.loadOf('m2') > 150)
})

t.test('costs are not compared with counts', async (t) => {
  const rig = evenRig(3)
  rig.member('m0').cost = 50
  rig.run(60)
  t.equal(rig.moves, 0)
  rig.member('m1').cost = rig.member('m2').cost = 25
  rig.run(100)
  t.ok(ratioOf(rig) < 1.15, `${ratioOf(rig)}`)
})

t.test('pins end with their process, a leave or a drain, but survive a partition', async (t) => {
  const holdsPins = (rig: BalanceRig): boolean => [...pinsOf(rig, 'm0').values()].includes('m1')
  const endings: Record<string, (rig: BalanceRig) => void> = {
    restart: (rig) => rig.start('m1'),
    leave: (rig) => rig.change('m1', { part: 'leaving' }),
    drain: (rig) => rig.change('m1', { weight: 0 }),
    partition: (rig) => rig.change('m1', { state: 'faulty' }),
  }
  for (const [name, end] of Object.entries(endings)) {
    const rig = pinnedRig()
    t.ok(holdsPins(rig))
    end(rig)
    rig.follow()
    t.notOk(holdsPins(rig), name)
    rig.change('m1', { part: 'in', weight: 1, state: 'alive' })
    t.equal(holdsPins(rig), name === 'partition', name)
  }
})

t.test('no pin applies, and nothing is sent, while a member lacks the option', async (t) => {
  const rig = pinnedRig()
  rig.change('m2', { balanceId: undefined })
  rig.sent.length = 0
  rig.run(60)
  t.same([pinsOf(rig, 'm0').size, rig.sent, rig.member('m0').balancer.blockers], [0, [], ['m2']])
})

t.test('members agree on the pins although messages are lost and a link is cut', async (t) => {
  const rig = evenRig(5)
  const isCut = (from: string, to: string): boolean => [from, to].sort().join() === 'm1,m2'
  rig.isLost = (from, to) => isCut(from, to) || rig.random() < 0.4
  setLoad(rig, 'm0', 500)
  rig.run(120)
  rig.isLost = isCut
  rig.rates.fill(0)
  rig.run(40)
  t.ok(pinsOf(rig, 'm0').size > 5)
  for (const id of rig.members.keys()) t.same(pinsOf(rig, id), pinsOf(rig, 'm0'))
})

t.test(
  'of two pins, the higher rank wins, then the higher id, and the loser is dropped',
  async (t) => {
    const rig = evenRig(3)
    const [slot] = rig.slotsOf('m0')
    const pin = (member: string, rank: number, version: number): string | undefined => {
      const balanceId = rig.member(member).participant.balanceId as number
      const page = { member, balanceId, index: slot % 4, version, pins: [{ slot, rank }] }
      rig.member('m0').balancer.receive(member, { kind: 'pins', ...page })
      return pinsOf(rig, 'm0').get(slot)
    }
    t.same(
      [pin('m2', 1, 5), pin('m1', 1, 5), pin('m1', 2, 6), pin('m1', 1, 4)],
      ['m2', 'm2', 'm1', 'm1'],
    )
    rig.run(30)
    t.equal(pinsOf(rig, 'm0').size, 0, 'a member replaces pages that it has not written')
  },
)

t.test('pins are bounded, and cold pins are retired to make room', async (t) => {
  const rig = new BalanceRig(2, 2_048)
  const first = rig.slotsOf('m0')
  setLoad(rig, 'm0', 2_000)
  rig.run(80)
  const full = pinsOf(rig, 'm0')
  t.ok(full.size > 400 && full.size <= 448, `${full.size} pins`)
  rig.run(20)
  setLoad(rig, 'm0', 0, first)
  setLoad(rig, 'm0', 2_000, rig.slotsOf('m0').slice(0, 40))
  rig.run(160)
  t.ok(ratioOf(rig) < 1.15, `${ratioOf(rig)}`)
  const pins = pinsOf(rig, 'm0')
  t.ok([...full.keys()].some((slot) => !pins.has(slot)) && pins.size <= 448)
  t.notOk([...pins.values()].includes('m0'), 'the unpinned owner has dropped its higher pins')
  t.ok(Math.max(...rig.sent.map(({ bytes }) => bytes)) < 1_000)
})

t.test('an invalid message, or a repeated offer, changes nothing', async (t) => {
  const rig = pinnedRig()
  const { balancer } = rig.member('m1')
  const before = pinsOf(rig, 'm1')
  const balanceId = rig.member('m2').participant.balanceId as number
  const page = { kind: 'pins', member: 'm2', balanceId, index: 0, version: 99 } as const
  const load = { kind: 'load', isCost: false, pinsVersion: 0 } as const
  const offer = { kind: 'offer', limit: 1e9, trade: 0, isCost: false } as const
  const invalid: BalanceMessage[] = [
    { ...page, pins: [{ slot: 128, rank: 1 }] },
    { ...page, pins: [{ slot: 1, rank: 1 }] },
    { ...page, pins: [{ slot: 0, rank: 2 ** 21 }] },
    { ...page, pins: [0, 0].map((slot) => ({ slot, rank: 1 })) },
    { ...page, index: 4, pins: [] },
    { ...load, load: NaN, hotSlot: undefined },
    { ...load, load: 1, hotSlot: 128 },
    { ...offer, slots: [{ slot: 0, load: -1 }] },
    { ...offer, slots: [], drop: { work: 0, failures: 9, seconds: 4 } },
    { ...offer, slots: [{ slot: 0, load: 1 }], drop: { work: NaN, failures: 9, seconds: 4 } },
    { kind: 'verdict', slot: 128, hasRecovered: true },
    { kind: 'poll', hashes: [] },
  ]
  for (const message of invalid) t.notOk(balancer.receive('m2', message))
  const slots = [...before.keys()].map((slot) => ({ slot, load: 0 }))
  t.ok(balancer.receive('m0', { ...offer, slots }))
  t.same(pinsOf(rig, 'm1'), before)
})
