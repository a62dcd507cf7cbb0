import t from 'tap'
import { ServiceHealthPoller } from '../../../lib/adapters/sidecar/service-health-poller.js'
import { simulate } from '../../../sim/index.js'

const HEALTHY = { is: 'healthy' }
const REFUSED = { is: 'unhealthy' }
const FAILING = { is: 'unhealthy', status: 500 }

/** Returns the poller's events with their times in milliseconds, for a sequence of health checks. */
function eventsOf(results) {
  return simulate({ nodes: 1 }, async (world) => {
    const events = []
    const stop = new AbortController()
    const note = (event) => events.push([Math.round(world.now), event])
    const check = async () => results.shift() ?? stop.abort()
    const poller = new ServiceHealthPoller((status) => note(status ?? 'no response'))
    await poller.run(check, stop.signal, (isHealthy) => note(isHealthy ? 'up' : 'down'))
    return events
  })
}

t.test(
  'a service is unhealthy after three consecutive failures, or after one timeout',
  async (t) => {
    t.same(await eventsOf([HEALTHY, FAILING, FAILING, HEALTHY, FAILING, FAILING, FAILING]), [
      [0, 'up'],
      [3_000, 'down'],
      [3_000, 500],
    ])
    t.same(await eventsOf([HEALTHY, { is: 'silent' }, HEALTHY]), [
      [0, 'up'],
      [1_000, 'down'],
      [1_250, 'up'],
    ])
  },
)

t.test('a service that never starts is reported after 5 s, and then once a minute', async (t) => {
  t.same(await eventsOf(Array.from({ length: 280 }, () => REFUSED)), [
    [5_000, 'no response'],
    [65_000, 'no response'],
  ])
})
