import t from 'tap'
import { fromWireBalance } from '../../../lib/wire/balance-codec.js'
import type { BalanceMessage } from '../../../lib/rings/balance/index.js'
import { ImbalanceDetector } from '../../../lib/rings/balance/imbalance-detector.js'
import { planOffer } from '../../../lib/rings/balance/offer-planner.js'
import { PinTable } from '../../../lib/rings/balance/pin-table.js'
import { Ring } from '../../../lib/rings/placement/index.js'
import { BalanceRig } from './balance-rig.js'

/** Plans the offer of a member with these slots to one other member. */
function offerOf(loads: number[], receiverLoad: number, floor?: number) {
  const load = loads.reduce((a, b) => a + b)
  const mean = (load + receiverLoad) / 2
  return planOffer({
    sender: { id: 'sender', load, weight: 1 },
    slots: loads.map((one, slot) => ({ slot, load: one })),
    reluctanceOf: () => 0,
    floor: floor ?? mean,
    mean,
    candidates: [{ id: 'receiver', load: receiverLoad, weight: 1 }],
    minGain: 0.05,
    random: 0,
  })
}

t.test('a member offers nothing if no move or trade would help', async (t) => {
  t.match(offerOf([100, 30], 10, 100), { slots: [{ slot: 1 }] })
  t.equal(offerOf([100, 1], 10, 100), undefined, 'the slots beside a hot slot are too small')
  t.equal(offerOf([100], 10), undefined, 'a single slot cannot be traded')
  t.equal(offerOf([100, 12], 10, 105), undefined, 'the excess is too small for a move')
  t.match(offerOf([100, 40], 10, 120), { slots: [{ slot: 1 }] }, 'the lightest slot may overshoot')
})

t.test('a steady member needs a larger gain to start than to continue', async (t) => {
  const detector = new ImbalanceDetector()
  const steady = detector.minGain
  detector.offered()
  t.ok(detector.minGain < steady)
})

t.test("a page of pins from a member's earlier process is ignored", async (t) => {
  const table = new PinTable()
  table.follow(new Map([['a', 2]]), ['a'])
  const page = { member: 'a', index: 0, version: 1, pins: [] }
  t.same(
    [1, 2].map((balanceId) => table.isNew({ ...page, balanceId })),
    [false, true],
  )
})

t.test('a pin of a member that is not in the ring changes no owner', async (t) => {
  const ring = new Ring({ slots: 4 })
  ring.setPins(new Map([[0, 'stranger']]))
  ring.update([{ id: 'a' }])
  t.equal(ring.ownerOfSlot(0), 'a')
})

t.test('members without the option are named only beside members that have it', async (t) => {
  const rig = new BalanceRig(2)
  rig.change('m1', { balanceId: undefined })
  t.same(rig.member('m0').balancer.blockers, ['m1'])
  rig.change('m0', { balanceId: undefined })
  t.same(rig.member('m0').balancer.blockers, [])
})

t.test('a member whose pins are full returns measured cold slots to their own owner', async (t) => {
  const rig = new BalanceRig(3, 4_096)
  rig.run(6)
  const { balancer, meter } = rig.member('m1')
  const offerFrom = (id: string, load: number, count: number) => {
    const slots = rig
      .slotsOf(id)
      .filter((slot) => slot % 4 === 0)
      .slice(0, count)
    for (const slot of slots) {
      balancer.receive(id, {
        kind: 'offer',
        slots: [{ slot, load }],
        limit: 1e9,
        trade: 0,
        isCost: false,
      })
    }
    return slots
  }
  const [unmeasured] = offerFrom('m0', 0, 112)
  offerFrom('m2', 50, 1)
  const loadOf = meter.loadOf.bind(meter)
  meter.loadOf = (slot) => (slot === unmeasured ? undefined : loadOf(slot))
  rig.sent.length = 0
  rig.run(2)
  const offers = rig.sent.flatMap(({ from, message }) =>
    from === 'm1' && message.kind === 'offer' ? [message] : [],
  )
  t.equal(offers.length, 1)
  t.equal(offers[0].slots.length, 16)
  t.notOk(offers[0].slots.some(({ slot }) => slot === unmeasured))
  t.ok(offers[0].limit < 1e9, 'a member that gains nothing takes the slots only if it has room')
})

t.test('the messages of an earlier or a later release are understood', async (t) => {
  const load = { load: 1, isCost: false, hotSlots: [], pinsVersion: 0, damping: 0 }
  for (const refusal of [0, 99]) {
    t.match(fromWireBalance({ load: { ...load, acceptsSlots: false, refusal } }), {
      refusal: 'unknown',
    })
  }
  const rig = new BalanceRig(2, 16)
  rig.run(6)
  const [slot] = rig.slotsOf('m0')
  const offer = {
    slots: [slot],
    loads: [5],
    limit: 9,
    trade: 0,
    isCost: false,
    work: [],
    failureRatios: [],
  }
  t.equal(fromWireBalance({ offer: { ...offer, work: [1] } }), undefined)
  rig.member('m1').balancer.receive('m0', fromWireBalance({ offer }) as BalanceMessage)
  rig.member('m1').failing = () => 1
  rig.rates[slot] = 5
  rig.run(30)
  t.equal(rig.owners[slot], 'm1', 'a sender without baselines is not asked for a verdict')
})

t.test('an early verdict, or an offer in another unit, changes nothing', async (t) => {
  const rig = new BalanceRig(2, 16)
  const { balancer } = rig.member('m1')
  t.ok(balancer.receive('m0', { kind: 'verdict', slot: 0, hasRecovered: true }))
  t.equal(balancer.figures().size, 0)
  rig.rates.fill(5)
  rig.run(6)
  const slots = [{ slot: rig.slotsOf('m0')[0], load: 1 }]
  balancer.receive('m0', { kind: 'offer', slots, limit: 1e9, trade: 0, isCost: true })
  t.equal(balancer.pins.size, 0)
})
