import { attempt } from '../../base/attempt.js'
import { GyreError, badOption, errorMessage } from '../../base/error.js'

/** An open database from `node:sqlite`, `better-sqlite3` or `bun:sqlite`. */
export interface SqliteDatabase {
  /** Runs an SQL statement. */
  exec(sql: string): unknown
  /** Compiles an SQL statement. The methods of the result must be synchronous. */
  prepare(sql: string): {
    run(...values: unknown[]): unknown
    all(...values: unknown[]): unknown[]
  }
}

export type Statement = ReturnType<SqliteDatabase['prepare']>

/** A database that the store has opened, and must therefore close. */
export interface OwnedDatabase extends SqliteDatabase {
  close(): void
}

/** The names of the result codes that the store handles, by their number in SQLite's C interface. */
const RESULT_NAMES: Readonly<Record<number, string>> = {
  5: 'BUSY',
  11: 'CORRUPT',
  13: 'FULL',
  18: 'TOOBIG',
  19: 'CONSTRAINT',
}

/** The extended result codes, as numbers and as names, for a file that could not be extended. */
const GROWTH_ERRORS: ReadonlySet<unknown> = new Set([
  778,
  'SQLITE_IOERR_WRITE',
  4874,
  'SQLITE_IOERR_SHMSIZE',
])

interface DriverError {
  readonly errcode?: number
  readonly code?: string
}

/** @throws GyreError `BAD_OPTION` without `node:sqlite`; `BAD_STORE` */
export function openFile(path: string): OwnedDatabase {
  // Unlike an import, this call also loads and bundles on runtimes that lack the module.
  const sqlite = process.getBuiltinModule?.('node:sqlite') as
    | { readonly DatabaseSync: new (path: string) => OwnedDatabase }
    | undefined
  if (sqlite === undefined) {
    throw badOption(
      `cannot open the SQLite file "${path}" because this runtime lacks node:sqlite; use Node.js 26 without --no-experimental-sqlite, or on Bun, import Database from bun:sqlite and call sqliteStore(new Database(file))`,
    )
  }
  try {
    return new sqlite.DatabaseSync(path)
  } catch (error) {
    throw new GyreError(
      'BAD_STORE',
      `cannot open the SQLite file "${path}": ${errorMessage(error)}; check that its folder exists and is writable`,
      { cause: error },
    )
  }
}

/** Returns the rows of a query as arrays. A driver can be configured to return arrays or objects. */
export function select<Row extends unknown[]>(statement: Statement, ...values: unknown[]): Row[] {
  return statement.all(...values).map((row) => Object.values(row as object) as Row)
}

/** Returns the name of an error's primary result code, such as `BUSY` for `SQLITE_BUSY_RECOVERY`. */
export function resultName(error: unknown): string | undefined {
  const { errcode, code } = Object(error) as DriverError
  // `node:sqlite` reports the number of the extended code, and the other drivers report its name.
  return errcode === undefined ? String(code).split('_')[1] : RESULT_NAMES[errcode & 0xff]
}

/** Whether an error is one that a full disk or an exhausted quota causes. */
export function isOutOfSpace(error: unknown): boolean {
  const { errcode, code } = Object(error) as DriverError
  return resultName(error) === 'FULL' || GROWTH_ERRORS.has(errcode ?? code)
}

/** Runs `work` in a transaction, which is committed if `work` returns and rolled back otherwise. */
export function transact<T>(database: SqliteDatabase, mode: TransactionMode, work: () => T): T {
  // If this statement fails, an open transaction is the application's, and must not be rolled back.
  database.exec(`begin ${mode}`)
  try {
    const result = work()
    database.exec('commit')
    return result
  } catch (error) {
    // This fails if SQLite has already rolled back, as it can after a full disk or an I/O error.
    attempt(() => database.exec('rollback'))
    throw error
  }
}

/** A deferred transaction reads a snapshot. An immediate transaction starts with the write lock. */
export type TransactionMode = 'deferred' | 'immediate'
