import { statSync } from 'node:fs'
import { select, type SqliteDatabase } from './driver.js'

/** The size at which SQLite would run its own checkpoint. */
const MAX_LOG_BYTES = 4 * 2 ** 20

/**
 * Keeps the write-ahead log small. SQLite restarts the log only if a checkpoint has copied all of it
 * to the database. Its automatic checkpoints let other processes keep appending, so the log of several
 * busy processes would grow without limit. These checkpoints hold the write lock instead.
 */
export class Checkpointer {
  private readonly database: SqliteDatabase
  private readonly logFile: string

  constructor(database: SqliteDatabase) {
    const [[, , file]] = select<[number, string, string]>(database.prepare('pragma database_list'))
    this.database = database
    this.logFile = file === '' ? '' : `${file}-wal`
    database.exec('pragma wal_autocheckpoint = 0')
    // A restart truncates the log to this size, so a larger file means that a checkpoint is due.
    database.exec(`pragma journal_size_limit = ${MAX_LOG_BYTES}`)
  }

  /** Call this method directly after a commit, before another process can take the lock. */
  runIfDue(): void {
    try {
      const size = statSync(this.logFile, { throwIfNoEntry: false })?.size ?? 0
      if (size > MAX_LOG_BYTES) this.database.exec('pragma wal_checkpoint(full)')
    } catch {
      // The commit is durable in the log, and the next commit repeats the checkpoint.
    }
  }
}
