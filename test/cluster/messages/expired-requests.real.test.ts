import t from 'tap'
import { joinCluster } from '../../../lib/index.js'

const cell = new Int32Array(new SharedArrayBuffer(4))
const NOTHING = Buffer.of()

for (const kind of ['route', 'exclusive route', 'topic']) {
  t.test(
    `a synchronous ${kind} does not work off a burst whose callers have given up`,
    async (t) => {
      const owner = await joinCluster({ id: 'owner' })
      const caller = await joinCluster({ id: 'caller', seeds: [owner.self.endpoint], weight: 0 })
      t.teardown(() => Promise.all([owner.close(), caller.close()]))
      const [ownRing, ring] = [owner, caller].map((one) => one.ring('rows', { slots: 4 }))
      let runs = 0
      const work = () => void (Atomics.wait(cell, 0, 0, 10), runs++)
      ownRing.handle('put', work, { exclusive: kind === 'exclusive route' })
      owner.handle('put', work)
      const put = (key, timeoutMs) =>
        kind === 'topic'
          ? caller.request('owner', 'put', NOTHING, { timeoutMs })
          : ring.forward('put', key, NOTHING, { timeoutMs })
      await put(0, 20_000)
      const burst = await Promise.allSettled(
        Array.from({ length: 500 }, (_, key) => put(key, 1_000)),
      )
      const runsInTime = runs
      await put(0, 20_000)
      t.ok(burst.some(({ status }) => status === 'rejected'))
      const isRetried = ({ reason }) => /was busy for .* waited too long/.test(reason?.message)
      t.equal(burst.filter(isRetried).length, 0, 'a request that was too late is not retried')
      // A few requests can start while their cancellations are in flight.
      t.ok(runs - runsInTime < 10, `${runs - runsInTime - 1} requests have started afterwards`)
    },
  )
}
