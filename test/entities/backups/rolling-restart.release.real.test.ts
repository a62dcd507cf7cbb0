import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import pg from 'pg'
import t from 'tap'
import { postgresStore } from '../../../lib/databases/postgres/index.js'
import { backupServiceOf, exportToFile } from '../../../lib/entities/backups/index.js'
import { entities, memoryStore } from '../../../lib/entities/index.js'
import { joinCluster } from '../../../lib/index.js'
import { Account } from '../../support/accounts.js'
import { noPostgres, startPostgres } from '../../support/postgres.js'
import { until } from '../../support/until.js'

const KEYS = Array.from({ length: 9_000 }, (_, index) => `key-${index}`).sort()

for (const system of ['memory', 'postgres']) {
  const skip = system === 'postgres' && noPostgres
  t.test(`a listing and an export span a rolling restart (${system})`, { skip }, async (t) => {
    t.setTimeout(300_000)
    const server = system === 'postgres' ? await startPostgres() : undefined
    const pool = server && new pg.Pool({ connectionString: server.url }).on('error', () => {})
    t.teardown(() => pool?.end().then(() => server?.stop()))
    const seeds: string[] = []
    const start = async (host: boolean) => {
      const cluster = await joinCluster({ bind: '127.0.0.1:0', seeds: [...seeds], profile: 'wan' })
      t.teardown(() => cluster.close())
      const store = pool ? postgresStore({ query: pool.query.bind(pool) }) : memoryStore()
      const carts = entities(
        cluster,
        'carts',
        Account,
        host ? { store, env: {} } : { host, env: {} },
      )
      return { cluster, carts }
    }
    const reader = await start(false)
    seeds.push(reader.cluster.self.endpoint)
    const hosts = [await start(true), await start(true), await start(true)]
    for (let at = 0; at < KEYS.length; at += 500) {
      await Promise.all(KEYS.slice(at, at + 500).map((key) => reader.carts.get(key).add('tea')))
    }

    // Each scan starts the restart of one host, and reads on while the host leaves.
    let restarting = Promise.resolve()
    let restarts = 0
    const restartOldest = async (): Promise<void> => {
      await restarting
      restarting = (async () => {
        await hosts.shift()!.cluster.leave()
        const host = await start(true)
        await until(() => host.cluster.readiness().ready, 60_000)
        hosts.push(host)
        restarts++
      })()
    }
    const listed: string[] = []
    for await (const key of reader.carts.keys()) {
      if (listed.push(key) % 2_000 === 1) await restartOldest()
    }
    t.ok(restarts >= 3, `${restarts} hosts have been replaced during the listing`)
    t.same(listed.sort(), KEYS)

    await restarting
    const service = backupServiceOf(reader.cluster, 'carts')
    let pages = (restarts = 0)
    const read: typeof service.read = async (request) => {
      if (++pages % 3 === 0 && pages <= 12) await restartOldest()
      return service.read(request)
    }
    const file = join(t.testdir(), 'carts.jsonl')
    await exportToFile({ ...service, read }, 'carts', file, {})
    t.ok(restarts >= 3, `${restarts} hosts have been replaced during the export`)
    t.same(
      readFileSync(file, 'utf8')
        .match(/key-\d+/g)!
        .sort(),
      KEYS,
    )
    await restarting
  })
}
