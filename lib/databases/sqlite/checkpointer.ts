import { statSync } from 'node:fs'
import { errorMessage, GyreError } from '../../base/error.js'
import type { DatabaseFiles } from './database-files.js'
import { select, type SqliteDatabase } from './driver.js'

/** The size at which SQLite would run its own checkpoint. */
const MAX_LOG_BYTES = 4 * 2 ** 20
/** A log that cannot shrink is reported at this size, and again whenever its size has doubled. */
const FIRST_REPORT_BYTES = 8 * MAX_LOG_BYTES

const BLOCKED_BY_READER =
  'another connection keeps a transaction open; finish that transaction soon, because the next commit then blocks the event loop until the whole log has been copied'

/**
 * Keeps the write-ahead log small. SQLite restarts the log only if a checkpoint has copied all of it
 * to the database. Its automatic checkpoints let other processes keep appending, so the log of several
 * busy processes would grow without limit. These checkpoints hold the write lock instead.
 */
export class Checkpointer {
  private readonly database: SqliteDatabase
  private readonly files: DatabaseFiles
  private readonly fault: (error: GyreError) => void
  private nextReportBytes = FIRST_REPORT_BYTES

  constructor(database: SqliteDatabase, files: DatabaseFiles, fault: (error: GyreError) => void) {
    this.database = database
    this.files = files
    this.fault = fault
    database.exec('pragma wal_autocheckpoint = 0')
    // A restart truncates the log to this size, so a larger file means that a checkpoint is due.
    database.exec(`pragma journal_size_limit = ${MAX_LOG_BYTES}`)
  }

  /** Call this method directly after a commit, before another process can take the lock. */
  runIfDue(): void {
    const { log } = this.files
    if (log === undefined) return
    let size = 0
    try {
      size = statSync(log).size
      if (size <= MAX_LOG_BYTES) this.nextReportBytes = FIRST_REPORT_BYTES
      else if (!this.checkpoint()) this.reportIfLarge(size, BLOCKED_BY_READER)
    } catch (error) {
      // The commit is durable in the log, and the next commit repeats the checkpoint.
      this.reportIfLarge(size, `its checkpoints fail: ${errorMessage(error)}; check the disk`)
    }
  }

  /** Returns false if another connection has kept the checkpoint from finishing. */
  private checkpoint(): boolean {
    const [[isBlocked]] = select<[number]>(this.database.prepare('pragma wal_checkpoint(full)'))
    return !isBlocked
  }

  private reportIfLarge(size: number, reason: string): void {
    if (size < this.nextReportBytes) return
    this.nextReportBytes = 2 * size
    const problem = `the SQLite log "${this.files.log}" has grown to ${Math.floor(size / 2 ** 20)} MiB`
    this.fault(new GyreError('BAD_STORE', `${problem}, and cannot shrink because ${reason}`))
  }
}
