import t from 'tap'
import { Histogram } from '../../lib/membership/core/index.js'
import { exportMetrics } from '../../lib/observe/index.js'
import { simulate } from '../../sim/index.js'

t.test('each set of labels of an adapter becomes one time series', async (t) => {
  await simulate({ nodes: 1, seed: 1 }, async (world) => {
    const cluster = await world.join(0)
    const waitMs = new Histogram()
    waitMs.add(3)
    const queue = { adapter: 'queue', name: 'mail' }
    const first = { labels: { topic: 'a_"b', area: 'x' }, counters: { sent: 1 } }
    const histograms = { waitMs: waitMs.view }
    const second = { labels: { area: 'x', topic: 'a_"b' }, counters: { sent: 2 }, histograms }
    cluster.addStatus(() => ({ ...queue, counters: { sent: 5 }, labelled: [first] }))
    cluster.addStatus(() => ({ ...queue, labelled: [second] }))
    const lines = (await exportMetrics(cluster).metrics()).split('\n')
    const samplesOf = (metric: string) =>
      lines.filter((line) => line.startsWith(metric)).map((line) => line.split('measurement=')[1])
    t.same(samplesOf('gyre_adapter_events_total'), [
      '"sent"} 5',
      String.raw`"sent",area="x",topic="a_\"b"} 2`,
    ])
    t.same(samplesOf('gyre_adapter_duration_seconds_sum'), [
      String.raw`"waitMs",area="x",topic="a_\"b"} 0.003`,
    ])
  })
})
