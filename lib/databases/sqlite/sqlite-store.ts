import { resolve } from 'node:path'
import { badOption, type GyreError } from '../../base/error.js'
import { checkOptionNames, formatValue } from '../../base/option-validation.js'
import { BatchedTable, resolveTimeout } from '../batching/index.js'
import type { EntityStore, EntityStoreContext } from '../../entities/stores/entity-store.js'
import { openFile, type SqliteDatabase } from './driver.js'
import { SqliteConnection } from './sqlite-connection.js'
import { SqliteRows } from './sqlite-rows.js'

export interface SqliteStoreOptions {
  /**
   * Name of the entity table. It may contain letters, digits and underscores. A missing table is
   * created automatically.
   * @default 'gyre_entities'
   */
  readonly table?: string | undefined
  /**
   * How long a request may wait for earlier requests, and then how long it may wait for another
   * process's lock, in milliseconds. The range is 1 to 600,000.
   * @default 5,000
   */
  readonly timeoutMs?: number | undefined
}

/** A connection, and the open entity types that use it. */
interface ConnectionUse {
  readonly connection: SqliteConnection
  readonly types: Set<EntityStoreContext>
}

/**
 * Creates an entity store in a SQLite database, which all the processes of one host can share. A
 * call is acknowledged once its commit is on the disk, and concurrent commits share one transaction.
 *
 * If `database` is a file name, the store opens or creates the file with `node:sqlite`, and closes
 * it after its last entity type has closed. An open database stays open. The store changes its
 * settings, so do not use the same connection for other queries.
 *
 * @example
 * const carts = entities(cluster, 'carts', Cart, { store: sqliteStore('data.db') })
 *
 * @throws GyreError `BAD_OPTION`, also for a temporary database, or if the runtime lacks `node:sqlite`;
 * `BAD_STORE` if the database cannot be opened or is read-only
 */
export function sqliteStore(
  database: string | SqliteDatabase,
  options: SqliteStoreOptions = {},
): EntityStore {
  checkDatabase(database)
  checkOptionNames({ table: true, timeoutMs: true }, options)
  const { table = 'gyre_entities' } = options
  if (typeof table !== 'string' || !/^[a-z_]\w*$/i.test(table)) {
    throw badOption(`table: expected an SQL table name, got ${formatValue(table)}`)
  }
  const timeoutMs = resolveTimeout(options.timeoutMs)
  // The file may be opened again after the working directory has changed.
  const isPath = typeof database === 'string' && database !== ':memory:'
  const source = isPath ? resolve(database) : database
  let current: ConnectionUse | undefined = connect(source, table, timeoutMs)
  const store: EntityStore = {
    // The path is left out, because the processes of one host can reach a file by different paths.
    description: `the SQLite table ${table}`,
    shared: true,
    open({ type, cluster, ring }) {
      const use = (current ??= connect(source, table, timeoutMs))
      const context = { type, cluster, ring }
      use.types.add(context)
      const close = (): void => {
        if (!use.types.delete(context) || use.types.size > 0 || !isPath) return
        current = undefined
        use.connection.close()
      }
      const rows = new SqliteRows(use.connection, type)
      return Object.assign(new BatchedTable(rows, timeoutMs), { close })
    },
  }
  return { ...store, builtInOpen: store.open }
}

function checkDatabase(database: string | SqliteDatabase): void {
  // SQLite would treat an empty name as a temporary database, which loses all data.
  if (typeof database === 'string' && database !== '') return
  const { exec, prepare } = Object(database) as Partial<SqliteDatabase>
  if (typeof exec === 'function' && typeof prepare === 'function') return
  throw badOption(
    `database: expected a file name, or an open database from node:sqlite, better-sqlite3 or bun:sqlite, got ${formatValue(database)}`,
  )
}

function connect(source: string | SqliteDatabase, table: string, timeoutMs: number): ConnectionUse {
  const types = new Set<EntityStoreContext>()
  const fault = (error: GyreError): void => {
    const ringByMember = new Map([...types].map(({ cluster, ring }) => [cluster, ring]))
    // A script that only reads or writes rows can open a table without a ring.
    for (const ring of ringByMember.values()) ring?.peers.fault(error)
  }
  if (typeof source !== 'string') {
    return { connection: new SqliteConnection(source, table, timeoutMs, { fault }), types }
  }
  const file = openFile(source)
  try {
    const owner = { fault, close: () => file.close() }
    return { connection: new SqliteConnection(file, table, timeoutMs, owner), types }
  } catch (error) {
    file.close()
    throw error
  }
}
