import { type ChildProcess, fork } from 'node:child_process'
import { once } from 'node:events'
import { setTimeout as sleep } from 'node:timers/promises'
import t from 'tap'
import { Entity, entities } from '../../../lib/entities/index.js'
import { joinCluster } from '../../../lib/index.js'
import '../../support/children.js'
import { noPostgres, startPostgres } from '../../support/postgres.js'
import { until } from '../../support/until.js'

const KEYS = Array.from({ length: 150 }, (_, index) => `d${index}`)
const CLIENTS = 10

class Device extends Entity {
  state = {}

  report(): number {
    return 0
  }
}

t.test('canaries on PostgreSQL fail no call', { skip: noPostgres }, async (t) => {
  t.setTimeout(180_000)
  const server = await startPostgres()
  const cluster = await joinCluster({ bind: '127.0.0.1:0' })
  const hosts = new Map<string, ChildProcess>()
  t.teardown(async () => {
    for (const host of hosts.values()) host.kill('SIGKILL')
    await cluster.close()
    await server.stop()
  })
  const devices = entities(cluster, 'devices', Device, { host: false, maxWaitMs: 5_000 })
  const start = async (id: string, release: string): Promise<void> => {
    const args = [id, cluster.self.endpoint, server.url, release]
    hosts.set(id, fork('test/entities/deploys/canary-host.js', args, { execArgv: [] }))
    await once(hosts.get(id)!, 'message')
  }
  for (const id of ['a', 'b', 'c']) await start(id, 'deployed')

  const counts = new Map(KEYS.map((key) => [key, 0]))
  const load = { isWanted: true, slowestMs: 0, errors: [] as string[] }
  const clients = Array.from({ length: CLIENTS }, async (_, client) => {
    for (let turn = client; load.isWanted; turn += CLIENTS, await sleep(30)) {
      const [key, startedAt] = [KEYS[turn % KEYS.length], Date.now()]
      const count = await devices.get(key).report().catch(String)
      load.slowestMs = Math.max(load.slowestMs, Date.now() - startedAt)
      counts.set(key, counts.get(key)! + 1)
      if (count !== counts.get(key)) load.errors.push(`${key}: ${count}`)
    }
  })
  const callEveryKey = (): Promise<void> => {
    const before = new Map(counts)
    return until(() => KEYS.every((key) => counts.get(key)! > before.get(key)! + 1))
  }
  const restart = async (id: string, release: string): Promise<void> => {
    hosts.get(id)!.kill('SIGTERM')
    await once(hosts.get(id)!, 'exit')
    await callEveryKey()
    await start(id, release)
    await until(() => devices.ring.slotOwners.includes(id))
    await devices.ring.settled()
    await callEveryKey()
  }
  const countStored = async (field: string): Promise<number> => {
    const all = await Promise.all(KEYS.map((key) => devices.inspect(key)))
    return all.filter(({ state }) => field in Object(state)).length
  }

  await callEveryKey()
  await restart('a', 'field')
  await restart('a', 'deployed')
  t.same(load.errors, [], 'an added field and its rollback')
  t.ok((await countStored('tags')) > 20, 'the canary has stored its field')

  await restart('a', 'shape')
  const migrated = await countStored('total')
  await restart('b', 'deployed')
  t.ok((await countStored('total')) > migrated, 'the restart has enlarged the canary')
  load.isWanted = false
  await Promise.all(clients)
  t.same(load.errors, [], 'a new version, beside a restart of an old host')
  const calls = [...counts.values()].reduce((sum, count) => sum + count)
  t.comment(`${calls} calls, of which the slowest took ${load.slowestMs} ms`)
})
