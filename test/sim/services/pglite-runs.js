// Runs two simulations with one database, and prints what each run finds in the database.
import { PGlite } from '@electric-sql/pglite'
import { simulate } from 'gyre/sim'
import { Client } from 'pg'
import { servePglite } from './serve-pglite.js'

const db = await PGlite.create()
await db.exec('create schema fixtures; create table fixtures.ids as select generate_series(1, 3)')
for (const seed of [1, 2]) {
  await simulate({ nodes: 1, seed }, async () => {
    servePglite(db).listen(5432, 'db.test')
    const client = new Client('postgres://app@db.test/app')
    await client.connect()
    await client.query('create schema migrations')
    // With `rows`, the client sends Flush instead of Sync.
    console.log((await client.query({ text: 'table fixtures.ids', rows: 2 })).rows.length)
    await client.end()
  })
}
await db.close()
