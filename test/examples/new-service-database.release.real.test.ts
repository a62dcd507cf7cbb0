import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { chmodSync, chownSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import pg from 'pg'
import t from 'tap'
import { newKey } from '../../lib/index.js'
import { compileService } from '../deploy/platforms/new-service.js'
import { freePort } from '../support/free-port.js'
import { noPostgres, startPostgres } from '../support/postgres.js'
import { until } from '../support/until.js'

// Starts processes of the entity template with mistakes in their access to a real PostgreSQL server.

const USERS = 20
const CLUSTER_KEY = newKey()
const noOpenssl = spawnSync('openssl', ['version']).status !== 0 && 'openssl is not installed'
const options = { skip: noPostgres ?? noOpenssl, timeout: 300_000 }
t.setTimeout(900_000)
const dir = t.testdir()
compileService(dir)

/** Starts a server with a private certificate, on which the role `app` needs a password. */
async function startDatabase(t) {
  const server = await startPostgres()
  t.teardown(() => server.stop())
  const sql = async (text) => {
    const client = new pg.Client(server.url)
    await client.connect()
    return client.query(text).finally(() => client.end())
  }
  const [key, certificate] = ['key', 'crt'].map((end) => join(server.dir, `data/server.${end}`))
  const request = 'req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=localhost'
  spawnSync('openssl', [...request.split(' '), '-keyout', key, '-out', certificate])
  const { uid, gid } = statSync(server.dir)
  chownSync(key, uid, gid)
  chmodSync(key, 0o600)
  const rules = "values ('host all app all scram-sha-256'), ('host all gyre all trust')"
  await sql(`copy (${rules}) to '${server.dir}/data/pg_hba.conf'`)
  await sql("create role app login password 'secret'; grant create on schema public to app")
  await sql('alter system set ssl = on')
  await server.down()
  await server.up()
  const urlOf = (password, query = `sslmode=verify-full&sslrootcert=${certificate}`) =>
    `postgres://app:${password}@localhost:${new URL(server.url).port}/postgres?${query}`
  return { ...server, sql, urlOf }
}

async function start(t, variables) {
  const env = { CLUSTER_KEY, PORT: '0', ...variables }
  const child = spawn(process.execPath, [join(dir, 'main.js')], { env })
  const exited = once(child, 'exit')
  t.teardown(() => child.kill('SIGKILL'))
  let output = ''
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (text) => (output += text))
  await until(() => output.includes('listening on')).catch(() => Promise.reject(new Error(output)))
  const get = async (path) => {
    const response = await fetch(/listening on (\S+);/.exec(output)[1] + path)
    return { status: response.status, text: await response.text() }
  }
  const isReady = async () => (await get('/readyz')).status === 200
  return { get, isReady, output: () => output, stop: () => (child.kill(), exited) }
}

/** Returns whether a process passes its readiness check within a few seconds. */
const becomesReady = ({ isReady }) =>
  until(isReady, 3_000).then(
    () => true,
    () => false,
  )

t.test('a rollout stops at a process that cannot log in, and fails no call', options, async (t) => {
  const { urlOf } = await startDatabase(t)
  const binds = []
  for (let n = 0; n < 3; n++) binds.push(`127.0.0.1:${await freePort()}`)
  // As with the manifest's DNS name, a process can find its peers without the database.
  const startAt = (n, STORE) => start(t, { STORE, BIND: binds[n], SEEDS: binds.join() })
  const running = await Promise.all([0, 1, 2].map((n) => startAt(n, urlOf('secret'))))
  for (const { isReady } of running) await until(isReady)

  const failures = []
  const finished = new AbortController()
  let visits = 0
  const load = (async () => {
    for (; !finished.signal.aborted; visits++, await sleep(20)) {
      const { text } = await running[Math.floor(visits / 7) % 2].get(
        `/visits/user-${visits % USERS}`,
      )
      if (text !== `${Math.floor(visits / USERS) + 1}\n`) failures.push(text)
    }
  })()

  for (const [STORE, cause] of [
    [urlOf('typo'), /password authentication failed for user "app"/],
    [urlOf('secret', 'sslmode=verify-full'), /self-signed certificate/],
  ]) {
    t.same(await running[2].stop(), [0, null])
    const { get, output } = (running[2] = await startAt(2, STORE))
    const before = visits
    t.equal(await becomesReady(running[2]), false)
    await until(() => visits > before + USERS)
    t.match(output(), cause)
    t.equal(output().split('cannot use the database').length, 2, 'the cause is logged once')
    t.notMatch(output(), /typo|secret/)
    t.match(await get('/readyz'), { status: 503, text: /could not use its database/ })
    t.equal((await get('/healthz')).status, 200)
  }
  t.same(await running[2].stop(), [0, null])
  await until((await startAt(2, urlOf('secret'))).isReady)
  finished.abort()
  await load
  t.same(failures, [], `${visits} calls`)
})

t.test('a process waits until it can write, and then stays ready', options, async (t) => {
  const database = await startDatabase(t)
  await database.sql('revoke create on schema public from app')
  await database.sql('alter role app set default_transaction_read_only = on')
  await database.down()
  const service = await start(t, { STORE: database.urlOf('secret') })
  const waitsBecause = async (cause) => {
    await until(() => cause.test(service.output()))
    t.equal(await service.isReady(), false, String(cause))
  }
  await waitsBecause(/cannot use the database: .*ECONNREFUSED/)
  await database.up()
  await waitsBecause(/read-only transaction/)
  await database.sql('alter role app reset all')
  await waitsBecause(/permission denied for schema public/)
  await database.sql('grant create on schema public to app')
  await until(service.isReady)
  t.same(await service.get('/visits/ada'), { status: 200, text: '1\n' })

  await database.sql('revoke create on schema public from app')
  const next = await start(t, { STORE: database.urlOf('secret') })
  t.equal((await next.get('/visits/ada')).text, '2\n', 'existing tables need no such permission')

  await database.sql('revoke all on gyre_seeds from app')
  const blind = await start(t, { STORE: database.urlOf('secret') })
  await until(() => /cannot use the database: .*gyre_seeds/.test(blind.output()))
  t.notOk(await blind.isReady(), 'a process that cannot register among the seeds waits too')

  await database.down()
  await until(() => /cannot reach the database/.test(service.output()))
  t.ok(await service.isReady())
  t.equal((await service.get('/healthz')).status, 200)
})

t.test("a database's error reaches the log, but not the visitor", options, async (t) => {
  const database = await startDatabase(t)
  const service = await start(t, { STORE: database.urlOf('secret') })
  await until(service.isReady)
  await database.sql("alter table gyre_entities add constraint no_bob check (key <> 'bob')")
  t.equal((await service.get('/visits/bob')).text, 'the request failed\n')
  await until(() => /cannot count a visit: .*no_bob/.test(service.output()))
})
