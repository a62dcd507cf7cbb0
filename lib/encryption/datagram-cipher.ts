import type { Key, Keyring } from './keyring.js'
import { assert } from '../base/error.js'
import { withChecksum, withoutChecksum } from '../transport/index.js'
import { createCipheriv, createDecipheriv, hkdfSync } from 'node:crypto'

const CIPHER = 'aes-256-gcm'
const TAG_BYTES = 16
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
 * never reused. Including the time in seconds keeps that true even after a virtual machine is
 * restored from a snapshot.
 */
export function nonceOf(count: number, seconds: number = 0): Buffer {
  assert(Number.isInteger(count) && count < MAX_COUNT, 'a count of 48 bits', count)
  const nonce = Buffer.alloc(NONCE_BYTES)
  nonce.writeUInt32BE(seconds, 0)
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
 * A gap this long between two sent datagrams is treated as a clock jump, although the member may
 * just have been idle.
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

interface SenderKey {
  readonly key: Buffer
  readonly window: ReplayWindow
}

/** The randomness and the clock that encryption depends on. */
export interface CipherRuntime {
  /**
   * Returns 32 random bits. Salts are made from these and must never repeat within a cluster, or
   * nonces would be reused.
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
   * The additional authenticated data: the header without its mark, followed by the cluster name.
   */
  private readonly context: Buffer
  private readonly words = new Int32Array((MARK_OFFSET + TAG_BYTES) / 4)
  private used: Key | undefined
  private sessionKey: Buffer = this.head
  private counter = 0
  private seconds = -CLOCK_JUMP_SECONDS
  private readonly world: CipherRuntime
  /** The session key and replay window of each sender, indexed by key id and salt. */
  private readonly senders = new Map<string, SenderKey>()

  constructor(
    parts: { readonly keyring: Keyring; readonly world: CipherRuntime },
    { cluster }: { readonly cluster: string },
  ) {
    this.keyring = parts.keyring
    this.context = Buffer.concat([Buffer.alloc(MARK_OFFSET), Buffer.from(cluster)])
    this.world = parts.world
    this.head[0] = ENCRYPTED_MARKER
    this.head[1] = VERSION
  }

  encrypt(plaintext: Uint8Array): Buffer {
    const { head, context } = this
    const seconds = this.world.epochSeconds()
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
    if (Math.abs(this.world.epochSeconds() - seconds) > MAX_AGE_SECONDS) return 'replay'
    const from = encrypted.toString('latin1', KEY_ID_OFFSET, COUNTER_OFFSET)
    const known = this.senders.get(from)
    if (known?.window.isNew(counter) === false) return 'replay'
    const sender = known ?? { key: this.sessionKeyOf(key, encrypted), window: new ReplayWindow() }
    encrypted.copy(this.context, 0, 0, MARK_OFFSET)
    const params = { key: sender.key, nonce: nonceOf(counter, seconds), context: this.context }
    const plaintext = decrypt(params, HEADER_BYTES, encrypted)
    if (plaintext === undefined) return 'key'
    // Cache the sender only after its datagram has proved that it holds a cluster key.
    if (known === undefined) this.remember(from, sender)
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
   * Updates the key id and the salt in the header, and returns the active key. A virtual machine
   * that is restored from a snapshot would reuse its counters, so a jump of the clock causes a new
   * salt to be picked.
   */
  private keyFor(seconds: number): Key {
    const { head, keyring } = this
    const hasJumped = Math.abs(seconds - this.seconds) >= CLOCK_JUMP_SECONDS
    this.seconds = seconds
    if (hasJumped) for (const at of [0, 4]) head.writeInt32LE(this.world.random(), SALT_OFFSET + at)
    const { active: used } = keyring
    if (hasJumped || used !== this.used) {
      this.used = used
      head.write(used.id, KEY_ID_OFFSET, 'hex')
      this.sessionKey = this.sessionKeyOf(used, head)
    }
    return used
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

  private remember(from: string, sender: SenderKey): void {
    if (this.senders.size === MAX_SENDERS) {
      this.senders.delete(this.senders.keys().next().value as string)
    }
    this.senders.set(from, sender)
  }
}

/**
 * The protobuf tag of field 100, a 32-bit field that carries the sender's key id in a plaintext
 * packet. Members that do not know this field skip it.
 */
const KEY_FIELD = Buffer.of(0xa5, 0x06)
const KEY_FIELD_BYTES = 6
/** Maximum number of peers for which the cipher remembers whether they have keys. */
const MAX_PEERS = 65_536
/**
 * After a peer without keys is seen, unknown peers are sent plaintext for this long, because they
 * may lack keys too.
 */
const PLAINTEXT_PEER_SECONDS = 60

/**
 * The datagram cipher that is used while encryption is being rolled out and some members have no
 * keys yet. The format that is sent to a peer depends on what was last received from that peer:
 *
 *     received                              the peer                       sent
 *     an encrypted datagram                 has keys                       encrypted
 *     plaintext that ends with a key id     has keys, but thinks we do not encrypted
 *     any other plaintext                   has no keys                    plaintext with our key id
 */
export class MixedModeDatagramCipher extends DatagramCipher {
  private readonly keys: Keyring
  private readonly clock: CipherRuntime
  private readonly checksums: boolean
  private readonly peers = new Map<string, boolean>()
  private plaintextPeerSeenAt = -Infinity

  /**
   * If `checksums` is true, plaintext datagrams carry the same checksum that `CheckedTransport`
   * adds.
   */
  constructor(
    parts: { readonly keyring: Keyring; readonly world: CipherRuntime },
    { cluster, checksums }: { readonly cluster: string; readonly checksums: boolean },
  ) {
    super(parts, { cluster })
    this.keys = parts.keyring
    this.clock = parts.world
    this.checksums = checksums
  }

  override encryptFor(to: string, plaintext: Uint8Array): Buffer {
    const { keys, clock } = this
    const encryptsByDefault =
      clock.epochSeconds() - this.plaintextPeerSeenAt > PLAINTEXT_PEER_SECONDS
    if (this.peers.get(to) ?? encryptsByDefault) return this.encrypt(plaintext)
    const clear = Buffer.concat([plaintext, KEY_FIELD, Buffer.from(keys.active.id, 'hex')])
    return this.checksums ? withChecksum(clear) : clear
  }

  override decryptFrom(from: string, bytes: Uint8Array): DecryptResult {
    const decrypted = this.decrypt(bytes)
    if (decrypted !== 'unsealed') {
      if (typeof decrypted !== 'string') this.recordPeer(from, true)
      return decrypted
    }
    const plaintext = this.checksums ? withoutChecksum(bytes) : bytes
    if (plaintext === undefined) return 'damaged'
    const end = Buffer.from(plaintext.subarray(-KEY_FIELD_BYTES))
    const hasKeys =
      end.indexOf(KEY_FIELD) === 0 && this.keys.find(end.toString('hex', 2)) !== undefined
    this.recordPeer(from, hasKeys)
    return hasKeys ? plaintext.subarray(0, -KEY_FIELD_BYTES) : plaintext
  }

  /** Records whether a peer has encryption keys. */
  recordPeer(peer: string, hasKeys: boolean): void {
    if (!hasKeys) this.plaintextPeerSeenAt = this.clock.epochSeconds()
    if (this.peers.size === MAX_PEERS) this.peers.clear()
    this.peers.set(peer, hasKeys)
  }
}

/**
 * Computes HalfSipHash-2-4 with a 32-bit output over whole words (Aumasson and Bernstein,
 * https://github.com/veorq/SipHash). This keyed hash costs about one hundredth as much as AES-GCM.
 */
export function halfSipHash(key: readonly [number, number], words: Int32Array): number {
  state[0] = key[0]
  state[1] = key[1]
  state[2] = key[0] ^ 0x6c796765
  state[3] = key[1] ^ 0x74656462
  for (let i = 0; i < words.length; i++) absorb(words[i])
  // The final block holds the message length in bytes in its upper 8 bits.
  absorb(words.length << 26)
  state[2] ^= 0xff
  rounds(4)
  return state[1] ^ state[3]
}

const state = new Int32Array(4)

function absorb(word: number): void {
  state[3] ^= word
  rounds(2)
  state[0] ^= word
}

function rounds(count: number): void {
  let [a, b, c, d] = [state[0], state[1], state[2], state[3]]
  for (let i = 0; i < count; i++) {
    a = (a + b) | 0
    b = rotated(b, 5) ^ a
    a = rotated(a, 16)
    c = (c + d) | 0
    d = rotated(d, 8) ^ c
    a = (a + d) | 0
    d = rotated(d, 7) ^ a
    c = (c + b) | 0
    b = rotated(b, 13) ^ c
    c = rotated(c, 16)
  }
  state[0] = a
  state[1] = b
  state[2] = c
  state[3] = d
}

function rotated(word: number, by: number): number {
  return (word << by) | (word >>> (32 - by))
}

/**
 * Size of the replay window. A counter that is at least this far behind the newest counter is
 * rejected.
 */
export const WINDOW_SIZE = 1_024

/**
 * A sliding window that detects replays by accepting each counter of a sender only once (RFC 4303,
 * appendix A2).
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
