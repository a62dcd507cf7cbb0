import t from 'tap'
import { planOffer } from '../../../lib/rings/balance/offer-planner.js'
import { rounds } from '../../support/rounds.js'
import { type BalanceRig, evenRig, ratioOf, setLoad } from './balance-rig.js'

/** Lets four tenants take turns to send a third of the calls. Returns the number of moves. */
function runBatches(rig: BalanceRig, batchSeconds: number, seconds: number): number {
  const { moves } = rig
  for (let batch = 0; batch < seconds / batchSeconds; batch++) {
    rig.rates[batch % 4] += 20
    rig.run(batchSeconds)
    rig.rates[batch % 4] -= 20
  }
  return rig.moves - moves
}

/** Triples the load of the member with the most slots, and returns the seconds until a slot moves. */
function reactionOf(rig: BalanceRig): number {
  const { moves } = rig
  const owned = [...rig.members.keys()].map((id) => rig.slotsOf(id))
  for (const slot of owned.sort((a, b) => b.length - a.length)[0]) rig.rates[slot] *= 3
  let seconds = 0
  for (; rig.moves === moves && seconds < 600; seconds += 2) rig.run(2)
  return seconds
}

t.test('moves subside under periodic batches', async (t) => {
  for (const batchSeconds of [30, 60]) {
    for (let seed = 1; seed <= rounds(30, 1); seed++) {
      const rig = evenRig(4, 64, 10, seed)
      const moves = [1, 2, 3, 4, 5].map(() => runBatches(rig, batchSeconds, 240))
      t.ok(moves[4] <= Math.max(10, moves[0] / 4), `${batchSeconds} s, seed ${seed}: ${moves}`)
    }
  }
})

t.test(
  'a lasting excess still moves slots, and sooner after a quiet period or a join',
  async (t) => {
    const after = (event: (rig: BalanceRig) => void): number => {
      const rig = evenRig(4, 64, 10)
      runBatches(rig, 30, 480)
      event(rig)
      return reactionOf(rig)
    }
    const damped = after(() => {})
    t.ok(damped >= 50 && damped <= 320, `${damped} s`)
    t.ok(after((rig) => rig.run(700)) <= 20)
    t.ok(after((rig) => (rig.start('m4'), rig.follow())) <= 20)
  },
)

t.test('a hot spot that shifts once is balanced within two minutes', async (t) => {
  for (const shiftSeconds of [20, 40, 60, 120]) {
    const rig = evenRig(4, 128, 30, shiftSeconds)
    const [first, second] = [rig.slotsOf('m0'), rig.slotsOf('m1')]
    setLoad(rig, 'm0', 120, first)
    rig.run(shiftSeconds)
    setLoad(rig, 'm0', 30, first)
    setLoad(rig, 'm1', 120, second)
    rig.run(120)
    t.ok(ratioOf(rig) <= 1.2, `after ${shiftSeconds} s: ${ratioOf(rig)}`)
  }
})

t.test('moves whose gain lasts do not become rarer', async (t) => {
  const rig = evenRig(4, 64, 30)
  for (let shift = 0; shift < 4; shift++) {
    rig.rates.fill(2)
    t.ok(reactionOf(rig) <= 30)
    rig.run(180)
  }
})

t.test('slots with tasks move only if the other slots are not enough for a minute', async (t) => {
  const rig = evenRig(2, 32, 20)
  const busy = rig.slotsOf('m0').slice(2)
  rig.member('m0').meter.slotsWithTasks = new Set(busy)
  setLoad(rig, 'm0', 100)
  rig.run(50)
  t.same(rig.slotsOf('m0'), busy)
  rig.run(60)
  t.ok(ratioOf(rig) < 1.2)
})

t.test('a slot that has just moved is offered after the slots that have not', async (t) => {
  const rig = evenRig(2, 32, 20)
  rig.run(60)
  const own = rig.slotsOf('m1')
  setLoad(rig, 'm0', 80)
  rig.run(24)
  const arrived = rig.slotsOf('m1').filter((slot) => !own.includes(slot))
  setLoad(rig, 'm1', 60, own)
  rig.run(30)
  t.ok(arrived.length > 0 && arrived.every((slot) => rig.owners[slot] === 'm1'))
  t.ok(own.some((slot) => rig.owners[slot] === 'm0'))
})

t.test('of two large slots, the one whose move costs less is separated', async (t) => {
  for (const costly of [0, 1]) {
    const offer = planOffer({
      sender: { id: 'sender', load: 200, weight: 1 },
      slots: [0, 1].map((slot) => ({ slot, load: 100 })),
      reluctanceOf: (slot) => Number(slot === costly),
      floor: 100,
      mean: 80,
      candidates: [{ id: 'receiver', load: 20, weight: 1 }],
      minGain: 0.05,
      random: 0,
    })
    t.same(offer?.slots, [{ slot: 1 - costly, load: 100 }])
  }
})
