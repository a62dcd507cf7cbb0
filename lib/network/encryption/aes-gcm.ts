import { assert } from '../../base/error.js'
import { createCipheriv, createDecipheriv, hkdfSync } from 'node:crypto'

const CIPHER = 'aes-256-gcm'
export const TAG_BYTES = 16
const NONCE_BYTES = 12
const MAX_COUNT = 2 ** 48

/**
 * Derives a key for one purpose with HKDF-SHA256 (RFC 5869). The cluster key itself is never used
 * to encrypt.
 */
export function deriveKey(key: Buffer, salt: Uint8Array, purpose: string): Buffer {
  return Buffer.from(hkdfSync('sha256', key, salt, `gyre 1 ${purpose}`, 32))
}

/**
 * Returns the nonce for message number `count`. Each derived key has a single sender, so a nonce is
 * never reused. The nonce also includes the time in seconds, so that it stays unique even if a
 * virtual machine is restored from a snapshot.
 */
export function nonceOf(count: number, seconds: number = 0): Buffer {
  assert(
    Number.isInteger(count) && count < MAX_COUNT,
    'the nonce counter to be an integer that fits in 48 bits',
    count,
  )
  // A pooled buffer is already outside the heap, where the cipher needs it.
  const nonce = Buffer.allocUnsafe(NONCE_BYTES)
  nonce.writeUInt32BE(seconds, 0)
  nonce.writeUInt16BE(0, 4)
  nonce.writeUIntBE(count, NONCE_BYTES - 6, 6)
  return nonce
}

/** The key, nonce and additional authenticated data for one message. */
interface CipherParams {
  readonly key: Buffer
  readonly nonce: Buffer
  /** Additional authenticated data (AAD), which both sides know and which is not encrypted. */
  readonly context: Uint8Array
}

/**
 * Encrypts a message with AES-256-GCM. Returns the unencrypted `head`, followed by the ciphertext
 * and the tag.
 */
export function encrypt(
  { key, nonce, context }: CipherParams,
  head: Uint8Array,
  plaintext: Uint8Array,
): Buffer {
  const cipher = createCipheriv(CIPHER, key, nonce, { authTagLength: TAG_BYTES })
  cipher.setAAD(context)
  return Buffer.concat([head, cipher.update(plaintext), cipher.final(), cipher.getAuthTag()])
}

/**
 * Decrypts the output of `encrypt`, skipping a header of `headBytes` bytes. Returns undefined if
 * the key is wrong or the message was modified.
 */
export function decrypt(
  { key, nonce, context }: CipherParams,
  headBytes: number,
  encrypted: Uint8Array,
): Buffer | undefined {
  const end = encrypted.length - TAG_BYTES
  if (end < headBytes) return undefined
  const decipher = createDecipheriv(CIPHER, key, nonce, { authTagLength: TAG_BYTES })
  decipher.setAAD(context)
  decipher.setAuthTag(encrypted.subarray(end))
  const plaintext = decipher.update(encrypted.subarray(headBytes, end))
  try {
    decipher.final()
  } catch {
    return undefined
  }
  return plaintext
}
