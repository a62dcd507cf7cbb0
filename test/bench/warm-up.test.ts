import t from 'tap'
import { turnsOf, warmUp } from '../../bench/warm-up.js'

/** Returns the number of steps that a warm-up takes if its steps have these costs. */
async function stepsOf(system, calls, costs, minCalls?) {
  let steps = 0
  function run(callers) {
    return callers === 3 ? { calls: 0 } : { calls, cpuMicros: costs[steps++] ?? costs.at(-1) }
  }
  await warmUp(system, run, 1, minCalls)
  return steps
}

t.test('a warm-up continues while the cost falls, also after a short plateau', async (t) => {
  t.equal(await stepsOf({}, 1e6, [300, 200, 200, 210, 100]), 8)
})

t.test('only the first warm-up of a system needs 100,000 calls', async (t) => {
  const system = {}
  t.equal(await stepsOf(system, 5_000, [100]), 20)
  t.equal(await stepsOf(system, 5_000, [100]), 4)
  t.equal(await stepsOf(system, 5_000, [100], 40_000), 8, 'a benchmark can require more')
})

t.test('the turns contain every round', async (t) => {
  t.same([1, 5, 9].map(turnsOf), [[1], [2, 2, 1], [3, 3, 3]])
})
