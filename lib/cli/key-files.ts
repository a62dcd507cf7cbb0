import { spawnSync } from 'node:child_process'
import { statSync, writeFileSync } from 'node:fs'
import { GyreError, type OptionError, errorMessage, describeSystemError } from '../base/error.js'
import { permissiveMode } from '../base/utf8.js'
import type { OutsideOptions } from '../cluster/index.js'
import { keyLines, parseKey } from '../encryption/index.js'
import { type Terminal, UsageError, readText } from '../terminal/index.js'
import { withFlagName } from './flag-errors.js'

/** Advice for a cluster that processes without a key can join. */
export const UNAUTHENTICATED_WARNING =
  "any process that can reach a member can join; create a key with 'gyre keygen FILE' and pass it to each member with --key-file"

/**
 * Writes a new file that only its owner can read; returns why others can, too.
 * @throws UsageError if there is one already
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
  // There a file is as open as its folder. S-1-3-4 stands for the owner of a file.
  const rights = [file, '/inheritance:r', '/grant:r', '*S-1-3-4:F']
  const { status, error, stderr } = spawnSync('icacls', rights, { windowsHide: true })
  return status === 0 ? undefined : errorMessage(error ?? stderr)
}

/** The cluster that flags name, as commands ask it from outside. */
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

/** The keys in a file. @throws GyreError `BAD_OPTION` with the file's name if one of them is none */
export function readKeys(file: string, terminal?: Terminal): string[] {
  const found = readSecrets(file, terminal)
  for (const one of found) checkKey(file, one)
  return found
}

/**
 * The secrets in a file, one a line; empty lines and those that begin with # do not count. Warns on the
 * terminal if all users can read the file.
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
