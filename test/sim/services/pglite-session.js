// Exits with an error, or hangs, if PGlite's single session breaks a correct client.
import assert from 'node:assert/strict'
import { PGlite } from '@electric-sql/pglite'
import { uuid_ossp } from '@electric-sql/pglite/contrib/uuid_ossp'
import { simulate } from 'gyre/sim'
import { Client } from 'pg'
import { servePglite } from './serve-pglite.js'

const db = await PGlite.create({ extensions: { uuid_ossp } })
const valueOf = async (client, query) => Object.values((await client.query(query)).rows[0])[0]

const withClients = (test) =>
  simulate({ nodes: 1 }, async (world) => {
    servePglite(db).listen(5432, 'db.test')
    const clients = [0, 1, 2].map(() => new Client('postgres://app@db.test/app'))
    for (const client of clients) await client.on('error', () => {}).connect()
    return test(clients, world)
  })

// Each connection has its own statements, even if their names have the maximum length.
await withClients(async (clients) => {
  for (const suffix of ['a', 'b', 'a']) {
    for (const [index, client] of clients.entries()) {
      const name = suffix.padStart(63, 'x')
      const query = { name, text: `select $1 || '${suffix}${index}'`, values: ['é'] }
      assert.equal(await valueOf(client, query), `é${suffix}${index}`)
    }
  }
  for (const client of clients) {
    await client.query(`deallocate ${'a'.padStart(63, 'x')}`)
    await client.query(`DEALLOCATE PREPARE "${'b'.padStart(63, 'x')}";`)
  }
  assert.equal(await valueOf(clients[0], 'select count(*) from pg_prepared_statements'), '0')
})

// A startup message may arrive in pieces.
for (const bytes of [3, 20]) {
  const faults = [{ kind: 'fragment', atMs: 0, forMs: 5, with: { bytes } }]
  await simulate({ nodes: 1, faults, limitMs: 5_000 }, async (world) => {
    servePglite(db).listen(5432, 'db.test')
    await world.node(0).run(async () => {
      const client = new Client('postgres://app@db.test/app')
      await client.connect()
      assert.equal(await valueOf(client, 'select 1'), 1)
    })
  })
}

// TypeORM's keys repeat, and do not conflict with the extension that normally provides them.
const keys = () =>
  withClients(async ([client]) => {
    const { rows } = await client.query('select uuid_generate_v4() from generate_series(1, 2)')
    assert.notDeepEqual(rows[0], rows[1])
    await client.query('create extension "uuid-ossp"')
    return rows
  })
assert.deepEqual(await keys(), await keys())

// No timeout closes the session, and the server rolls back the idle transaction.
for (const setting of [
  'idle_in_transaction_session_timeout',
  'IDLE_SESSION_TIMEOUT',
  'transaction_timeout',
]) {
  await withClients(async ([idle, other], world) => {
    await idle.query(`create table notes (a text); set ${setting} = '1s'`)
    await idle.query('insert into notes values ($1)', [setting])
    await idle.query('begin; delete from notes')
    await world.sleep(15_000)
    await assert.rejects(idle.query('commit'))
    assert.equal(await valueOf(other, 'table notes'), setting)
  })
}

// The test's own queries can start a timer, which must not trigger a client's timeout either.
await withClients(async ([idle, other], world) => {
  await other.query('create table notes (a text)')
  await world.sleep(20_000)
  for (let i = 0; i < 3; i++) await db.query('table notes')
  await world.sleep(9_500)
  await idle.query("begin; set local idle_in_transaction_session_timeout = '1s'")
  await world.sleep(5_000)
  assert.equal(await valueOf(other, 'select 1'), 1)
})
await db.close()
