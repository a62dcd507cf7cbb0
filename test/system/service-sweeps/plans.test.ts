import t from 'tap'
// @ts-expect-error -- The sweeps have no type declarations.
import { draw, limitsOf } from './changes/sweep.js'
// @ts-expect-error -- The sweeps have no type declarations.
import { shortfallsOf } from './counts.js'

t.test("CI's plans include the defaults, and slowestMs as the only option", async (t) => {
  const plans = Array.from({ length: 80 }, (_, index) => draw(index + 1))
  const thatSet = (names) =>
    plans.filter((plan) => `${Object.keys(limitsOf(plan).given ?? limitsOf(plan))}` === names)
  t.equal(thatSet('').filter(({ slowMs }) => slowMs.handler >= 1_000).length, 10)
  t.equal(thatSet('slowestMs').length, 20)
  t.ok(thatSet('slowestMs').some(({ slowMs }) => slowMs.handler === 30_000))
})

t.test('rare steps, skipped steps and frequent start conflicts are shortfalls', async (t) => {
  const demands = { kinds: ['join', 'leave'], minCount: 2, plans: 50 }
  t.same(shortfallsOf({ join: 2, leave: 98, 'skipped step': 3, 'start conflict': 1 }, demands), [])
  t.same(shortfallsOf({ leave: 100, 'skipped step': 4, 'start conflict': 2 }, demands), [
    'the count of join is 0, but must be at least 2',
    'the count of skipped step is 4, but must be at most 3',
    'the count of start conflict is 2, but must be at most 1',
  ])
})
