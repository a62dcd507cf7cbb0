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
/** Keys held at one time: more than a rotation needs. */
const MAX_KEYS = 8

/** A key of a cluster, and the 8 hexadecimal digits by which people and packets name it. */
export interface Key {
  readonly id: string
  readonly bytes: Buffer
  /** The key of the marks on datagrams: see `Datagrams`. */
  readonly markKey: readonly [number, number]
}

/** A new key for a cluster: 32 random bytes in base64. */
export function newKey(): string {
  return randomBytes(KEY_BYTES).toString('base64')
}

/**
 * Reads a key: 32 bytes, or their base64.
 * @throws GyreError `BAD_OPTION`, without the key in its message
 */
export function parseKey(given: string | Uint8Array): Key {
  const text = typeof given === 'string' ? given.trim() : undefined
  const bytes = Buffer.from(text === undefined ? bytesOf(given) : Buffer.from(text, 'base64'))
  // Other tools write - and _ for + and /.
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
 * The keys of one member. It encrypts with the key in use, and decrypts with any of its keys. So the
 * keys of a running cluster can be changed while all members go on understanding each other.
 */
export class Keyring {
  private keys: ReadonlyMap<string, Key> = new Map()
  private activeKey: Key
  /** Keeps the keys of each change, the one in use first, before the change counts. */
  persist: (keys: readonly Key[]) => Promise<void> = async () => {}
  /** Called after each change of the keys, or of the one in use. */
  onChange: () => void = () => {}

  constructor(keys: readonly Key[]) {
    this.activeKey = keys[0]
    for (const key of keys) this.install(key)
  }

  /** The key that we encrypt with. */
  get active(): Key {
    return this.activeKey
  }

  /** Keys, the one in use first. */
  get all(): readonly Key[] {
    return [this.activeKey, ...[...this.keys.values()].filter((key) => key !== this.activeKey)]
  }

  /** The ids of all keys. */
  get ids(): readonly string[] {
    return [...this.keys.keys()]
  }

  find(id: string): Key | undefined {
    return this.keys.get(id)
  }

  /**
   * Makes a change once it is kept. One at a time.
   * @throws GyreError as `step`, and `KEYRING_UNWRITABLE`: the keys stay as they are
   */
  async update(step: (keys: Keyring) => void): Promise<void> {
    const altered = new Keyring(this.all)
    step(altered)
    const isSame = altered.all.map(({ id }) => id).join() === this.all.map(({ id }) => id).join()
    if (!isSame) await this.persist(altered.all)
    step(this)
  }

  /** Adds a key to decrypt with. @throws GyreError `BAD_OPTION` over 8 keys */
  install(key: Key): void {
    if (this.keys.has(key.id)) return
    if (this.keys.size === MAX_KEYS) {
      throw new OptionError('keys', `expected at most ${MAX_KEYS}; remove old ones first`)
    }
    this.change([...this.keys.values(), key])
  }

  /** Encrypts with this key from now on. @throws GyreError `BAD_OPTION` if it is not installed */
  use(id: string): void {
    const key = this.keys.get(id)
    if (key === undefined) throw new OptionError('keys', `no key ${id} is installed`)
    if (key === this.activeKey) return
    this.activeKey = key
    this.onChange()
  }

  /** Removes all keys but this one. @throws GyreError `BAD_OPTION` if another one is in use */
  keepOnly(id: string): void {
    if (id !== this.activeKey.id)
      throw new OptionError('keys', `${this.activeKey.id} is in use, not ${id}`)
    if (this.keys.size > 1) this.change([this.activeKey])
  }

  /** Forgets a key. @throws GyreError `BAD_OPTION` if it is in use */
  remove(id: string): void {
    if (id === this.activeKey.id) throw new OptionError('keys', `${id} is in use`)
    if (this.keys.has(id)) this.change([...this.keys.values()].filter((key) => key.id !== id))
  }

  private change(keys: readonly Key[]): void {
    this.keys = new Map(keys.map((key) => [key.id, key]))
    this.onChange()
  }
}

/** The lines of a file of keys, without comments, which begin with #; empty ones do not count. */
export function keyLines(text: string): string[] {
  return text.split('\n').flatMap((line) => line.replace(/#.*/, '').trim() || [])
}

/**
 * Reads the keys that a member has kept, the one in use first. Undefined: there is no such file yet, or an
 * empty one to be mounted.
 * @throws GyreError `BAD_OPTION` if all users can read the file, or if it holds something else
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

/** Has only us read a file again: Kubernetes lets a volume's group read all files in it, at each mount. */
function restrictPermissions(path: string, found: Stats, mode: string): void {
  try {
    if (found.isFile() && mode.endsWith('0')) return chmodSync(path, 0o600)
  } catch {
    // It is the file of another user.
  }
  throw bad(`other users may read ${path} (mode ${mode}): chmod 600 it`)
}

/**
 * Writes keys, the one in use first. Whenever the process ends, the file has either these or those before.
 * The process stands still meanwhile, so this is for its start alone.
 * @throws GyreError `KEYRING_UNWRITABLE`
 */
export function writeKeyring(path: string, keys: readonly Key[]): void {
  try {
    replaceFileSync(path, formatKeys(keys))
  } catch (cause) {
    throw unwritableError(path, cause)
  }
}

/** Time for a disk to write a keyring. */
const WRITE_TIMEOUT_MS = 2_000

/** Writes the keys of a running member: one change at a time, and each within 2 s. */
export class KeyringFile {
  private readonly path: string
  private readonly writeTimeoutMs: number
  private writes: Promise<unknown> = Promise.resolve()
  /** The keys that the member holds. */
  private persisted: readonly Key[]

  constructor(
    { persisted: kept }: { readonly persisted: readonly Key[] },
    options: { readonly path: string; readonly writeTimeoutMs?: number },
  ) {
    this.persisted = kept
    this.path = options.path
    this.writeTimeoutMs = options.writeTimeoutMs ?? WRITE_TIMEOUT_MS
  }

  /** Resolves once the keys outlast a loss of power. @throws GyreError `KEYRING_UNWRITABLE` */
  async persist(keys: readonly Key[]): Promise<void> {
    try {
      await withWriteTimeout(this.writeTimeoutMs, this.write(keys))
      this.persisted = keys
    } catch (cause) {
      // Perhaps the file will have the refused keys yet: it gets those that count after that.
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
