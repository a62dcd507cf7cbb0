import { GyreError, OptionError } from '../../base/error.js'
import { permissiveMode } from '../../base/file-mode.js'
import { type Stats, chmodSync, readFileSync, statSync } from 'node:fs'
import {
  readReplaced,
  replaceFile,
  replaceFileSync,
  withWriteTimeout,
} from '../../files/replace-file.js'
import { decodeText } from '../../files/text-decoding.js'
import { type Key, parseKey } from './keyring.js'

/** The length of a key in base64. Fewer bytes can only be meant as the key itself. */
const MIN_FILE_BYTES = 44

/**
 * Splits the text of a key file into lines, dropping blank lines and comments that start with `#`.
 */
export function keyLines(text: string): string[] {
  return text.split(/[\r\n]/).flatMap((line) => line.replace(/#.*/, '').trim() || [])
}

/**
 * Parses a key, or the content of a key file as text or as bytes.
 * @throws GyreError `BAD_OPTION` if there is no key, or a key is malformed
 */
export function parseKeys(given: string | Uint8Array): Key[] {
  const isFile = given instanceof Uint8Array && given.length >= MIN_FILE_BYTES
  const content = isFile ? decodeText(given) : given
  const keys = typeof content === 'string' ? keyLines(content) : [content]
  if (keys.length > 0) return keys.map((key) => parseKey(key))
  throw new OptionError('keys', 'expected at least one key (create a key with gyre keygen)')
}

/**
 * Reads the keys from a keyring file, active key first. Returns undefined if the file is missing or
 * empty. An empty file is allowed because users may create one just to mount it into a container.
 * @throws GyreError `BAD_OPTION` if the file is world-readable or does not contain valid keys
 */
export function readKeyring(path: string): readonly Key[] | undefined {
  try {
    return readReplaced(path, readKeys)
  } catch (error) {
    if (error instanceof GyreError) throw error
    const { code } = error as NodeJS.ErrnoException
    if (code === 'ENOENT') return undefined
    throw bad(`cannot read ${path}: ${code}`)
  }
}

function readKeys(path: string): readonly Key[] | undefined {
  const found = statSync(path)
  const mode = permissiveMode(found, process.platform, true)
  if (mode !== undefined) restrictPermissions(path, found, mode)
  if (found.size === 0) return undefined
  const keys = keyLines(decodeText(readFileSync(path))).map((line) => parseKey(line))
  if (keys.length === 0) throw bad(`${path} contains no keys; add a key or delete the file`)
  return keys
}

/**
 * Restores mode 600 on a group-readable keyring file, and throws if that is not possible.
 * Kubernetes makes every file in a volume group-readable each time that it mounts the volume.
 */
function restrictPermissions(path: string, found: Stats, mode: string): void {
  try {
    if (found.isFile() && mode.endsWith('0')) return chmodSync(path, 0o600)
  } catch {
    // The file belongs to another user, so fall through to the error below.
  }
  throw bad(`${path} is readable by other users (mode ${mode}); run: chmod 600 ${path}`)
}

/**
 * Atomically replaces a keyring file, with the active key first. This function blocks the event
 * loop, so use it only during startup.
 * @throws GyreError `KEYRING_UNWRITABLE`
 */
export function writeKeyring(path: string, keys: readonly Key[]): void {
  try {
    replaceFileSync(path, formatKeys(keys))
  } catch (cause) {
    throw unwritableError(path, cause)
  }
}

/** Timeout for writing a keyring file. */
const WRITE_TIMEOUT_MS = 2_000

/** Persists the keys of a running member. Writes run one at a time, and each has a timeout. */
export class KeyringFile {
  private readonly path: string
  private readonly writeTimeoutMs: number
  private writes: Promise<unknown> = Promise.resolve()
  /** The keys from the last successful write. These are the keys that the member currently uses. */
  private persisted: readonly Key[]

  constructor(path: string, persisted: readonly Key[], writeTimeoutMs: number = WRITE_TIMEOUT_MS) {
    this.path = path
    this.persisted = persisted
    this.writeTimeoutMs = writeTimeoutMs
  }

  /**
   * Writes the keys, and resolves once they are durable.
   * @throws GyreError `KEYRING_UNWRITABLE`
   */
  async persist(keys: readonly Key[]): Promise<void> {
    try {
      await withWriteTimeout(this.writeTimeoutMs, this.write(keys))
      this.persisted = keys
    } catch (cause) {
      // A write that timed out may still complete, so queue another write that restores the
      // previous keys.
      this.write(this.persisted).catch(() => {})
      throw unwritableError(this.path, cause)
    }
  }

  private write(keys: readonly Key[]): Promise<void> {
    const writing = this.writes.then(() => replaceFile(this.path, formatKeys(keys)))
    this.writes = writing.catch(() => {})
    return writing
  }
}

function formatKeys(keys: readonly Key[]): string {
  const lines = keys.map(({ bytes }) => bytes.toString('base64'))
  return [
    '# Encryption keys for a gyre cluster. The first key is the active key.',
    ...lines,
    '',
  ].join('\n')
}

function unwritableError(path: string, cause: unknown): GyreError {
  const { code } = cause as NodeJS.ErrnoException
  return new GyreError('KEYRING_UNWRITABLE', `cannot write ${path}: ${code}`, { cause })
}

function bad(message: string): GyreError {
  return new OptionError('keyring', message)
}
