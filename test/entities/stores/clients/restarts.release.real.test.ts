import { fork } from 'node:child_process'
import { once } from 'node:events'
import { appendFileSync, existsSync, readFileSync, writeFileSync } from 'node:fs'
import { connect, createServer, type AddressInfo } from 'node:net'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { Redis } from 'ioredis'
import pg from 'pg'
import t, { type Test } from 'tap'
import { Endpoint } from '../../../support/endpoint.js'
import { freePort } from '../../../support/free-port.js'
import { loadClient, POSTGRES_CLIENTS, REDIS_CLIENTS } from '../../../support/guide-clients.js'
import { noPostgres, startPostgres, type PostgresServer } from '../../../support/postgres.js'
import { noRedis, startRedis } from '../../../support/redis.js'
import { rounds } from '../../../support/rounds.js'
import { until } from '../../../support/until.js'

// Each supported version of each client runs in a process of its own. Every round has a restart and a switchover.

const ROUNDS = rounds(30, 3)

type Library = Parameters<typeof loadClient>[0]

/** Starts a host for each library. The hosts connect to `port`, and use the Redis databases from 1. */
function startHosts(t: Test, libraries: readonly Library[], port: number) {
  const hosts = libraries.map((library, at) => {
    loadClient(library)
    const program = 'test/entities/stores/clients/client-host.ts'
    const child = fork(program, [library, port, at + 1].map(String), {
      execArgv: ['--import=./test/typescript.mjs'],
      stdio: ['ignore', 'ignore', 'pipe', 'ipc'],
    })
    t.teardown(() => void child.kill('SIGKILL'))
    let stderr = ''
    child.stderr!.on('data', (text) => (stderr += text))
    const exit = once(child, 'close').then(([code]) => ({ code, stderr: stderr.slice(-2_000) }))
    return { library, child, exit, stderr: () => stderr }
  })
  return {
    /** Waits until every key of every host accepts calls again, and checks that no host has lost a call. */
    async resume(event: string): Promise<void> {
      const reports = hosts.map(({ child, exit }) => {
        child.send('resume', () => {})
        return Promise.race([new Promise((resolve) => child.once('message', resolve)), exit])
      })
      for (const [at, report] of (await Promise.all(reports)).entries()) {
        const expected = { repeated: [], isLossReported: false }
        t.strictSame(report, expected, `${libraries[at]} survives ${event}`)
      }
      if (!t.passing()) throw new Error(`a host has not survived ${event}`)
    },
    async stop(): Promise<void> {
      for (const { child } of hosts) child.send('stop', () => {})
      for (const { library, exit, stderr } of hosts) {
        const running = sleep(30_000, { code: 'running' }, { ref: false })
        t.equal((await Promise.race([exit, running])).code, 0, `${library} leaves nothing open`)
        const warnings = stderr().match(/upgrade to postgres\.js|CLIENT INFO/g) ?? []
        t.equal(warnings.length, library === 'postgres-3' ? 1 : 0, `the warnings of ${library}`)
      }
    },
  }
}

async function sql({ url }: PostgresServer, text: string): Promise<any[]> {
  const client = new pg.Client(url).on('error', () => {})
  await client.connect()
  return (await client.query(text).finally(() => client.end())).rows
}

/** A fast shutdown sends all of the log to the standby. */
async function shutDown(server: PostgresServer): Promise<void> {
  const file = join(server.dir, 'data', 'postmaster.pid')
  process.kill(Number.parseInt(readFileSync(file, 'utf8')), 'SIGINT')
  await until(() => !existsSync(file))
  await server.down()
}

async function setReadOnly(server: PostgresServer, isOn: boolean): Promise<void> {
  await sql(server, `alter system set default_transaction_read_only = ${isOn}`)
  await sql(server, 'select pg_reload_conf()')
}

const timeout = 120_000 + ROUNDS * 60_000
t.setTimeout(timeout)
t.jobs = 3

t.test('every client of PostgreSQL survives', { skip: noPostgres, timeout }, async (t) => {
  const settings = { wal_keep_size: '1GB', wal_retrieve_retry_interval: 200 }
  let primary = await startPostgres(undefined, settings)
  let standby = await startPostgres(primary, settings)
  let target = primary
  const { port } = await Endpoint.open(t, () => Number(new URL(target.url).port))
  t.teardown(() => Promise.all([primary.stop(), standby.stop()]))
  const hosts = startHosts(t, POSTGRES_CLIENTS, port)
  await hosts.resume('its start')
  for (let round = 1; round <= ROUNDS; round++) {
    await (round % 2 === 0 ? primary.down() : shutDown(primary))
    await primary.up()
    await hosts.resume(`restart ${round}`)

    const streaming = "select from pg_stat_replication where state = 'streaming'"
    await until(async () => (await sql(primary, streaming)).length === 1)
    // A managed service first rejects writes, and ends the sessions that the clients keep opening.
    await setReadOnly(primary, true)
    for (let wave = 0; wave < 10; wave++) {
      await sleep(100)
      await sql(
        primary,
        "select pg_terminate_backend(pid) from pg_stat_activity where backend_type = 'client backend' and pid <> pg_backend_pid()",
      )
    }
    await shutDown(primary)
    await standby.promote()
    await setReadOnly(standby, false)
    // For a second, the address leads to the old primary, which keeps those connections as a standby.
    writeFileSync(join(primary.dir, 'data', 'standby.signal'), '')
    appendFileSync(
      join(primary.dir, 'data', 'postgresql.auto.conf'),
      `primary_conninfo = '${standby.url}'\n`,
    )
    await primary.up()
    await sleep(1_000)
    ;[primary, standby, target] = [standby, primary, standby]
    await hosts.resume(`switchover ${round}`)
  }
  for (const library of POSTGRES_CLIENTS) {
    const sessions = `select from pg_stat_activity where application_name = '${library}'`
    const count = (await sql(primary, sessions)).length + (await sql(standby, sessions)).length
    t.ok(count >= 1 && count <= 10, `${library} has ${count} sessions`)
  }
  await hosts.stop()
})

t.test(
  'a server may end a session in the packet of its greeting',
  { skip: noPostgres, timeout },
  async (t) => {
    const server = await startPostgres()
    t.teardown(() => server.stop())
    const fields = 'SFATAL\0C57P01\0Mterminating connection due to administrator command\0\0'
    const termination = Buffer.from(`E\0\0\0${String.fromCharCode(4 + fields.length)}${fields}`)
    // The first three sessions of each host end. The startup message contains the name of its library.
    const sessions = new Map<string, number>()
    const proxy = createServer((near) => {
      const far = connect(Number(new URL(server.url).port), '127.0.0.1')
      for (const side of [near, far]) side.on('error', () => {})
      near.pipe(far)
      near.once('data', (startup) => {
        const [name] = /(?<=application_name\0)[\w-]+/.exec(String(startup))!
        sessions.set(name, (sessions.get(name) ?? 0) + 1)
        if (sessions.get(name)! > 3) return void far.pipe(near)
        far.on('data', (data: Buffer) => {
          const isGreetingComplete = data.includes('Z\0\0\0\x05I')
          if (isGreetingComplete) near.end(Buffer.concat([data, termination]))
          else near.write(data)
          if (isGreetingComplete) far.destroy()
        })
      })
    }).listen(0, '127.0.0.1')
    await once(proxy, 'listening')
    t.teardown(() => void proxy.close())
    const hosts = startHosts(t, POSTGRES_CLIENTS, (proxy.address() as AddressInfo).port)
    await hosts.resume('three ended sessions')
    t.ok(POSTGRES_CLIENTS.every((library) => sessions.get(library)! > 3))
    await hosts.stop()
  },
)

async function startServer(t: Test) {
  const port = await freePort()
  const server = await startRedis(port, ['--repl-diskless-sync-delay', '0'])
  const admin = new Redis(server.path, { retryStrategy: () => 50, maxRetriesPerRequest: null })
  t.teardown(() => server.stop().then(() => admin.disconnect()))
  return { ...server, port, admin: admin.on('error', () => {}) }
}

/** Returns the connections of the hosts to a server. */
async function connectionsOf(admin: Redis): Promise<{ id: string; database: string }[]> {
  const list = String(await admin.call('client', 'list', 'type', 'normal'))
  return [...list.matchAll(/^id=(\d+) .* db=([1-9])/gm)].map(([, id, database]) => ({
    id,
    database,
  }))
}

t.test('every client of Redis survives', { skip: noRedis, timeout }, async (t) => {
  let [primary, replica] = [await startServer(t), await startServer(t)]
  await replica.admin.replicaof('127.0.0.1', primary.port)
  let target = primary
  const { port } = await Endpoint.open(t, () => target.port)
  const hosts = startHosts(t, REDIS_CLIENTS, port)
  await hosts.resume('its start')
  await primary.admin.call('client', 'pause', 3_500)
  await sleep(3_500)
  await hosts.resume('a stall')
  for (let round = 1; round <= ROUNDS; round++) {
    await primary.restart()
    await hosts.resume(`restart ${round}`)

    const isInSync = /aof_rewrite_in_progress:0\s+aof_rewrite_scheduled:0[^]*link_status:up/
    await until(async () => isInSync.test(await replica.admin.info()))
    await until(async () => /state=online/.test(await primary.admin.info()))
    await primary.admin.failover()
    await until(async () => /role:master/.test(await replica.admin.info()))
    await sleep(1_000)
    ;[primary, replica, target] = [replica, primary, replica]
    await hosts.resume(`switchover ${round}`)
  }
  // The application's connections may still lead to the replica. They reconnect, and gyre returns to them.
  const stranded = new Set((await connectionsOf(replica.admin)).map(({ database }) => database))
  const spares = (await connectionsOf(primary.admin)).filter((one) => stranded.has(one.database))
  await replica.admin.call('client', 'kill', 'type', 'normal')
  const databases = async (): Promise<string> => {
    const lists = await Promise.all([primary, replica].map(({ admin }) => connectionsOf(admin)))
    const found = lists.flat().map(({ database }) => database)
    return found.sort().join('')
  }
  // A host also has one connection while its client is reconnecting, but that connection is the spare.
  const hasReturned = async (): Promise<boolean> => {
    const ids = new Set((await connectionsOf(primary.admin)).map(({ id }) => id))
    return !spares.some(({ id }) => ids.has(id)) && (await databases()) === '12345'
  }
  await t.resolves(until(hasReturned, 30_000), 'each host closes its spare')
  await hosts.resume('the return to its client')
  t.equal(await databases(), '12345', 'each host has one connection')
  t.equal(await primary.admin.dbsize(), 0, 'no host has written to database 0')
  await hosts.stop()
})
