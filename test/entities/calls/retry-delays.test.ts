import t from 'tap'
import {
  backgroundDelayMs,
  crashDelayMs,
  rerunDelayMs,
} from '../../../lib/entities/calls/retry-delays.js'

t.test('work that has failed together is not retried in step', async (t) => {
  const cases = [
    [() => backgroundDelayMs(1), 1_000],
    [() => backgroundDelayMs(100), 60_000],
    [() => crashDelayMs(1), 10_000],
    [() => rerunDelayMs(100), 8_000],
  ] as const
  for (const [delayMs, baseMs] of cases) {
    const delays = Array.from({ length: 100 }, delayMs)
    t.ok(new Set(delays).size > 20, `the delays near ${baseMs} ms differ`)
    t.ok(delays.every((ms) => ms >= baseMs && ms < 1.25 * baseMs))
  }
})
