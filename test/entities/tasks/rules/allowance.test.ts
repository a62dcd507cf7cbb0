import t from 'tap'
import { Allowance } from '../../../../lib/entities/tasks/rules/allowance.js'

function withShare(rate: number) {
  const clock = { now: 0 }
  const allowance = new Allowance('id', () => clock.now)
  allowance.total = { running: Infinity, rate: 1_000 }
  allowance.setShare({ running: 0, rate })
  allowance.spend()
  return { clock, allowance }
}

t.test('unused starts accumulate for only a tenth of a second', async (t) => {
  const { clock, allowance } = withShare(100)
  t.same([allowance.free, allowance.waitMs], [0, 10])
  clock.now += 60_000
  t.equal(allowance.free, 11)
})

t.test('a share that is only a rounding error overflows no timer', async (t) => {
  t.ok(withShare(Number.EPSILON).allowance.waitMs < 2 ** 31)
})
