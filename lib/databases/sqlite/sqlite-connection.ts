import { randomUUID } from 'node:crypto'
import { GyreError, badOption, errorMessage } from '../../base/error.js'
import { newerLayoutError } from '../batching/index.js'
import { Checkpointer } from './checkpointer.js'
import { DatabaseFiles } from './database-files.js'
import {
  isOutOfSpace,
  resultName,
  select,
  transact,
  type SqliteDatabase,
  type Statement,
  type TransactionMode,
} from './driver.js'
import { TransactionQueue } from './transaction-queue.js'

/** The version of the storage layout, which docs/reference/storage-layout.md describes. */
const LAYOUT = '1'

const SETTINGS = [
  // Readers then never wait for a writer, and a commit needs only one write to the disk.
  'journal_mode = wal',
  // With a write-ahead log, `extra` equals `full`. It is also durable if the log is unavailable.
  'synchronous = extra',
  // On macOS, a plain fsync leaves the data in the drive's volatile cache.
  'fullfsync = on',
]

/** The compiled statements for one entity table. */
export type Statements = Readonly<
  Record<'layout' | 'load' | 'etag' | 'write' | 'delete' | 'due' | 'keys' | 'search', Statement>
>

/** The results of a connection's setup. */
interface Setup {
  readonly statements: Statements
  readonly checkpointer: Checkpointer
}

/** The store that uses a connection. */
interface ConnectionOwner {
  readonly fault: (error: GyreError) => void
  /** Closes the database. It is undefined if the application has opened the database. */
  readonly close?: () => void
}

/** One connection to a SQLite database, which the entity types of a store share. */
export class SqliteConnection {
  /** Runs jobs that read the latest commit. They do not wait for a writer. */
  readonly reads: TransactionQueue<Statements>
  readonly writes: TransactionQueue<Statements>
  private readonly database: SqliteDatabase
  private readonly table: string
  private readonly owner: ConnectionOwner
  private files: DatabaseFiles | undefined
  private setup: Setup | undefined
  private loss: GyreError | undefined

  /** @throws GyreError `BAD_OPTION`, `BAD_STORE` */
  constructor(database: SqliteDatabase, table: string, timeoutMs: number, owner: ConnectionOwner) {
    this.database = database
    this.table = table
    this.owner = owner
    this.reads = new TransactionQueue((work) => this.run('deferred', work), timeoutMs)
    this.writes = new TransactionQueue((work) => this.run('immediate', work), timeoutMs)
    try {
      this.disableBlocking()
      this.setup = this.setUp()
    } catch (error) {
      // If another process holds the lock or the disk is full, each transaction repeats the setup.
      if (resultName(error) !== 'BUSY' && !isOutOfSpace(error)) throw this.explain(error)
    }
  }

  close(): void {
    if (this.loss === undefined) this.owner.close?.()
  }

  /** Adds the table's name and advice to an error of the driver. */
  explain(error: unknown): GyreError {
    if (error instanceof GyreError) return error
    return new GyreError(
      'BAD_STORE',
      `cannot use the SQLite table ${this.table}: ${errorMessage(error)}; check that the file is a writable SQLite database on a local disk with free space, and that no other code uses or has closed the store's connection`,
      { cause: error },
    )
  }

  private run<T>(mode: TransactionMode, work: (statements: Statements) => T): T {
    // A write through outdated files could damage what other processes have committed since.
    this.checkFiles()
    const { statements, checkpointer } = (this.setup ??= this.setUp())
    const result = transact(this.database, mode, () => {
      this.checkLayout(statements.layout)
      return work(statements)
    })
    if (mode === 'deferred') return result
    this.checkFiles()
    checkpointer.runIfDue()
    return result
  }

  private checkFiles(): void {
    if (this.loss !== undefined) throw this.loss
    this.loss = this.files?.findLoss()
    if (this.loss === undefined) return
    // Closing copies the open log to the database, and deletes whichever file has the log's name. Now,
    // that saves the commits of a deleted log. Later, it could destroy the commits of a new process.
    this.owner.close?.()
    this.owner.fault(this.loss)
    throw this.loss
  }

  private disableBlocking(): void {
    // The package `sqlite3` has the same methods, but passes its results to callbacks.
    if (Array.isArray(this.database.prepare('pragma busy_timeout = 0').all())) return
    throw badOption(
      'database: expected a database from node:sqlite, better-sqlite3 or bun:sqlite, got one with an asynchronous interface',
    )
  }

  private setUp(): Setup {
    const { database } = this
    const files = (this.files ??= new DatabaseFiles(database))
    for (const setting of SETTINGS) database.exec(`pragma ${setting}`)
    const checkpointer = new Checkpointer(database, files, this.owner.fault)
    // If a process was killed before it flushed its last commit, SQLite can recover that commit from
    // the kernel's cache. Both branches flush the whole log, so that every visible row is durable.
    let statements: Statements
    try {
      statements = this.openTable({ writesLayout: true })
      files.addLog()
    } catch (error) {
      if (!isOutOfSpace(error)) throw error
      statements = this.openTable({ writesLayout: false })
      files.addLog()
      files.flushLog()
    }
    return { statements, checkpointer }
  }

  private openTable({ writesLayout }: { readonly writesLayout: boolean }): Statements {
    const { database } = this
    const table = `"${this.table}"`
    return transact(database, 'immediate', () => {
      // `data` comes last, so that reading the other columns never touches its overflow pages.
      database.exec(`create table if not exists ${table} (
        type text not null, key text not null, etag text not null, wake_at real, data text not null,
        primary key (type, key))`)
      const layout = database.prepare(
        `select data from ${table} where type = '' and key = 'layout'`,
      )
      this.checkLayout(layout)
      database.exec(`create index if not exists "${this.table}$due"
        on ${table} (type, wake_at, key) where wake_at is not null`)
      const statements = { layout, ...prepareRowStatements(database, table) }
      if (writesLayout) statements.write.run('', 'layout', randomUUID(), null, LAYOUT)
      return statements
    })
  }

  private checkLayout(statement: Statement): void {
    const [[layout] = [LAYOUT]] = select<[string]>(statement)
    if (layout !== LAYOUT) throw newerLayoutError(`the SQLite table ${this.table}`, layout, LAYOUT)
  }
}

/** The first parameter of each statement is the entity type, except that `search` takes its text first. */
function prepareRowStatements(database: SqliteDatabase, table: string): Omit<Statements, 'layout'> {
  const row = `from ${table} where type = ? and key = ?`
  return {
    load: database.prepare(`select etag, wake_at, data ${row}`),
    etag: database.prepare(`select etag ${row}`),
    delete: database.prepare(`delete ${row}`),
    write: database.prepare(`insert into ${table} (type, key, etag, wake_at, data)
      values (?, ?, ?, ?, ?) on conflict (type, key)
      do update set etag = excluded.etag, wake_at = excluded.wake_at, data = excluded.data`),
    due: database.prepare(`select wake_at, key from ${table}
      where type = ? and wake_at <= ? and (wake_at, key) > (?, ?) order by wake_at, key limit ?`),
    keys: database.prepare(
      `select key from ${table} where type = ? and key >= ? order by key limit ?`,
    ),
    search: database.prepare(`select key, wake_at is null or instr(data, ?) = 0 from ${table}
      where type = ? and key >= ? order by key limit ?`),
  }
}
