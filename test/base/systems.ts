const { platform } = process

/**
 * Tap options that skip a test on Windows because it relies on POSIX permissions, links or folders.
 * See docs/reference/platforms.md.
 */
export const posix = { skip: platform === 'win32' && 'Windows has other modes, links and folders' }

/**
 * Tap options that skip a test on macOS because it needs additional loopback addresses, such as
 * 127.0.0.2.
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
