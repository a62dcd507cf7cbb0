import t from 'tap'
import { Pace } from '../../lib/base/pace.js'

t.test('a request that has not finished counts with its age', async (t) => {
  const pace = new Pace()
  const { promise, resolve } = Promise.withResolvers<void>()
  const tracked = pace.track(100, promise)
  t.equal(pace.estimateMs(130), 30)
  pace.record(50)
  t.same([pace.estimateMs(130), pace.estimateMs(170)], [50, 70])
  resolve()
  await tracked
  t.equal(pace.estimateMs(1_000), 50)
})
