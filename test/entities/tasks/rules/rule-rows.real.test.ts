import { Redis } from 'ioredis'
import t from 'tap'
import { Entity, EntityTask, entities } from '../../../../lib/entities/index.js'
import { redisStore } from '../../../../lib/databases/redis/store/redis-store.js'
import { joinCluster } from '../../../../lib/index.js'
import { noRedis, startRedis } from '../../../support/redis.js'
import { until } from '../../../support/until.js'

t.test('tasks run if the ACL of Redis excludes the rules', { skip: noRedis }, async (t) => {
  const keys = ['layout', 'data', 'heads', 'due'].map((name) => `~gyre:entities:{jobs}:${name}`)
  const user = ['default', 'on', 'nopass', '+@all', '~*gyre:tokens*', ...keys]
  const server = await startRedis(0, ['--user', ...user])
  const client = new Redis(server.path)
  const logger = { debug() {}, info() {}, warn() {}, error() {} }
  const cluster = await joinCluster({ bind: '127.0.0.1:0', logger })
  t.teardown(async () => {
    await cluster.leave()
    client.disconnect()
    await server.stop()
  })
  let runs = 0
  class Job extends Entity {
    state = {}
    work = new EntityTask(this, 'work', async () => void runs++)
    submit(): void {
      this.work.start()
    }
  }
  const jobs = entities(cluster, 'jobs', Job, { store: redisStore({ client }) })
  await jobs.get('ann').submit()
  await until(() => runs === 1)
  await t.rejects(jobs.tasks.pause(), { code: 'BAD_STORE', message: /NOPERM/ })
})
