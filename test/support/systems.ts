const { platform } = process

/**
 * Tap options for tests that rely on POSIX permissions, links or folders. Such tests are skipped on
 * Windows. See docs/reference/platforms.md.
 */
export const posix = { skip: platform === 'win32' && 'Windows has other modes, links and folders' }

/**
 * Tap options for tests that need additional loopback addresses, such as 127.0.0.2. Such tests are
 * skipped on macOS.
 */
export const several = { skip: platform === 'darwin' && 'macOS has 127.0.0.1 only' }

/** Runs `work` while `process.platform` reports Windows, or another given platform. */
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
