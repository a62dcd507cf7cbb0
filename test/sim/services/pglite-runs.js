// Runs two simulations with one database, and prints what each run finds in the database.
import assert from 'node:assert/strict'
import { PGlite } from '@electric-sql/pglite'
import { pgcrypto } from '@electric-sql/pglite/contrib/pgcrypto'
import { simulate } from 'gyre/sim'
import { Client } from 'pg'
import { servePglite } from './serve-pglite.js'

const db = await PGlite.create({ extensions: { pgcrypto } })
await db.exec('create schema fixtures; create table fixtures.ids as select generate_series(1, 3)')
const ids = new Set()
for (const seed of [1, 2]) {
  await simulate({ nodes: 1, seed }, async () => {
    servePglite(db).listen(5432, 'db.test')
    const client = new Client('postgres://app@db.test/app')
    await client.connect()
    await client.query('create schema migrations')
    await client.query('create extension pgcrypto')
    ids.add((await client.query('select gen_random_uuid() as id')).rows[0].id)
    // With `rows`, the client sends Flush instead of Sync.
    console.log((await client.query({ text: 'table fixtures.ids', rows: 2 })).rows.length)
    await client.end()
  })
}
assert.equal(ids.size, 1, 'the random ids do not repeat')
await db.close()
