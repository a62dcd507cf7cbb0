import { setTimeout as sleep } from 'node:timers/promises'
import t from 'tap'
import { systemRuntime } from '../../lib/runtime/index.js'

t.test(
  'event loop delay is sampled while the loop is busy, and not while it is idle',
  async (t) => {
    const delayMs = (): number => systemRuntime.loopDelayMs?.() as number
    const work = (ms: number): void => {
      const endsAt = performance.now() + ms
      while (performance.now() < endsAt);
    }
    // A process that the host preempts appears to be active, so the idle phase uses a fixed reading.
    await sleep(1)
    const reading = performance.eventLoopUtilization()
    const { restore } = t.capture(performance, 'eventLoopUtilization', () => reading)
    for (let calls = 0; calls < 10; calls++) {
      await sleep(1)
      delayMs()
    }
    await sleep(60)
    work(100)
    await sleep(60)
    t.equal(delayMs(), 0, 'an idle loop is not sampled')
    restore()
    work(20)
    await sleep(1)
    delayMs()
    await sleep(60)
    work(300)
    await sleep(60)
    t.ok(delayMs() > 150)
  },
)
