import t from 'tap'
import { noPostgres } from '../support/postgres.js'
import { noRedis } from '../support/redis.js'
import { NO_VIOLATIONS, runParts } from './process-trials.js'

// CI restarts real hosts in test/released/rolling-entities.release.alone.test.ts instead.

t.jobs = 3

for (const [store, skip] of [['memory'], ['redis', noRedis], ['postgres', noPostgres]]) {
  t.test(`a rolling restart loses nothing and fails no call (${store})`, { skip }, async (t) => {
    const [code, results, log] = await runParts('parts=rolling', `stores=${store}`, 'rollouts=1')
    t.equal(code, 0, log)
    t.has(results.rolling[store], { restarts: 3, ...NO_VIOLATIONS })
    t.ok(results.rolling[store].calls > 0)
  })
}
