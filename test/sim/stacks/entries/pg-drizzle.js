import { drizzle } from 'drizzle-orm/node-postgres'
import { migrate } from 'drizzle-orm/node-postgres/migrator'
import { pgTable, serial, text } from 'drizzle-orm/pg-core'
import { INDEX, probe } from './kit.js'

const db = drizzle(process.env.DATABASE_URL)
const users = pgTable('users', { id: serial(), name: text() })
if (INDEX === 0) await migrate(db, { migrationsFolder: `${import.meta.dirname}/drizzle` })
const insert = (transaction) => transaction.insert(users).values({ name: 'ann' }).returning()
probe(async () => (await db.transaction(insert))[0].name)
