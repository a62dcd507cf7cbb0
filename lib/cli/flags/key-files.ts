import { spawnSync } from 'node:child_process'
import { statSync, writeFileSync } from 'node:fs'
import { GyreError, type OptionError, errorMessage, describeSystemError } from '../../base/error.js'
import { permissiveMode } from '../../base/file-mode.js'
import type { OutsideOptions } from '../../cluster/index.js'
import { keyLines, parseKey } from '../../network/encryption/index.js'
import { type Terminal, UsageError, readText } from '../../terminal/index.js'
import { withFlagName } from './flag-errors.js'

/**
 * The warning shown when a cluster has no encryption keys, which means that any process can join
 * it.
 */
export const UNAUTHENTICATED_WARNING =
  "any process that can reach a member can join the cluster; create a key with 'gyre keygen FILE' and pass it to each member with --key-file"

/**
 * Creates a file that only its owner can read. Returns the reason if the permissions could not be
 * restricted.
 * @throws UsageError if the file already exists or cannot be written
 */
export function writeSecret(file: string, text: string): string | undefined {
  try {
    writeFileSync(file, text, { mode: 0o600, flag: 'wx' })
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException
    const why =
      code === 'EEXIST'
        ? 'the file already exists and may contain a key that is in use'
        : describeSystemError(error)
    throw new UsageError(`cannot write ${file}: ${why}`)
  }
  if (process.platform !== 'win32') return undefined
  // On Windows, a file inherits its folder's permissions, so replace them. S-1-3-4 identifies the
  // file's owner.
  const rights = [file, '/inheritance:r', '/grant:r', '*S-1-3-4:F']
  const { status, error, stderr } = spawnSync('icacls', rights, { windowsHide: true })
  return status === 0 ? undefined : errorMessage(error ?? stderr)
}

/** Reads the cluster name and encryption keys that a command needs to query a member. */
export function outsideOptions(
  flags: { readonly cluster?: string; readonly 'key-file'?: string },
  terminal?: Terminal,
): OutsideOptions {
  const { cluster = 'gyre', 'key-file': file } = flags
  return {
    cluster,
    keys: file === undefined ? [] : withFlagName('key-file', () => readKeys(file, terminal)),
  }
}

/**
 * Reads the encryption keys in a file.
 * @throws GyreError `BAD_OPTION` with the file and line of an invalid key
 */
export function readKeys(file: string, terminal?: Terminal): string[] {
  const found = readSecrets(file, terminal)
  for (const one of found) checkKey(file, one)
  return found
}

/**
 * Reads one secret per line from a file, skipping blank lines and `#` comments. Prints a warning if
 * the file is world-readable.
 */
export function readSecrets(file: string, terminal?: Terminal): string[] {
  const found = keyLines(readText(file))
  if (found.length === 0)
    throw new UsageError(`${file} contains no key; create one with 'gyre keygen'`)
  const mode = permissiveMode(statSync(file), process.platform)
  if (mode) terminal?.err(`${file} is world-readable (mode ${mode}); run: chmod 600 ${file}`)
  return found
}

export function checkKey(file: string, text: string): void {
  try {
    parseKey(text)
  } catch (cause) {
    const { problem } = cause as OptionError
    const before = readText(file).split(text, 1)[0]
    const place = `${file}, line ${before.split('\n').length}`
    throw new GyreError('BAD_OPTION', `${place}: ${problem}`, { cause })
  }
}
