import t from 'tap'
import { type Demand, divide } from '../../../../lib/entities/tasks/rules/shares.js'

const demand = (wanted: number, since = 0, limits = ['a']): Demand => {
  return { limits, running: wanted, rate: wanted, since }
}

t.test('small demands are met, and the others share the rest equally', async (t) => {
  const demands = [demand(100), demand(2), demand(50)]
  t.same(
    divide(demands, 'running', () => 12),
    [5, 2, 5],
  )
  t.same(
    divide(demands, 'rate', () => 3),
    [1, 1, 1],
  )
})

t.test('a place that cannot be divided goes to the oldest demand', async (t) => {
  t.same(
    divide([demand(1, 2), demand(9, 1), demand(1, 3)], 'running', () => 1),
    [0, 1, 0],
  )
  t.same(
    divide([demand(1, 1), demand(9, 3), demand(9, 2)], 'running', () => 2),
    [1, 0, 1],
  )
})

t.test('a spare limit lets each demand double', async (t) => {
  t.same(
    divide([demand(3), demand(10)], 'running', () => 100),
    [6, 20],
  )
})

t.test('a division exceeds no limit, and leaves no demand unmet that has room', async (t) => {
  const [wants, sets] = [
    [0, 1, 3, 9],
    [['a'], ['b'], ['a', 'b']],
  ]
  const all = wants.flatMap((wanted) => sets.map((limits) => demand(wanted, wanted % 2, limits)))
  const triples = all.flatMap((one) => all.flatMap((two) => all.map((three) => [one, two, three])))
  const wrong = triples.filter((demands) => {
    return [1, 2, 7].some((b) => {
      const totalOf = (id: string): number => (id === 'a' ? 4 : b)
      const amounts = divide(demands, 'running', totalOf)
      const left = (id: string): number =>
        amounts.reduce(
          (rest, one, at) => rest - (demands[at].limits.includes(id) ? one : 0),
          totalOf(id),
        )
      const isStarved = ({ running, limits }: Demand, at: number): boolean =>
        amounts[at] < running && limits.every((id) => left(id) > 0)
      return (
        left('a') < 0 ||
        left('b') < 0 ||
        demands.some(isStarved) ||
        !amounts.every(Number.isInteger)
      )
    })
  })
  t.same(wrong.slice(0, 1), [])
})
