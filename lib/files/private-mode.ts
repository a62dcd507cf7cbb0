import { type Stats, chmodSync } from 'node:fs'
import { permissiveMode } from '../base/file-mode.js'

const PRIVATE_MODES = { file: '600', folder: '700' } as const

/**
 * The rule for every private file or folder that gyre creates and reads again. Access for the group is
 * removed, because Kubernetes grants it each time that it mounts a volume. Returns the problem if other
 * users keep their access.
 */
export function restorePrivateMode(
  path: string,
  found: Stats,
  kind: keyof typeof PRIVATE_MODES,
): string | undefined {
  const mode = permissiveMode(found, process.platform, true)
  if (mode === undefined) return undefined
  const isExpected = kind === 'file' ? found.isFile() : found.isDirectory()
  try {
    if (isExpected && mode.endsWith('0')) return void chmodSync(path, PRIVATE_MODES[kind])
  } catch {
    // The path belongs to another user, or its file system is read-only.
  }
  return `${path} is readable by other users (mode ${mode}); run: chmod ${PRIVATE_MODES[kind]} ${path}`
}
