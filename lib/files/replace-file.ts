import {
  closeSync,
  fsyncSync,
  openSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs'
import { open, rename, rm, stat, writeFile } from 'node:fs/promises'
import { dirname } from 'node:path'
import timers from 'node:timers'

// All that gyre keeps is written here. A rename outlasts a loss of power only once its folder has been
// synced: ext4 may take 5 s for that.
//
//   write FILE.new → sync it → rename it to FILE → sync the folder
//
//   FILE is a mount      sync the folder → overwrite FILE → sync it → remove FILE.new
//   the disk is full     remove FILE.new → overwrite FILE → sync it, if FILE is one block and need not grow

/** Only we may read the files: some hold keys. */
const WRITE_OPTIONS = { mode: 0o600, flush: true } as const

/** Taken before a simulation replaces them: disks are real, also where the time is not. */
const { setTimeout: realSetTimeout, clearTimeout: realClearTimeout } = timers

/** Size of a file that can be overwritten on a full disk. Disks write one block as a whole, or not at all. */
export const BLOCK_BYTES = 4_096

/**
 * Codes of systems and users that cannot open or sync a folder. Any other one, such as `EIO`, is a failure.
 * PostgreSQL's `fsync_fname` has the same list without `EPERM`, as Node translates the answer of Windows.
 */
const SYNC_UNSUPPORTED_CODES: ReadonlySet<string | undefined> = new Set([
  'EACCES',
  'EBADF',
  'EINVAL',
  'EISDIR',
  'EPERM',
])

/** Codes of a disk without room: of its own, and for its user. */
const DISK_FULL_CODES: ReadonlySet<string | undefined> = new Set(['ENOSPC', 'EDQUOT'])

/** System calls that a write is made of. Each has ended when it returns, or returns a promise. */
interface FileOperations {
  /** Writes and syncs a file: a new one (`wx`), or one that stays where it lies on the disk (`r+`). */
  write(path: string, content: string | Uint8Array, flag: 'wx' | 'r+'): unknown
  rename(from: string, to: string): unknown
  remove(path: string): unknown
  sizeOf(path: string): unknown
  syncFolderOf(path: string): unknown
  pause(ms: number): unknown
}

const ASYNC_OPERATIONS: FileOperations = {
  write: (path, content, flag) => writeFile(path, content, { ...WRITE_OPTIONS, flag }),
  rename: (from, to) => rename(from, to),
  remove: (path) => rm(path, { force: true }),
  sizeOf: async (path) => (await stat(path)).size,
  async syncFolderOf(path) {
    const folder = await open(dirname(path))
    await folder.sync().finally(() => folder.close())
  },
  pause: (ms) => new Promise<void>((resolve) => void realSetTimeout(resolve, ms)),
}

const SYNC_OPERATIONS: FileOperations = {
  write: (path, content, flag) => writeFileSync(path, content, { ...WRITE_OPTIONS, flag }),
  rename: (from, to) => renameSync(from, to),
  remove: (path) => rmSync(path, { force: true }),
  sizeOf: (path) => statSync(path).size,
  syncFolderOf(path) {
    const folder = openSync(dirname(path), 'r')
    try {
      fsyncSync(folder)
    } finally {
      closeSync(folder)
    }
  },
  pause: (ms) => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms),
}

/**
 * Replaces a file as a whole. After a kill or a loss of power `readReplaced` finds the old text or the new
 * one; once this has resolved, the new one. Not to be called again for the same file before that.
 * @throws Error with the system's `code`; the file may have the new text
 */
export async function replaceFile(path: string, text: string): Promise<void> {
  const steps = replaceSteps(ASYNC_OPERATIONS, path, text)
  for (let step = steps.next(); step.done !== true;) {
    try {
      step = steps.next(await step.value)
    } catch (error) {
      // If the steps themselves have thrown it, they have ended, and throw it once more.
      step = steps.throw(error)
    }
  }
}

/** Resolves as a write does. @throws Error with the `code` of the write, or `no answer within … ms` */
export async function withWriteTimeout<T>(ms: number, writing: Promise<T>): Promise<T> {
  let timer: NodeJS.Timeout | undefined
  const late = new Promise<never>((_resolve, reject) => {
    const code = `no answer within ${ms} ms`
    timer = realSetTimeout(() => reject(Object.assign(new Error(code), { code })), ms)
  })
  try {
    return await Promise.race([writing, late])
  } finally {
    realClearTimeout(timer)
  }
}

/**
 * Replaces a file as `replaceFile` does, for small files that change seldom: it holds up the process
 * until all is on the disk.
 */
export function replaceFileSync(path: string, text: string): void {
  const steps = replaceSteps(SYNC_OPERATIONS, path, text)
  for (let step = steps.next(); step.done !== true;) step = steps.next(step.value)
}

/**
 * Reads a file that is replaced by `replaceFile`. If that was interrupted while it overwrote the file, the
 * copy beside it takes its place. `read` throws for a file that is not whole.
 */
export function readReplaced<T>(path: string, read: (path: string) => T): T {
  const tempPath = `${path}.new`
  try {
    return read(path)
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') throw error
    try {
      const found = read(tempPath)
      writeFileSync(path, readFileSync(tempPath), WRITE_OPTIONS)
      return found
    } catch {
      throw error
    }
  }
}

function* replaceSteps(
  calls: FileOperations,
  path: string,
  text: string,
): Generator<unknown, void> {
  const tempPath = `${path}.new`
  try {
    // A kill may have left one, half-written.
    yield calls.remove(tempPath)
    yield calls.write(tempPath, text, 'wx')
    yield* renameOver(calls, tempPath, path)
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException
    const isMount = code === 'EBUSY'
    if (isMount) yield* syncFolder(calls, path)
    else yield calls.remove(tempPath)
    if (!isMount && !DISK_FULL_CODES.has(code)) throw error
    const content = Buffer.from(text)
    const size = (yield calls.sizeOf(path)) as number
    if (!isMount && (size > BLOCK_BYTES || size < content.length)) throw error
    // Blanks for what is left of the old text: a file that is cut afterwards could be found too long.
    const blanks = Buffer.alloc(Math.max(0, size - content.length), ' ')
    yield calls.write(path, Buffer.concat([content, blanks]), 'r+')
    yield calls.remove(tempPath)
    return
  }
  yield* syncFolder(calls, path)
}

/**
 * Codes with which Windows refuses to rename over a file that another process has open, such as a virus
 * scanner or an indexer. That lasts a moment.
 */
const FILE_LOCKED_CODES: ReadonlySet<string | undefined> = new Set(['EACCES', 'EBUSY', 'EPERM'])
/** Upper bound on that moment, and the pause between two tries. */
const [LOCK_TIMEOUT_MS, RETRY_DELAY_MS] = [1_000, 50]

function* renameOver(
  calls: FileOperations,
  from: string,
  to: string,
  waitedMs = 0,
): Generator<unknown, void> {
  try {
    yield calls.rename(from, to)
  } catch (error) {
    const isLocked = FILE_LOCKED_CODES.has((error as NodeJS.ErrnoException).code)
    if (process.platform !== 'win32' || !isLocked || waitedMs >= LOCK_TIMEOUT_MS) throw error
    yield calls.pause(RETRY_DELAY_MS)
    yield* renameOver(calls, from, to, waitedMs + RETRY_DELAY_MS)
  }
}

function* syncFolder(calls: FileOperations, path: string): Generator<unknown, void> {
  try {
    yield calls.syncFolderOf(path)
  } catch (error) {
    if (!SYNC_UNSUPPORTED_CODES.has((error as NodeJS.ErrnoException).code)) throw error
  }
}
