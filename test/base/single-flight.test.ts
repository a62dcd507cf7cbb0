import t from 'tap'
import { singleFlight } from '../../lib/base/single-flight.js'

t.test('concurrent calls share one run, and a later call starts another', async (t) => {
  let runs = 0
  const run = singleFlight(async () => ++runs)
  t.same(await Promise.all([run(), run()]), [1, 1])
  t.equal(await run(), 2)
})

t.test('a failed run is not remembered', async (t) => {
  const results = [Promise.reject(new Error('unavailable')), Promise.resolve('done')]
  const run = singleFlight(() => results.shift() as Promise<string>)
  await t.rejects(run(), { message: 'unavailable' })
  t.equal(await run(), 'done')
})
