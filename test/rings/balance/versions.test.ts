import t from 'tap'
import { NO_LIMIT } from '../../../lib/rings/balance/messages.js'
import { type BalanceRig, evenRig, setLoad } from './balance-rig.js'

/** Overloads m0, and returns the members that have received slots. */
function receiversIn(rig: BalanceRig, versions: readonly (number | undefined)[]): string[] {
  versions.forEach((version, index) => rig.change(`m${index}`, { version }))
  setLoad(rig, 'm0', 600)
  rig.run(120)
  return [...new Set(rig.member('m0').balancer.pins.values())].sort()
}

t.test('slots move only between equal versions, and an unannounced one is equal', async (t) => {
  t.same(receiversIn(evenRig(3), [2, 1, 1]), [])
  t.same(receiversIn(evenRig(3), [1, 2, 1]), ['m2'])
  t.same(receiversIn(evenRig(3), [2, 1, undefined]).includes('m2'), true)
  t.same(receiversIn(evenRig(3), [undefined, 1, 2]), ['m1', 'm2'])
})

t.test('a member of another version can only give slots back', async (t) => {
  const rig = evenRig(2)
  receiversIn(rig, [1, 1])
  const [{ balancer }, [slot]] = [rig.member('m0'), [...rig.member('m0').balancer.pins.keys()]]
  rig.change('m0', { version: 2 })
  const offer = { kind: 'offer', slots: [{ slot, load: 0 }], trade: 0, isCost: false } as const
  balancer.receive('m1', { ...offer, limit: 1e9 })
  t.equal(balancer.pins.get(slot), 'm1')
  balancer.receive('m1', { ...offer, limit: NO_LIMIT })
  t.equal(balancer.pins.get(slot), 'm0')
})

t.test('a member drops its pin of a slot that it cannot run', async (t) => {
  const rig = evenRig(2)
  receiversIn(rig, [1, 1])
  const { balancer } = rig.member('m1')
  const [slot] = [...balancer.pins.keys()]
  rig.member('m1').tooNew = slot
  rig.run(2)
  t.equal(balancer.pins.get(slot), undefined)
})
