// Every user of a host can connect to a loopback port. A member without `keys` therefore encrypts with
// a key that only its own user can read.
import { randomUUID } from 'node:crypto'
import { existsSync, linkSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { homedir } from 'node:os'
import { join } from 'node:path'
import { attempt } from '../../base/attempt.js'
import { OptionError, describeSystemError } from '../../base/error.js'
import { permissiveMode } from '../../base/file-mode.js'
import { keyLines, parseKeys } from './keyring-file.js'
import { type Key, newKey } from './keyring.js'

function userKeyPath(): string {
  return process.env.GYRE_USER_KEY_FILE || join(homedir(), '.gyre-key')
}

/**
 * Returns the user key for a member, and creates its file if necessary.
 * @throws GyreError `BAD_OPTION` if the file cannot be created, or is not private
 */
export function openUserKey(): Key[] {
  let path = '~/.gyre-key'
  try {
    path = userKeyPath()
    if (!existsSync(path)) create(path)
    const found = statSync(path)
    if (found.uid !== (process.geteuid?.() ?? found.uid))
      throw new Error('it belongs to another user')
    const mode = permissiveMode(found, process.platform, true)
    if (mode !== undefined) throw new Error(`its mode is ${mode} instead of 600`)
    return parseKeys(readFileSync(path, 'utf8'))
  } catch (cause) {
    const why = cause instanceof OptionError ? 'it contains no key' : describeSystemError(cause)
    throw new OptionError(
      'keys',
      `a member without keys uses the user key in ${path}, but that file is not usable (${why});` +
        " create a key with 'npx gyre keygen cluster.key' and give it to every member as" +
        " keys: readFileSync('cluster.key') (--key-file cluster.key), or set GYRE_USER_KEY_FILE to another path",
    )
  }
}

/** Returns the user key for a client, or an empty list if there is no readable file. */
export function findUserKey(): string[] {
  return attempt(() => keyLines(readFileSync(userKeyPath(), 'utf8'))) ?? []
}

/** A link appears with its whole content, and fails if another process has been faster. */
function create(path: string): void {
  const draft = `${path}.${randomUUID()}`
  try {
    writeFileSync(draft, `${newKey()}\n`, { mode: 0o600, flag: 'wx', flush: true })
    linkSync(draft, path)
  } catch (error) {
    if (!existsSync(path)) throw error
  } finally {
    rmSync(draft, { force: true })
  }
}
