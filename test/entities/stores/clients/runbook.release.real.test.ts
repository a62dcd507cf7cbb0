import { setTimeout as sleep } from 'node:timers/promises'
import pg from 'pg'
import t, { type Test } from 'tap'
import { postgresStore } from '../../../../lib/databases/postgres/index.js'
import { redisStore } from '../../../../lib/databases/redis/index.js'
import type { EntityStore } from '../../../../lib/entities/index.js'
import { Endpoint } from '../../../support/endpoint.js'
import { freePort } from '../../../support/free-port.js'
import { guideClient, guidePool } from '../../../support/guide-clients.js'
import { noPostgres, startPostgres } from '../../../support/postgres.js'
import { cluster } from '../../../support/real-cluster.js'
import { noRedis, startRedis } from '../../../support/redis.js'
import { runCommands, serveBackup } from '../../../support/runbook.js'
import { until } from '../../../support/until.js'
import { checkResumed, CounterLoad } from '../counter-load.js'

// Runs the commands of docs/operations/entity-backups.md under load. rewind/restores.release.real.test.ts runs its restores.

/** Starts two hosts under load. Each host has a client of its own. */
async function startLoad(t: Test, connect: () => Promise<EntityStore>) {
  const members = await cluster(t, 2)
  const faults: string[] = []
  for (const member of members) member.on('fault', ({ code }) => void faults.push(code))
  const load = new CounterLoad(t, 'counters', members, await Promise.all(members.map(connect)))
  await load.resumed()
  return { members, faults, load }
}

function poolsAt(t: Test, url: string): () => Promise<EntityStore> {
  return async () => {
    const { pool, close } = await guidePool('pg', url)
    t.teardown(close)
    return postgresStore({ pool })
  }
}

async function checkMove(t: Test, connect: () => Promise<EntityStore>, move: () => Promise<void>) {
  const { faults, load } = await startLoad(t, connect)
  await move()
  await checkResumed(t, [load], 'the move')
  // The hosts look for lost writes every three seconds.
  await sleep(4_000)
  t.same(load.repeated, [], 'no acknowledged call is lost')
  t.notOk(faults.includes('STATE_LOST'), 'no loss is reported')
}

const timeout = 120_000
t.setTimeout(2 * timeout)
t.jobs = 4

t.test('a move of PostgreSQL loses no call', { skip: noPostgres, timeout }, async (t) => {
  const [old, next] = await Promise.all([startPostgres(), startPostgres()])
  t.teardown(() => Promise.all([old.stop(), next.stop()]))
  let target = old
  const { port } = await Endpoint.open(t, () => Number(new URL(target.url).port))
  await checkMove(t, poolsAt(t, `postgres://gyre@127.0.0.1:${port}/postgres`), async () => {
    await runCommands('$OLD_URL', t.testdir(), { OLD_URL: old.url, NEW_URL: next.url })
    await sleep(1_000)
    target = next
    await sleep(2_000)
    await old.down()
  })
})

t.test('a move of Redis loses no call', { skip: noRedis, timeout }, async (t) => {
  const [PORT, NEW_PORT] = [await freePort(), await freePort()]
  const [old, next] = await Promise.all([startRedis(PORT), startRedis(NEW_PORT)])
  t.teardown(() => Promise.all([old.stop(), next.stop()]))
  let target = PORT
  const { port } = await Endpoint.open(t, () => target)
  const connect = async (): Promise<EntityStore> => {
    const { client, close } = await guideClient('ioredis', 'One server', [port])
    t.teardown(close)
    return redisStore({ client })
  }
  await checkMove(t, connect, async () => {
    const hosts = { HOST: '127.0.0.1', NEW_HOST: '127.0.0.1' }
    await runCommands('replicaof', t.testdir(), { ...hosts, PORT, NEW_PORT })
    await sleep(1_000)
    target = NEW_PORT
  })
})

t.test('the restore of Redis fails on a backup without entities', { skip: noRedis }, async (t) => {
  const [cwd, PORT] = [t.testdir(), await freePort()]
  const server = await startRedis(PORT)
  t.teardown(() => server.stop())
  const { client, close } = await guideClient('ioredis', 'One server', [PORT])
  t.teardown(close)
  const table = redisStore({ client }).open({ type: 'carts' } as never)
  await table.commit('ann', undefined, { etag: '1', data: '{}' })
  const variables = { HOST: '127.0.0.1', PORT, BACKUP_PORT: await serveBackup(t, cwd) }
  await t.rejects(runCommands('migrate', cwd, variables))
  t.match(await table.load('ann'), { etag: '1' })
})

t.test('the status names a missing primary key', { skip: noPostgres, timeout }, async (t) => {
  const server = await startPostgres()
  const admin = new pg.Pool({ connectionString: server.url })
  t.teardown(() => admin.end().then(() => server.stop()))
  const { members, load } = await startLoad(t, poolsAt(t, server.url))
  const naming = (): number => {
    return members.filter((one) => /has no primary key/.test(JSON.stringify(one.status()))).length
  }
  const [cwd, env] = [t.testdir(), { DATABASE_URL: server.url }]
  await runCommands('--file=entities.dump', cwd, env)
  await admin.query('alter table gyre_entities drop constraint gyre_entities_pkey')
  await t.resolves(until(() => naming() === 2, 30_000))
  await runCommands('pg_restore --clean', cwd, env)
  await t.resolves(
    until(() => naming() === 0, 30_000),
    "the runbook's restore ends the problem",
  )
  await checkResumed(t, [load], 'the restore')
})
