import t from 'tap'
import '../../support/children.js'
import { isFullSize } from '../../support/soak.js'

const { CAPACITY, withService } = await import(
  new URL('../../../bench/overload/service.js', import.meta.url).href
)
const PERIOD_SECONDS = isFullSize ? 10 : 1

// Only the long form judges rates and times, because the short form shares the machine with other tests.
for (const maxWaitMs of isFullSize ? [500, undefined] : [500]) {
  t.test(
    `hosts that lack CPU time keep serving and recover, with maxWaitMs ${maxWaitMs}`,
    async (t) => {
      await withService({ maxWaitMs }, async (caller: (...command: unknown[]) => Promise<any>) => {
        const codes = new Set<string>()
        for (let period = 0; period < 4; period++) {
          const { goodput, errors } = await caller('offer', 3 * CAPACITY, PERIOD_SECONDS)
          for (const code of Object.keys(errors)) codes.add(code)
          if (isFullSize)
            t.ok(goodput >= 0.8 * CAPACITY, `${Math.round(goodput)} of ${CAPACITY} calls/s succeed`)
        }
        t.same([...codes], [maxWaitMs ? 'BUSY' : 'DEADLINE'])
        if (isFullSize)
          t.match(await caller('problems'), [/overloaded, and its calls wait for the CPU$/])

        const limitSeconds = isFullSize && maxWaitMs ? 10 : 45
        for (let seconds = 1; seconds <= limitSeconds; seconds++) {
          const { p99Ms, errors } = await caller('offer', CAPACITY / 4, 1)
          if (p99Ms < 500 && Object.keys(errors).length === 0)
            return t.pass(`recovered after ${seconds} s`)
        }
        t.fail(`calls are still slow or fail ${limitSeconds} s after the peak`)
      })
    },
  )
}
