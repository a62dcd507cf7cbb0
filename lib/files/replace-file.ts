import {
  closeSync,
  fsyncSync,
  lchownSync,
  openSync,
  readFileSync,
  readlinkSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs'
import { lchown, open, readlink, rename, rm, stat, writeFile } from 'node:fs/promises'
import { dirname, isAbsolute, sep } from 'node:path'
import timers from 'node:timers'

// Atomic, durable file replacement, which gyre uses for everything that it persists. A rename is
// durable only after its folder has been synced, and ext4 can take 5 seconds to do that by itself.
//
//   normal case          write FILE.new → sync it → rename it to FILE → sync the folder
//   FILE is a mount      sync the folder → overwrite FILE → sync it → remove FILE.new
//   the disk is full     remove FILE.new → overwrite FILE → sync it (only if FILE is one block and does not grow)

/** Files are created with owner-only permissions, because some of them contain encryption keys. */
const WRITE_OPTIONS = { mode: 0o600, flush: true } as const

/**
 * The real timers, captured before a simulation can replace them. Disk I/O takes real time even
 * when the clock is simulated.
 */
const { setTimeout: realSetTimeout, clearTimeout: realClearTimeout } = timers

/**
 * Maximum size of a file that can safely be overwritten in place when the disk is full. The limit
 * is one block, because a disk writes a single block atomically.
 */
export const BLOCK_BYTES = 4_096

/**
 * Error codes that mean that a folder cannot be opened or synced, because of the platform or the
 * user's permissions. Any other code, such as `EIO`, is a real failure. The list matches the one in
 * PostgreSQL's `fsync_fname`, with `EPERM` added because Node reports that code on Windows.
 */
const SYNC_UNSUPPORTED_CODES: ReadonlySet<string | undefined> = new Set([
  'EACCES',
  'EBADF',
  'EINVAL',
  'EISDIR',
  'EPERM',
])

/** Error codes which mean that the disk is full or the user's quota is exceeded. */
const DISK_FULL_CODES: ReadonlySet<string | undefined> = new Set(['ENOSPC', 'EDQUOT'])

/**
 * The file system operations needed to replace a file. Each one either completes synchronously or
 * returns a promise.
 */
interface FileOperations {
  /**
   * Writes and syncs a file. The flag `wx` creates a new file, and `r+` overwrites an existing file
   * in place.
   */
  write(path: string, content: string | Uint8Array, flag: 'wx' | 'r+'): unknown
  rename(from: string, to: string): unknown
  remove(path: string): unknown
  sizeOf(path: string): unknown
  copyOwner(from: string, to: string): unknown
  readLink(path: string): unknown
  syncFolderOf(path: string): unknown
  pause(ms: number): unknown
}

const ASYNC_OPERATIONS: FileOperations = {
  write: (path, content, flag) => writeFile(path, content, { ...WRITE_OPTIONS, flag }),
  rename: (from, to) => rename(from, to),
  remove: (path) => rm(path, { force: true }),
  sizeOf: async (path) => (await stat(path)).size,
  copyOwner: (from, to) => stat(from).then(({ uid, gid }) => lchown(to, uid, gid)),
  readLink: (path) => readlink(path),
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
  copyOwner(from, to) {
    const { uid, gid } = statSync(from)
    lchownSync(to, uid, gid)
  },
  readLink: (path) => readlinkSync(path),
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
 * Replaces the contents of a file atomically. After a crash or a power failure, `readReplaced`
 * finds either the old or the new text, and once the promise has resolved it finds the new text.
 * If the path is a symbolic link, its target is replaced. Calls for the same file must not overlap.
 * @throws Error with the system's error `code`. The file may contain the new text nevertheless.
 */
export async function replaceFile(path: string, text: string): Promise<void> {
  const steps = replaceSteps(ASYNC_OPERATIONS, path, text)
  for (let step = steps.next(); step.done !== true;) {
    try {
      step = steps.next(await step.value)
    } catch (error) {
      // Pass the error to the generator so that it can handle the failed operation. If the
      // generator itself threw the error, this call simply rethrows it.
      step = steps.throw(error)
    }
  }
}

/**
 * Waits for a write to finish, for at most `ms` milliseconds.
 * @throws Error if the write fails or times out. After a timeout, the error's `code` describes the
 * timeout.
 */
export async function withWriteTimeout<T>(ms: number, writing: Promise<T>): Promise<T> {
  const { promise: late, reject } = Promise.withResolvers<never>()
  const code = `timed out after ${ms} ms`
  const timer = realSetTimeout(() => reject(Object.assign(new Error(code), { code })), ms)
  try {
    return await Promise.race([writing, late])
  } finally {
    realClearTimeout(timer)
  }
}

/**
 * The synchronous version of `replaceFile`. It blocks the event loop until the data is on disk, so
 * use it only for small files that rarely change.
 */
export function replaceFileSync(path: string, text: string): void {
  runSync(replaceSteps(SYNC_OPERATIONS, path, text))
}

function runSync<T>(steps: Generator<unknown, T>): T {
  let step = steps.next()
  while (step.done !== true) step = steps.next(step.value)
  return step.value
}

/**
 * Reads a file that was written by `replaceFile`. If an in-place overwrite was interrupted, the
 * file is restored from its temporary copy. `read` must throw if a file is incomplete.
 */
export function readReplaced<T>(path: string, read: (path: string) => T): T {
  try {
    return read(path)
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') throw error
    try {
      const tempPath = `${runSync(followLinks(SYNC_OPERATIONS, path))}.new`
      const found = read(tempPath)
      writeFileSync(path, readFileSync(tempPath), WRITE_OPTIONS)
      return found
    } catch {
      throw error
    }
  }
}

/** Returns the file to which a path finally points. That file does not have to exist yet. */
function* followLinks(calls: FileOperations, path: string): Generator<unknown, string> {
  let target: string
  try {
    target = (yield calls.readLink(path)) as string
  } catch {
    // The path is not a link. If it is unusable for another reason, the write reports that.
    return path
  }
  try {
    // The kernel rejects a cycle of links, and a link that another user has planted in /tmp.
    yield calls.sizeOf(path)
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error
  }
  // Do not normalise the path, because the meaning of `..` depends on links among the folders.
  return yield* followLinks(calls, isAbsolute(target) ? target : dirname(path) + sep + target)
}

function* replaceSteps(
  calls: FileOperations,
  pathOrLink: string,
  text: string,
): Generator<unknown, void> {
  const path = yield* followLinks(calls, pathOrLink)
  const tempPath = `${path}.new`
  try {
    // A crash may have left a partially written temporary file.
    yield calls.remove(tempPath)
    yield calls.write(tempPath, text, 'wx')
    if (process.geteuid?.() === 0) yield* keepOwner(calls, path, tempPath)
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
    // Pad the new text with spaces instead of truncating the file, because a crash before the
    // truncation would leave the end of the old text in place.
    const blanks = Buffer.alloc(Math.max(0, size - content.length), ' ')
    yield calls.write(path, Buffer.concat([content, blanks]), 'r+')
    yield calls.remove(tempPath)
    return
  }
  yield* syncFolder(calls, path)
}

/** Root would otherwise take a private file away from the user that normally runs the member. */
function* keepOwner(
  calls: FileOperations,
  path: string,
  tempPath: string,
): Generator<unknown, void> {
  try {
    yield calls.copyOwner(path, tempPath)
  } catch {
    // The file is new, or the process may not change owners.
  }
}

/**
 * Error codes with which Windows rejects a rename while another process, such as a virus scanner or
 * an indexer, briefly has the target file open.
 */
const FILE_LOCKED_CODES: ReadonlySet<string | undefined> = new Set(['EACCES', 'EBUSY', 'EPERM'])
/** How long to retry the rename of a locked file, and the delay between attempts. */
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
