import t from 'tap'
import { BALANCE_SWEEP } from '../../entities/balance-sweep.js'
import { sweepPlan } from '../../entities/sweep-plan.js'

const SEEDS = Array.from({ length: 100 }, (_, index) => index + 1)

t.test(
  'a few seeds age the cluster, and no fault starts before the ageing has finished',
  async (t) => {
    const plans = SEEDS.map((seed) => sweepPlan('faults', seed))
    const earliestMs = Math.min(...plans.map(({ agedAtMs }) => agedAtMs))
    const aged = plans.filter(({ agedAtMs }) => agedAtMs > earliestMs)
    t.ok(aged.length > 0 && aged.length < 10)
    t.same(
      plans.flatMap(({ faults, agedAtMs }) => faults.filter(({ atMs }) => atMs < agedAtMs)),
      [],
    )
  },
)

t.test('every third seed of the balance sweep has only faults within the guarantee', async (t) => {
  const isHarmless = ({ kind }) => kind === 'misbehave' || kind === 'delay'
  t.same(
    SEEDS.slice(0, 9).filter((seed) => BALANCE_SWEEP.faultsFor!(seed).every(isHarmless)),
    [3, 6, 9],
  )
})
