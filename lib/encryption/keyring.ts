import { createHmac, randomBytes } from 'node:crypto'
import { GyreError, OptionError } from '../base/error.js'
import { decodeTextFile, permissiveMode } from '../base/utf8.js'
import { type Stats, chmodSync, readFileSync, statSync } from 'node:fs'
import {
  readReplaced,
  replaceFile,
  replaceFileSync,
  withWriteTimeout,
} from '../files/replace-file.js'

export const KEY_BYTES = 32
/** Maximum number of keys in a keyring, which is more than a key rotation needs. */
const MAX_KEYS = 8

/**
 * A cluster encryption key. Its `id` is 8 hexadecimal digits and identifies the key in packets and
 * to operators.
 */
export interface Key {
  readonly id: string
  readonly bytes: Buffer
  /**
   * The key for the short MAC (the mark) that lets `DatagramCipher` drop junk without decrypting
   * it.
   */
  readonly markKey: readonly [number, number]
}

/** Generates an encryption key for the `keys` option: 32 random bytes, encoded in base64. */
export function newKey(): string {
  return randomBytes(KEY_BYTES).toString('base64')
}

/**
 * Parses an encryption key that is given as 32 bytes or as their base64 encoding.
 * @throws GyreError `BAD_OPTION` if the key is malformed. The message never contains the key.
 */
export function parseKey(given: string | Uint8Array): Key {
  const text = typeof given === 'string' ? given.trim() : undefined
  const bytes = Buffer.from(text === undefined ? bytesOf(given) : Buffer.from(text, 'base64'))
  // Also accept base64url, which uses - and _ instead of + and /.
  const plain = text?.replaceAll('-', '+').replaceAll('_', '/')
  const exact = text === undefined || bytes.toString('base64') === plain
  if (bytes.length !== KEY_BYTES || !exact) {
    const got = text === undefined ? `${bytes.length} bytes` : `${text.length} characters`
    const expected = 'expected 32 bytes in base64 (gyre keygen)'
    throw new OptionError('keys', `${expected}, got ${got}`)
  }
  const digestOf = (purpose: string): Buffer => {
    return createHmac('sha256', bytes).update(purpose).digest()
  }
  const mark = digestOf('gyre mark')
  const markKey = [mark.readInt32LE(0), mark.readInt32LE(4)] as const
  return { id: digestOf('gyre key id').toString('hex', 0, 4), bytes, markKey }
}

function bytesOf(given: unknown): Uint8Array {
  if (given instanceof Uint8Array) return given
  throw new OptionError('keys', `expected base64 or a Uint8Array, got ${typeof given}`)
}

/**
 * Holds a member's encryption keys. The member encrypts with the active key and decrypts with any
 * installed key, so keys can be rotated without interrupting a running cluster.
 */
export class Keyring {
  private keys: ReadonlyMap<string, Key> = new Map()
  private activeKey: Key
  /**
   * Persists the new list of keys, active key first. `update` waits for this before it applies a
   * change.
   */
  persist: (keys: readonly Key[]) => Promise<void> = async () => {}
  /** Called after a key is installed, removed or made active. */
  onChange: () => void = () => {}

  constructor(keys: readonly Key[]) {
    this.activeKey = keys[0]
    for (const key of keys) this.install(key)
  }

  /** The key that is used for encryption. */
  get active(): Key {
    return this.activeKey
  }

  /** All installed keys, with the active key first. */
  get all(): readonly Key[] {
    return [this.activeKey, ...[...this.keys.values()].filter((key) => key !== this.activeKey)]
  }

  /** The ids of all installed keys. */
  get ids(): readonly string[] {
    return [...this.keys.keys()]
  }

  find(id: string): Key | undefined {
    return this.keys.get(id)
  }

  /**
   * Persists a change to the keys and then applies it. Calls must not overlap.
   * @throws GyreError `KEYRING_UNWRITABLE`, or whatever `step` throws. The keys are then unchanged.
   */
  async update(step: (keys: Keyring) => void): Promise<void> {
    const altered = new Keyring(this.all)
    step(altered)
    const isSame = altered.all.map(({ id }) => id).join() === this.all.map(({ id }) => id).join()
    if (!isSame) await this.persist(altered.all)
    step(this)
  }

  /**
   * Adds a key for decryption.
   * @throws GyreError `BAD_OPTION` if 8 keys are already installed
   */
  install(key: Key): void {
    if (this.keys.has(key.id)) return
    if (this.keys.size === MAX_KEYS) {
      throw new OptionError('keys', `expected at most ${MAX_KEYS}; remove old ones first`)
    }
    this.change([...this.keys.values(), key])
  }

  /**
   * Makes an installed key the active encryption key.
   * @throws GyreError `BAD_OPTION` if the key is not installed
   */
  use(id: string): void {
    const key = this.keys.get(id)
    if (key === undefined) throw new OptionError('keys', `no key ${id} is installed`)
    if (key === this.activeKey) return
    this.activeKey = key
    this.onChange()
  }

  /**
   * Removes all keys except the given one.
   * @throws GyreError `BAD_OPTION` if a different key is active
   */
  keepOnly(id: string): void {
    if (id !== this.activeKey.id)
      throw new OptionError('keys', `${this.activeKey.id} is in use, not ${id}`)
    if (this.keys.size > 1) this.change([this.activeKey])
  }

  /**
   * Removes a key.
   * @throws GyreError `BAD_OPTION` if the key is active
   */
  remove(id: string): void {
    if (id === this.activeKey.id) throw new OptionError('keys', `${id} is in use`)
    if (this.keys.has(id)) this.change([...this.keys.values()].filter((key) => key.id !== id))
  }

  private change(keys: readonly Key[]): void {
    this.keys = new Map(keys.map((key) => [key.id, key]))
    this.onChange()
  }
}

/**
 * Splits the text of a key file into lines, dropping blank lines and comments that start with `#`.
 */
export function keyLines(text: string): string[] {
  return text.split('\n').flatMap((line) => line.replace(/#.*/, '').trim() || [])
}

/**
 * Reads the keys from a keyring file, active key first. Returns undefined if the file does not
 * exist or is empty, as it is when it was created only to be mounted into a container.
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
  const keys = keyLines(decodeTextFile(readFileSync(path))).map((line) => parseKey(line))
  if (keys.length === 0) throw bad(`${path} has no key`)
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
  throw bad(`other users may read ${path} (mode ${mode}): chmod 600 it`)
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
  /** The keys that were last persisted successfully, which are the keys that the member uses. */
  private persisted: readonly Key[]

  constructor(
    { persisted: kept }: { readonly persisted: readonly Key[] },
    options: { readonly path: string; readonly writeTimeoutMs?: number },
  ) {
    this.persisted = kept
    this.path = options.path
    this.writeTimeoutMs = options.writeTimeoutMs ?? WRITE_TIMEOUT_MS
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
  return ['# The keys of a gyre cluster, the one in use first.', ...lines, ''].join('\n')
}

function unwritableError(path: string, cause: unknown): GyreError {
  const { code } = cause as NodeJS.ErrnoException
  return new GyreError('KEYRING_UNWRITABLE', `cannot write ${path}: ${code}`, { cause })
}

function bad(message: string): GyreError {
  return new OptionError('keyring', message)
}
