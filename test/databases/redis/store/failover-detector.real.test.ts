import { Redis } from 'ioredis'
import t from 'tap'
import { redisLeases, redisStore } from '../../../../lib/databases/redis/index.js'

const SENTINEL = { name: 'main', sentinels: [{ host: '127.0.0.1', port: 1 }], lazyConnect: true }

for (const create of [redisStore, redisLeases]) {
  t.test(`${create.name} rejects a Sentinel client without its failover detector`, async (t) => {
    t.throws(() => create({ client: new Redis(SENTINEL) }), {
      code: 'BAD_OPTION',
      message: new RegExp(`^${create.name}: .* pass failoverDetector: true`),
    })
    t.ok(create({ client: new Redis({ ...SENTINEL, failoverDetector: true }) }))
    t.ok(create({ client: new Redis({ lazyConnect: true }) }))
  })
}
