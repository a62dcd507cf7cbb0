import {
  createPrivateKey,
  createPublicKey,
  randomBytes,
  sign,
  verify,
  type KeyObject,
} from 'node:crypto'
import { OptionError } from '../../base/error.js'

const SEED_BYTES = 32
const KEY_BYTES = 32
/** The PKCS #8 header that precedes the 32 bytes of an Ed25519 private key (RFC 8410). */
const PKCS8_HEADER = Buffer.from('302e020100300506032b657004220420', 'hex')
/** Maximum number of pinned public keys that are persisted in the snapshot file. */
const MAX_PERSISTED_PINS = 10_000
/** Maximum number of pinned public keys that are kept in memory. */
const MAX_PINS = 131_072

/** Maps member ids to their base64-encoded public keys. */
export type TrustedKeys = Readonly<Record<string, string>>

/**
 * The public key pinned for a member id. The parsed `key` is cached after the first signature
 * check.
 */
interface PinnedKey {
  readonly text: string
  readonly key?: KeyObject
}

/** Generates a secret for the `identity` option: 32 random bytes, encoded in base64. */
export function newIdentity(): string {
  return randomBytes(SEED_BYTES).toString('base64')
}

interface IdentityOptions {
  readonly secret: string
  readonly trusted?: TrustedKeys | undefined
  /** The public key of the operator, who is allowed to remove members from the cluster. */
  readonly operator?: string | undefined
}

/**
 * Signs with this member's Ed25519 key and verifies the signatures of other members. A member's
 * public key must match the `trusted` list. Without such a list, the first key seen for each id is
 * pinned (trust on first use).
 */
export class SigningIdentity {
  private readonly key: KeyObject
  private readonly publicKeyBytes: Buffer
  private trusted: ReadonlyMap<string, string> | undefined
  /**
   * The base64-encoded public key of the operator, who is allowed to remove members from the
   * cluster.
   */
  readonly operator: string | undefined
  private readonly pinned = new Map<string, PinnedKey>()

  /**
   * @throws GyreError `BAD_OPTION` if a key is malformed. The message never contains the secret.
   */
  constructor({ secret, trusted, operator }: IdentityOptions) {
    const der = Buffer.concat([PKCS8_HEADER, decodeKey('identity', secret)])
    this.key = createPrivateKey({ key: der, format: 'der', type: 'pkcs8' })
    const { x } = createPublicKey(this.key).export({ format: 'jwk' })
    this.publicKeyBytes = Buffer.from(String(x), 'base64url')
    if (trusted !== undefined) this.trust(trusted)
    if (operator !== undefined) this.operator = decodeKey('operator', operator).toString('base64')
  }

  /**
   * Replaces the list of trusted public keys.
   * @throws GyreError `BAD_OPTION`
   */
  trust(trusted: TrustedKeys): void {
    const keys = Object.entries(trusted).map(([id, key]): [string, string] => {
      return [id, decodeKey(`trusted ${id}`, key).toString('base64')]
    })
    this.trusted = new Map(keys)
  }

  /**
   * The pinned public keys to persist across restarts. The result is empty if a `trusted` list is
   * in use.
   */
  get pins(): TrustedKeys {
    if (this.trusted !== undefined) return {}
    return Object.fromEntries(
      [...this.pinned].slice(-MAX_PERSISTED_PINS).map(([id, { text }]) => [id, text]),
    )
  }

  /** Pins public keys, such as those restored from the snapshot file. */
  pin(keys: TrustedKeys): void {
    for (const [id, text] of Object.entries(keys)) this.pinned.set(id, { text })
  }

  /** Whether the key last seen for a member is still trusted. */
  isTrusted(id: string): boolean {
    return this.trusted === undefined || this.trusted.get(id) === (this.pinned.get(id)?.text ?? '')
  }

  /**
   * This member's base64-encoded public key, which other members list in their `trusted` option.
   */
  get publicKey(): string {
    return this.publicKeyBytes.toString('base64')
  }

  prove(bytes: Uint8Array): Uint8Array {
    return Buffer.concat([this.publicKeyBytes, sign(null, bytes, this.key)])
  }

  holds(id: Uint8Array, proof: Uint8Array, bytes: Uint8Array): boolean {
    const name = Buffer.from(id).toString()
    const text = Buffer.from(proof.subarray(0, KEY_BYTES)).toString('base64')
    const known = this.pinned.get(name)
    const expected = this.trusted ? this.trusted.get(name) : (known?.text ?? text)
    if (expected !== text) return false
    const key = (known?.text === text ? known.key : undefined) ?? publicKey(text)
    if (!verify(null, bytes, key, proof.subarray(KEY_BYTES))) return false
    if (known !== undefined || this.pinned.size < MAX_PINS) this.pinned.set(name, { text, key })
    return true
  }

  isOperators(proof: Uint8Array, bytes: Uint8Array): boolean {
    const text = Buffer.from(proof.subarray(0, KEY_BYTES)).toString('base64')
    return text === this.operator && verify(null, bytes, publicKey(text), proof.subarray(KEY_BYTES))
  }
}

function publicKey(text: string): KeyObject {
  const x = Buffer.from(text, 'base64').toString('base64url')
  return createPublicKey({ key: { kty: 'OKP', crv: 'Ed25519', x }, format: 'jwk' })
}

function decodeKey(what: string, text: unknown): Buffer {
  const bytes = typeof text === 'string' ? Buffer.from(text.trim(), 'base64') : Buffer.alloc(0)
  if (bytes.length === KEY_BYTES) return bytes
  throw new OptionError(what, `expected 32 bytes in base64, got ${bytes.length} bytes`)
}
