const { platform } = process

/** For tests of modes, links and folders as POSIX has them: docs/reference/platforms.md says what Windows does. */
export const posix = { skip: platform === 'win32' && 'Windows has other modes, links and folders' }

/** For tests that need further addresses of this machine, such as 127.0.0.2. */
export const several = { skip: platform === 'darwin' && 'macOS has 127.0.0.1 only' }

/** Runs `work` as on Windows, or on macOS, as far as programs are told by `process.platform`. */
export async function onWindows<T>(
  work: () => T | Promise<T>,
  value: 'win32' | 'darwin' = 'win32',
): Promise<T> {
  Object.defineProperty(process, 'platform', { value })
  try {
    return await work()
  } finally {
    Object.defineProperty(process, 'platform', { value: platform })
  }
}
