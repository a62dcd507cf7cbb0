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
    for (let calls = 0; calls < 10; calls++) {
      await sleep(1)
      delayMs()
    }
    await sleep(100)
    t.equal(delayMs(), 0, 'an idle loop is not sampled')
    work(20)
    await sleep(1)
    delayMs()
    await sleep(60)
    work(300)
    await sleep(60)
    t.ok(delayMs() > 150)
  },
)
