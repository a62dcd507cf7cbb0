import knex from 'knex'
import { INDEX, probe } from './kit.js'

const migrations = { directory: `${import.meta.dirname}/migrations` }
const db = knex({ client: 'pg', connection: process.env.DATABASE_URL, migrations })
if (INDEX === 0) await db.migrate.latest()
probe(async () => (await db('users').insert({ name: 'ann' }).returning('name'))[0].name)
