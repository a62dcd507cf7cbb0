import {
  createPrivateKey,
  createPublicKey,
  randomBytes,
  sign,
  verify,
  type KeyObject,
} from 'node:crypto'
import { OptionError } from '../base/error.js'

const SEED_BYTES = 32
const KEY_BYTES = 32
/** Header before the 32 bytes of an Ed25519 key in PKCS #8 (RFC 8410). */
const PKCS8_HEADER = Buffer.from('302e020100300506032b657004220420', 'hex')
/** The most of them that a snapshot keeps. */
const MAX_PERSISTED_PINS = 10_000
/** The most ids whose first seen key is remembered. */
const MAX_PINS = 131_072

/** Public keys in base64, by the member's id. */
export type TrustedKeys = Readonly<Record<string, string>>

/** A key that was seen with an id; `key` once a signature was checked with it. */
interface PinnedKey {
  readonly text: string
  readonly key?: KeyObject
}

/** A new identity for a member: 32 random bytes in base64, to be kept secret. */
export function newIdentity(): string {
  return randomBytes(SEED_BYTES).toString('base64')
}

interface IdentityOptions {
  readonly secret: string
  readonly trusted?: TrustedKeys | undefined
  /** The public key of who can have members forgotten. */
  readonly operator?: string | undefined
}

/**
 * A member's own Ed25519 key, and the check of other members' signatures: their keys must be those in
 * the list `trusted`, or without a list the first ones seen with their ids.
 */
export class SigningIdentity {
  private readonly key: KeyObject
  private readonly publicKeyBytes: Buffer
  private trusted: ReadonlyMap<string, string> | undefined
  /** The public key of who can have members forgotten, in base64. */
  readonly operator: string | undefined
  private readonly pinned = new Map<string, PinnedKey>()

  /** @throws GyreError `BAD_OPTION`, without the secret in its message */
  constructor({ secret, trusted, operator }: IdentityOptions) {
    const der = Buffer.concat([PKCS8_HEADER, decodeKey('identity', secret)])
    this.key = createPrivateKey({ key: der, format: 'der', type: 'pkcs8' })
    const { x } = createPublicKey(this.key).export({ format: 'jwk' })
    this.publicKeyBytes = Buffer.from(String(x), 'base64url')
    if (trusted !== undefined) this.trust(trusted)
    if (operator !== undefined) this.operator = decodeKey('operator', operator).toString('base64')
  }

  /** Believes only these keys from now on. @throws GyreError `BAD_OPTION` */
  trust(trusted: TrustedKeys): void {
    const keys = Object.entries(trusted).map(([id, key]): [string, string] => {
      return [id, decodeKey(`trusted ${id}`, key).toString('base64')]
    })
    this.trusted = new Map(keys)
  }

  /** Without a list: the keys that were seen, to be known after a restart too. */
  get pins(): TrustedKeys {
    if (this.trusted !== undefined) return {}
    return Object.fromEntries(
      [...this.pinned].slice(-MAX_PERSISTED_PINS).map(([id, { text }]) => [id, text]),
    )
  }

  /** Takes keys for seen. */
  pin(keys: TrustedKeys): void {
    for (const [id, text] of Object.entries(keys)) this.pinned.set(id, { text })
  }

  /** Whether the member's key, as it was seen, is the one that is believed now. */
  isTrusted(id: string): boolean {
    return this.trusted === undefined || this.trusted.get(id) === (this.pinned.get(id)?.text ?? '')
  }

  /** The public key in base64, for the option `trusted` of the other members. */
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
