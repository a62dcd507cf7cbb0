import { type EntityStore, memoryStore } from 'gyre/entities'
import { postgresStore } from 'gyre/postgres'
import { sqliteStore } from 'gyre/sqlite'

/**
 * Opens the store that a setting names. All processes must use the same store.
 *
 * - `data.db`, or another file name that ends in `.db`: SQLite, for the processes of one host.
 * - `postgres://…`: PostgreSQL, for any number of hosts.
 * - `memory`: The memory of two processes, for any number of hosts. The data is lost if both stop.
 */
export async function openStore(setting: string): Promise<EntityStore> {
  if (setting === 'memory') return memoryStore()
  if (/^postgres(ql)?:\/\//.test(setting)) return openPostgres(setting)
  if (setting.endsWith('.db')) return openSqlite(setting)
  throw new Error('expected the store to be FILE.db, a postgres:// URL or "memory"')
}

async function openSqlite(file: string): Promise<EntityStore> {
  if (process.getBuiltinModule('node:sqlite') !== undefined) return sqliteStore(file)
  // Node.js 20 has no built-in SQLite.
  const Database = await load('better-sqlite3', 12)
  return sqliteStore(new Database(file))
}

async function openPostgres(connectionString: string): Promise<EntityStore> {
  const { Pool } = await load('pg', 8)
  // Without the timeout, attempts to connect to a hung server could occupy the pool for minutes.
  const pool = new Pool({ connectionString, connectionTimeoutMillis: 2_000, allowExitOnIdle: true })
  return postgresStore({ pool })
}

/** Imports a driver that only some stores need, and that bundlers therefore leave out. */
async function load(name: string, version: number) {
  try {
    return (await import(/* webpackIgnore: true */ name)).default
  } catch (cause) {
    throw new Error(`the store needs a driver; run: npm install ${name}@${version}`, { cause })
  }
}
