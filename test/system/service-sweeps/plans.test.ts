import t from 'tap'
// @ts-expect-error -- The sweeps have no type declarations.
import { draw, limitsOf } from './changes/sweep.js'
// @ts-expect-error -- The sweeps have no type declarations.
import { shortfallsOf } from './counts.js'
// @ts-expect-error -- The sweeps have no type declarations.
import * as faults from './faults/sweep.js'
// @ts-expect-error -- The sweeps have no type declarations.
import * as fleets from './fleets/sweep.js'

t.test("CI's plans include slow handlers with and without slowestMs", async (t) => {
  const plans = Array.from({ length: 101 }, (_, index) => draw(index + 1)).filter(({ mix }) => !mix)
  const handlersWith = (wanted) =>
    plans
      .filter((plan) => {
        const names = Object.keys(limitsOf(plan).given ?? limitsOf(plan))
        return `${names.filter((name) => /^(drain|leave|slowest)Ms$/.test(name))}` === wanted
      })
      .map(({ slowMs }) => slowMs.handler)
  t.equal(handlersWith('').length, 10)
  t.equal(Math.max(...handlersWith('')), 8_000)
  for (const option of ['leaveMs', 'slowestMs']) {
    t.ok(handlersWith(option).length >= 10, option)
    t.ok(Math.max(...handlersWith(option)) >= 20_000, option)
  }
})

t.test(
  "CI's plans mix every kind of work, with slow hooks and 256 slots for each member",
  async (t) => {
    const plans = Array.from({ length: 101 }, (_, index) => draw(index + 1)).filter(
      ({ mix }) => mix,
    )
    for (const layer of ['routes', 'http']) {
      for (const kind of ['job', 'poll'])
        t.ok(
          plans.some((plan) => plan.layer === layer && plan.mix.ms[kind] > 0),
          `${layer}, ${kind}`,
        )
      const slowests = plans
        .filter((plan) => plan.layer === layer)
        .map((plan) => limitsOf(plan).given.slowestMs)
      t.ok(
        slowests.includes(undefined) && slowests.some((ms) => ms >= 30_000),
        `${layer}, slowestMs`,
      )
    }
    t.ok(
      plans.some(({ slots, members, slowMs }) => slots / members === 256 && slowMs.release >= 300),
    )
  },
)

t.test('rare steps and skipped steps are shortfalls', async (t) => {
  const demands = { kinds: ['join', 'leave'], minCount: 2 }
  t.same(shortfallsOf({ join: 2, leave: 98, 'skipped step': 3 }, demands), [])
  t.same(shortfallsOf({ leave: 100, 'skipped step': 4 }, demands), [
    'the count of join is 0, but must be at least 2',
    'the count of skipped step is 4, but must be at most 3',
  ])
})

t.test(
  'a third of the single faults meet a planned change, and some abort slow handlers',
  async (t) => {
    const plans = Array.from({ length: 90 }, (_, index) => faults.draw(index + 1))
    t.equal(plans.filter(({ change }) => change).length, 30)
    t.ok(plans.filter(({ uses }) => uses.includes('signals')).length >= 20)
  },
)

t.test('any 120 consecutive fleets include large fleets, rings and services', async (t) => {
  for (const first of [1, 1_000_007]) {
    const plans = Array.from({ length: 120 }, (_, index) => fleets.draw(first + index))
    const large = plans.filter(({ members }) => members >= 64)
    t.ok(large.length >= 8 && plans.every(({ members }) => members >= 16 && members <= 130))
    t.ok(large.filter(({ steps }) => steps.includes('rollout')).length >= 2)
    t.ok(plans.some(({ rings }) => rings.some(({ slots }) => slots === 8_192)))
    t.ok(plans.some(({ rings }) => rings.length === 5))
    const outages = plans.filter(({ fault }) => fault === 'partition')
    t.ok(outages.filter(({ members }) => members > 64).length >= 2)
    t.ok(outages.filter(({ zones, faultMs }) => zones === 'three' && faultMs > 30_000).length >= 4)
  }
})
