import t from 'tap'
import {
  describeEmptyGroup,
  describeRule,
  describeUnknownName,
} from '../../../lib/base/status/task-rule-text.js'

t.test('a rate has the shortest unit in which it reaches 1, or else hours', async (t) => {
  const rates = [2, 0.5, 1 / 1_800, 1 / 7_200]
  t.same(
    rates.map((rate) => describeRule({ paused: false, rate })),
    ['2/s', '30/min', '2/h', '0.5/h'].map((text) => `all tasks are limited to ${text}`),
  )
})

t.test('a warning quotes the name that may be misspelt', async (t) => {
  t.match(describeEmptyGroup('acme'), 'no task was found in the group "acme"')
  t.match(describeUnknownName('carts', 'pay'), 'the entities "carts" declare no task "pay"')
})
