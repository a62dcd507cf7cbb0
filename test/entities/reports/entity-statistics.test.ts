import t from 'tap'
import { EntityStatistics, mergeRankings } from '../../../lib/entities/reports/entity-statistics.js'

const keysOf = (ranking: readonly (readonly [string, number])[]): string[] => {
  return ranking.map(([key]) => key)
}

t.test('the busiest keys are found among a million calls to distinct keys', async (t) => {
  const statistics = new EntityStatistics(0)
  for (let i = 0; i < 1_000_000; i++) {
    // The periods are powers of two, so sampling at fixed intervals would see one kind of key only.
    statistics.served(i % 4 === 1 ? 'hot' : i % 16 === 2 ? 'warm' : `k${i}`, 1, 'add')
    if (i % 50_000 === 0) statistics.tick(i / 50)
  }
  const { busiest } = statistics.rankings(20_000)
  t.same(keysOf(busiest).slice(0, 2), ['hot', 'warm'])
  t.ok(Math.abs(busiest[0][1] / 12_500 - 1) < 0.25, `about 12,500 calls/s: ${busiest[0][1]}`)
  t.ok(statistics['current'].counts.size <= 128, 'the counters are bounded')
  t.ok(statistics['samples'] < 500, 'few calls are sampled')
  t.equal(statistics.callMs.view.count, 1_000_000)
})

t.test('a quiet member counts every call', async (t) => {
  const statistics = new EntityStatistics(0)
  for (const key of 'abacab') statistics.served(key, 0, 'add')
  t.same(statistics.rankings(2_000).busiest, [
    ['a', 1.5],
    ['b', 1],
    ['c', 0.5],
  ])
})

t.test('a single slow call is ranked, until two periods have ended', async (t) => {
  const statistics = new EntityStatistics(0)
  for (let i = 0; i < 100_000; i++)
    statistics.served(`k${i % 500}`, i === 54_321 ? 900 : i % 50, 'add')
  const { slowest } = statistics.rankings(0)
  t.same([slowest[0], slowest.length, slowest[9][1]], [['k321', 900], 10, 49])
  statistics.tick(30_000)
  statistics.served('k321', 5, 'add')
  t.same(statistics.rankings(30_000).slowest[0], ['k321', 900])
  statistics.tick(60_000)
  t.same(statistics.rankings(60_000).slowest, [['k321', 5]])
  statistics.tick(90_000)
  t.strictSame(statistics.rankings(90_000), {
    busiest: [],
    slowest: [],
    slowestMethods: [],
    largest: [],
  })
})

t.test('the largest keys follow growth, deletion and moves', async (t) => {
  const statistics = new EntityStatistics(0)
  const largest = (): string[] => keysOf(statistics.rankings(0).largest).slice(0, 3)
  for (let i = 0; i < 1_000; i++) statistics.stored(`k${(i * 7) % 1_000}`, 1 + ((i * 7) % 1_000))
  statistics.tick(1_000)
  t.same(largest(), ['k999', 'k998', 'k997'])
  t.equal(statistics['sizes'].values.size, 20)
  statistics.stored('k1', 5_000)
  statistics.stored('k999', 0)
  statistics.stored('k998', 10)
  t.same(largest(), ['k1', 'k997', 'k996'])
  statistics.forget((key) => key !== 'k996')
  statistics.tick(2_000)
  statistics.stored('small', 3)
  t.same(largest(), ['k996', 'small'])
})

t.test('keys of equal size stay ranked while they are being used', async (t) => {
  const statistics = new EntityStatistics(0)
  for (let i = 0; i < 1_000; i++) statistics.stored(`k${i % 50}`, 100)
  t.equal(statistics.rankings(0).largest.length, 10)
})

t.test('merged rankings add up the rates of a key, and keep its other maxima', async (t) => {
  const rankings = (value: number) => {
    const ranking = [['a', value] as const]
    return { busiest: ranking, slowest: ranking, largest: ranking }
  }
  t.same(mergeRankings([rankings(3), rankings(2)]), {
    ...rankings(3),
    busiest: [['a', 5]],
    slowestMethods: [],
  })
})
