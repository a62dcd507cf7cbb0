import { chmodSync, closeSync, fsyncSync, openSync, statSync } from 'node:fs'
import { badOption, GyreError } from '../../base/error.js'
import { select, type SqliteDatabase } from './driver.js'

const MISSING = 'missing'

/**
 * The files that a connection has open. If one of them is deleted or replaced, SQLite keeps using it
 * without an error, although no other process sees its commits and a restart loses them.
 *
 * Never open the database or its `-shm` file here, because closing a descriptor releases all locks
 * that the process holds on that file. SQLite holds no lock on the log.
 */
export class DatabaseFiles {
  /** The path of the write-ahead log. It is undefined until `addLog` has found that there is one. */
  log: string | undefined
  private readonly database: SqliteDatabase
  private readonly path: string
  /** The device and the inode of each file, which no other file can have while this one is open. */
  private readonly identities = new Map<string, string | undefined>()

  /** @throws GyreError `BAD_OPTION` if the database is temporary */
  constructor(database: SqliteDatabase) {
    const [[, , path]] = select<[number, string, string]>(database.prepare('pragma database_list'))
    if (path === '' && !isInMemory(database)) {
      throw badOption(
        "database: it was opened without a file name, so SQLite deletes it on exit; pass a file name, or ':memory:' for data that may be lost",
      )
    }
    this.database = database
    this.path = path
    this.add(path, false)
    restrictIfNew(path)
  }

  /** Call this method after the first transaction, in which SQLite opens the log. */
  addLog(): void {
    const [[mode]] = select<[string]>(this.database.prepare('pragma journal_mode'))
    if (mode !== 'wal') return
    this.log = `${this.path}-wal`
    this.add(this.path, true)
    this.add(this.log, true)
    // A connection in the exclusive locking mode does not use this file.
    this.add(`${this.path}-shm`, false)
  }

  /** Returns an error if a file is no longer the one that the connection has opened. */
  findLoss(): GyreError | undefined {
    for (const [path, expected] of this.identities) {
      const found = identityOf(path)
      const isSame = found === expected || found === undefined || expected === undefined
      if (found !== MISSING && isSame) continue
      return new GyreError(
        'BAD_STORE',
        `cannot use the SQLite database because its file "${path}" was ${found === MISSING ? 'deleted' : 'replaced'} while it was open, so a restart would lose further commits; stop all processes that use the database gracefully before you start any of them again, and do not let them read or copy its files`,
      )
    }
    return undefined
  }

  /** Makes the log durable without needing free space. */
  flushLog(): void {
    if (this.log === undefined) return
    const descriptor = openSync(this.log, 'r+')
    try {
      fsyncSync(descriptor)
    } finally {
      closeSync(descriptor)
    }
  }

  private add(path: string, mustExist: boolean): void {
    const identity = this.identities.get(path) ?? identityOf(path)
    if (mustExist || identity !== MISSING) this.identities.set(path, identity)
  }
}

/**
 * A temporary database has no path either, but is always locked exclusively, unlike a deserialised
 * database, and accepts a journal file, unlike `:memory:`.
 */
function isInMemory(database: SqliteDatabase): boolean {
  const [[locking]] = select<[string]>(database.prepare('pragma main.locking_mode'))
  if (locking !== 'exclusive') return true
  const [[mode]] = select<[string]>(database.prepare('pragma journal_mode = delete'))
  return mode !== 'delete'
}

/**
 * Every driver creates a database that all users can read. SQLite gives the log and the `-shm` file
 * the mode of the database, so this must precede the first write.
 */
function restrictIfNew(path: string): void {
  try {
    const { size, mode } = statSync(path)
    if (size === 0 && (mode & 0o004) !== 0) chmodSync(path, 0o600)
  } catch {
    // The database is in memory, or its mode is not this user's to choose.
  }
}

/** Returns undefined if the path cannot be examined, as after the process has dropped privileges. */
function identityOf(path: string): string | undefined {
  try {
    const { dev, ino } = statSync(path, { bigint: true })
    return `${dev}:${ino}`
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException
    return code === 'ENOENT' || code === 'ENOTDIR' ? MISSING : undefined
  }
}
