import fs from 'node:fs'
import { isatty } from 'node:tty'
import type { Native } from './compute-jobs.js'
import { trackCleanup } from '../context/real-cleanup.js'
import { realMillisecond } from '../context/real-time.js'

const MAX_RELEASES = 1_000

/** Returns whether a path or a descriptor refers to a pipe, a socket or a terminal. */
export function isPipe(target: fs.PathLike | number): boolean {
  const isDescriptor = typeof target === 'number'
  const stats = attempt(() =>
    isDescriptor ? fs.fstatSync(target) : fs.statSync(target, { throwIfNoEntry: false }),
  )
  return stats?.isFIFO() || (isDescriptor && (stats?.isSocket() || isatty(target)))
}

/**
 * The files that jobs have opened. A killed process never closes its files, so a sweep would run out
 * of descriptors, and Node.js would throw when it collects an open `FileHandle`.
 */
export class OpenFiles {
  private readonly closers = new Map<unknown, () => unknown>()
  private readonly createRequest: () => object
  private isClosed = false

  constructor(createRequest: () => object) {
    this.createRequest = createRequest
  }

  addDescriptor(descriptor: unknown): void {
    if (typeof descriptor !== 'number' || descriptor < 0) return
    // If native code closes the descriptor, its number may later belong to another file.
    const inode = attempt(() => fs.fstatSync(descriptor).ino)
    this.add(descriptor, () => fs.fstatSync(descriptor).ino === inode && fs.closeSync(descriptor))
  }

  /** Records the result of a job if it is the native handle of a file or a directory. */
  addHandle(handle: Native | undefined): void {
    if (typeof handle?.close !== 'function') return
    const { fd, close } = handle
    if (fd === undefined) {
      this.add(handle, () => handle.close(this.createRequest()))
      handle.close = (...args) => (this.forget(handle), close.apply(handle, args))
      return
    }
    // The handle takes over its descriptor.
    this.add(fd, () => {
      const descriptor = Number(handle.fd)
      if (descriptor < 0) return
      handle.releaseFD()
      fs.closeSync(descriptor)
    })
  }

  forget(key: unknown): void {
    this.closers.delete(key)
  }

  /** Ends a job's wait for a named pipe after the run, because Node.js could not exit otherwise. */
  addPipe(path: fs.PathLike, work: Promise<unknown>): void {
    let isBlocked = true
    const release = async (): Promise<void> => {
      // The job may not have reached its thread yet, so the other end is opened repeatedly.
      for (let count = 0; count < MAX_RELEASES; count++) {
        if (!isBlocked) return
        attempt(() => fs.closeSync(fs.openSync(path, 'r+')))
        await realMillisecond()
      }
    }
    const finish = (): void => {
      isBlocked = false
      this.forget(work)
    }
    this.add(work, () => trackCleanup(release()))
    work.then(finish, finish)
  }

  closeAll(): void {
    this.isClosed = true
    for (const close of this.closers.values()) attempt(close)
    this.closers.clear()
  }

  private add(key: unknown, close: () => unknown): void {
    if (this.isClosed) attempt(close)
    else this.closers.set(key, close)
  }
}

/** The program may have passed an invalid path, or have removed the file in the meantime. */
export function attempt<T>(action: () => T): T | undefined {
  try {
    return action()
  } catch {
    return undefined
  }
}
