import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import { Redis } from 'ioredis'
import t from 'tap'
import { redisStore } from '../../../lib/databases/redis/index.js'
import { Entity, type EntityStore, entities, exportEntities } from '../../../lib/entities/index.js'
import { freePort } from '../../support/free-port.js'
import { cluster } from '../../support/real-cluster.js'
import { noRedis, startRedis } from '../../support/redis.js'

const COUNT = 700

class Counter extends Entity {
  state = 0
  add(): void {
    this.state++
  }
}

t.test('a listing or an export that could skip keys fails', { skip: noRedis }, async (t) => {
  const port = await freePort()
  const server = await startRedis(port, ['--appendonly', 'yes', '--appendfsync', 'always'])
  const client = new Redis(port, '127.0.0.1')
  const redis = redisStore({ client })
  let dropsFields = false
  const store: EntityStore = {
    open(context) {
      const table = redis.open(context)
      const keys: typeof table.keys = async (request) => {
        const page = await table.keys(request)
        return dropsFields ? { keys: page.keys, cursor: page.cursor as string } : page
      }
      return Object.assign(Object.create(table), { keys })
    },
  }
  const [member] = await cluster(t, 1)
  t.teardown(() => (client.disconnect(), server.stop()))
  const counters = entities(member, 'counters', Counter, { store })
  await Promise.all(Array.from({ length: COUNT }, (_, key) => counters.get(`${key}`).add()))
  const count = async (): Promise<number> => {
    const keys = new Set<string>()
    for await (const key of counters.keys()) keys.add(key)
    return keys.size
  }
  const folder = t.testdir()
  const expectFailures = async (message: RegExp): Promise<void> => {
    await t.rejects(count(), { code: 'BAD_STORE', message })
    const exported = exportEntities(member, 'counters', join(folder, 'counters.jsonl'))
    await t.rejects(exported, { code: 'BACKUP_FAILED', message })
    t.same(readdirSync(folder), [])
  }
  t.equal(await count(), COUNT)
  dropsFields = true
  await expectFailures(/let the custom store pass on all fields/)
  dropsFields = false
  await client.call('ACL', 'SETUSER', 'default', '-info')
  await expectFailures(/add \+info/)
})
