import t from 'tap'
import { Reconnector } from '../../../../lib/membership/core/sync/reconnector.js'
import { TIMER } from '../../../../lib/membership/core/time/timers.js'

function intervalOf(liveCount: number, missing: number): number {
  const timers: number[] = []
  const faulty = Array.from({ length: missing }, (_, index) => index)
  new Reconnector({
    options: { reconnectMs: 10_000 },
    membership: { liveCount, tombstones: { faulty, missing } },
    outbox: { sync() {} },
    rng: { fraction: () => 0 },
    timers,
  } as never).attempt(0)
  return timers[TIMER.reconnect]
}

t.test('a side without a majority reconnects four times as often', async (t) => {
  t.equal(intervalOf(1, 2), 2_500, 'a minority')
  t.equal(intervalOf(1, 1), 2_500, 'one of two members')
  t.equal(intervalOf(2, 1), 10_000, 'a majority')
})
