import { keepNewest } from '../../base/keep-newest.js'
import type { Key, Keyring } from './keyring.js'
import { TAG_BYTES, deriveKey, nonceOf, encrypt, decrypt } from './aes-gcm.js'
import { halfSipHash } from './half-siphash.js'

/**
 * The byte layout of an encrypted datagram:
 *
 *     0      1        2 … 5    6 … 13   14 … 19    20 … 23   24 … 27   28 …
 *     0x00   version  key id   salt     counter    time      mark      ciphertext, tag
 *
 * A plaintext packet never starts with 0. The sender picks a random salt when its process starts
 * and whenever its clock jumps. The session key is derived from the cluster key and the salt, and
 * the nonce consists of the counter and the time. The time is in seconds since 2026-01-01 UTC.
 * Datagrams older than 12 hours are dropped, so that replayed traffic cannot bring back members
 * that the cluster has forgotten.
 *
 * The mark is a short keyed hash of the header and the tag, which only members can compute. It lets
 * the receiver drop junk far more cheaply than by decrypting it. A captured datagram whose
 * ciphertext was altered still has a valid mark, but it is dropped just as cheaply because its
 * counter has already been used.
 */
const ENCRYPTED_MARKER = 0
const VERSION = 1
const KEY_ID_OFFSET = 2
const SALT_OFFSET = 6
const COUNTER_OFFSET = 14
const TIME_OFFSET = 20
const MARK_OFFSET = 24
const HEADER_BYTES = 28
/**
 * Maximum difference between a datagram's timestamp and the local clock. It is 12 hours, which is
 * half the default of `tombstoneMs`.
 */
const MAX_AGE_SECONDS = 43_200
/**
 * A gap of this length between two outgoing datagrams is treated as a clock jump, even though the
 * member may just have been idle.
 */
const CLOCK_JUMP_SECONDS = 60
/** Number of bytes that encryption adds to a datagram. */
export const ENCRYPTION_OVERHEAD_BYTES: number = HEADER_BYTES + TAG_BYTES
/**
 * Maximum number of senders whose session key and replay window are cached. Each process instance
 * counts as one sender, and the oldest is evicted first.
 */
const MAX_SENDERS = 131_072

/** The reason why a datagram was dropped. */
export type DropReason = 'unsealed' | 'key' | 'replay' | 'damaged'
/** The decrypted packet, or the reason why the datagram was dropped. */
export type DecryptResult = Uint8Array | DropReason

/**
 * Size of the replay window. A counter that is at least this far behind the newest counter is
 * rejected.
 */
export const WINDOW_SIZE = 1_024

/**
 * A sliding window that detects replayed datagrams by accepting each counter value from a sender
 * only once (RFC 4303, appendix A2).
 */
export class ReplayWindow {
  private newest = -1
  private readonly seen = new Uint32Array(WINDOW_SIZE >> 5)

  /**
   * Records a counter. Returns false if the counter was already accepted or is too old to be
   * checked.
   */
  accept(counter: number): boolean {
    if (!this.isNew(counter)) return false
    if (counter > this.newest) this.advance(counter)
    const place = counter % WINDOW_SIZE
    this.seen[place >> 5] |= 1 << (place & 31)
    return true
  }

  /** Whether `accept` would return true for this counter. */
  isNew(counter: number): boolean {
    if (counter > this.newest) return true
    const place = counter % WINDOW_SIZE
    return (
      counter > this.newest - WINDOW_SIZE && (this.seen[place >> 5] & (1 << (place & 31))) === 0
    )
  }

  private advance(counter: number): void {
    for (let next = Math.max(this.newest + 1, counter - WINDOW_SIZE + 1); next <= counter; next++) {
      const place = next % WINDOW_SIZE
      this.seen[place >> 5] &= ~(1 << (place & 31))
    }
    this.newest = counter
  }
}

interface SenderKey {
  readonly key: Buffer
  readonly window: ReplayWindow
}

/** The randomness and the clock that encryption depends on. */
export interface CipherRuntime {
  /**
   * Returns 32 random bits, which are used to build salts. A salt must never repeat within a
   * cluster, or nonces would be reused.
   */
  random(): number
  /** Returns the wall-clock time in seconds since 2026-01-01 UTC. */
  epochSeconds(): number
}

/**
 * Encrypts a member's outgoing datagrams, and decrypts incoming datagrams while rejecting replays.
 */
export class DatagramCipher {
  private readonly keyring: Keyring
  private readonly head = Buffer.alloc(HEADER_BYTES)
  /**
   * The additional authenticated data for AES-GCM. It consists of the datagram header without the
   * keyed hash (the mark), followed by the cluster name.
   */
  private readonly context: Buffer
  private readonly words = new Int32Array((MARK_OFFSET + TAG_BYTES) / 4)
  private used: Key | undefined
  private sessionKey: Buffer = this.head
  private counter = 0
  private seconds = -CLOCK_JUMP_SECONDS
  private readonly runtime: CipherRuntime
  /** The session key and replay window of each sender, indexed by key id and salt. */
  private readonly senders = new Map<string, SenderKey>()

  constructor(keyring: Keyring, runtime: CipherRuntime, cluster: string) {
    this.keyring = keyring
    this.context = Buffer.concat([Buffer.alloc(MARK_OFFSET), Buffer.from(cluster)])
    this.runtime = runtime
    this.head[0] = ENCRYPTED_MARKER
    this.head[1] = VERSION
  }

  encrypt(plaintext: Uint8Array): Buffer {
    const { head, context } = this
    const seconds = this.runtime.epochSeconds()
    const key = this.keyFor(seconds)
    this.counter++
    head.writeUIntBE(this.counter, COUNTER_OFFSET, 6)
    head.writeUInt32BE(seconds, TIME_OFFSET)
    head.copy(context, 0, 0, MARK_OFFSET)
    const nonce = nonceOf(this.counter, seconds)
    const encrypted = encrypt({ key: this.sessionKey, nonce, context }, head, plaintext)
    encrypted.writeInt32LE(this.markOf(key, encrypted), MARK_OFFSET)
    return encrypted
  }

  decrypt(bytes: Uint8Array): DecryptResult {
    const encrypted = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length)
    if (encrypted[0] !== ENCRYPTED_MARKER || encrypted[1] !== VERSION) return 'unsealed'
    if (encrypted.length < ENCRYPTION_OVERHEAD_BYTES) return 'key'
    // Check the keyring first, so that a removed key stops working even for senders whose session
    // key is cached.
    const key = this.keyring.find(encrypted.toString('hex', KEY_ID_OFFSET, SALT_OFFSET))
    if (key === undefined || encrypted.readInt32LE(MARK_OFFSET) !== this.markOf(key, encrypted))
      return 'key'
    const counter = encrypted.readUIntBE(COUNTER_OFFSET, 6)
    const seconds = encrypted.readUInt32BE(TIME_OFFSET)
    if (Math.abs(this.runtime.epochSeconds() - seconds) > MAX_AGE_SECONDS) return 'replay'
    const from = encrypted.toString('latin1', KEY_ID_OFFSET, COUNTER_OFFSET)
    const known = this.senders.get(from)
    if (known?.window.isNew(counter) === false) return 'replay'
    const sender = known ?? { key: this.sessionKeyOf(key, encrypted), window: new ReplayWindow() }
    encrypted.copy(this.context, 0, 0, MARK_OFFSET)
    const params = { key: sender.key, nonce: nonceOf(counter, seconds), context: this.context }
    const plaintext = decrypt(params, HEADER_BYTES, encrypted)
    if (plaintext === undefined) return 'key'
    // Cache the session key only after successful decryption, which proves that the sender has a
    // cluster key.
    if (known === undefined) keepNewest(this.senders.set(from, sender), MAX_SENDERS)
    sender.window.accept(counter)
    return plaintext
  }

  /**
   * Encrypts a datagram for a specific peer. `MixedModeDatagramCipher` overrides this to allow
   * plaintext.
   */
  encryptFor(_to: string, plaintext: Uint8Array): Buffer {
    return this.encrypt(plaintext)
  }

  /**
   * Decrypts a datagram from a specific peer. `MixedModeDatagramCipher` overrides this to allow
   * plaintext.
   */
  decryptFrom(_from: string, bytes: Uint8Array): DecryptResult {
    return this.decrypt(bytes)
  }

  /**
   * Updates the key id and the salt in the header, and returns the active key. A new salt is chosen
   * whenever the clock jumps, because a virtual machine that is restored from a snapshot would
   * otherwise reuse its counters.
   */
  private keyFor(seconds: number): Key {
    const { head, keyring } = this
    const hasJumped = Math.abs(seconds - this.seconds) >= CLOCK_JUMP_SECONDS
    this.seconds = seconds
    if (hasJumped)
      for (const at of [0, 4]) head.writeInt32LE(this.runtime.random(), SALT_OFFSET + at)
    const { active } = keyring
    if (hasJumped || active !== this.used) {
      this.used = active
      head.write(active.id, KEY_ID_OFFSET, 'hex')
      this.sessionKey = this.sessionKeyOf(active, head)
    }
    return active
  }

  private sessionKeyOf(key: Key, head: Buffer): Buffer {
    return deriveKey(key.bytes, head.subarray(SALT_OFFSET, COUNTER_OFFSET), 'datagrams')
  }

  private markOf(key: Key, encrypted: Buffer): number {
    const { words } = this
    const heads = MARK_OFFSET / 4
    const tagAt = encrypted.length - TAG_BYTES
    for (let i = 0; i < heads; i++) words[i] = encrypted.readInt32LE(4 * i)
    for (let i = 0; i < TAG_BYTES / 4; i++) words[heads + i] = encrypted.readInt32LE(tagAt + 4 * i)
    return halfSipHash(key.markKey, words)
  }
}
