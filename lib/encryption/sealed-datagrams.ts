import type { Key, Keyring } from './keyring.js'
import { assert } from '../base/error.js'
import { withChecksum, withoutChecksum } from '../transport/index.js'
import { createCipheriv, createDecipheriv, hkdfSync } from 'node:crypto'

const CIPHER = 'aes-256-gcm'
const TAG_BYTES = 16
const NONCE_BYTES = 12
const MAX_COUNT = 2 ** 48

/** Derives a key for one purpose (HKDF-SHA256, RFC 5869). The cluster's own key encrypts nothing. */
export function deriveKey(key: Buffer, salt: Uint8Array, purpose: string): Buffer {
  return Buffer.from(hkdfSync('sha256', key, salt, `gyre 1 ${purpose}`, 32))
}

/**
 * The nonce of message number `count`. Each key has one sender, so no nonce comes twice with a key; with the
 * time in it, in seconds, not even after a machine was put back to an earlier state.
 */
export function nonceOf(count: number, seconds: number = 0): Buffer {
  assert(Number.isInteger(count) && count < MAX_COUNT, 'a count of 48 bits', count)
  const nonce = Buffer.alloc(NONCE_BYTES)
  nonce.writeUInt32BE(seconds, 0)
  nonce.writeUIntBE(count, NONCE_BYTES - 6, 6)
  return nonce
}

/** Key, nonce and context that a message is encrypted with. */
interface CipherParams {
  readonly key: Buffer
  readonly nonce: Buffer
  /** Bytes that both sides know, and that are authenticated too. */
  readonly context: Uint8Array
}

/** Encrypts `text` with AES-256-GCM. Returns `head` as it is, the encrypted text and its tag. */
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
 * Decrypts what `seal` returned; the head in front has `headBytes` bytes. Undefined if the key is
 * wrong or a single bit was changed.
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
 * An encrypted datagram, by bytes:
 *
 *     0      1        2 … 5    6 … 13   14 … 19    20 … 23   24 … 27   28 …
 *     0x00   version  key id   salt     counter    time      mark      sealed packet, tag
 *
 * No unencrypted packet begins with 0. The sender draws the salt once in each run of its process, and when
 * its clock jumps. The cluster's key and the salt give the key of that run, counter and time the nonce. The
 * time is in seconds since 2026-01-01 UTC: datagrams more than half a day old are dropped, so that a
 * recording cannot bring back members that others have forgotten.
 *
 * The mark is a short hash over the head and the tag, which only members can make. By it junk is dropped for
 * less than it costs to receive it. A recorded packet that is changed and sent again has a counter that is
 * used up.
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
 * The most by which a datagram's time may differ from our clock: half a day, which is
 * half the default of `tombstoneMs`.
 */
const MAX_AGE_SECONDS = 43_200
/** A clock that moves by more from one datagram to the next has jumped, or the member was silent. */
const CLOCK_JUMP_SECONDS = 60
/** Bytes that sealing adds to a datagram. */
export const ENCRYPTION_OVERHEAD_BYTES: number = HEADER_BYTES + TAG_BYTES
/** Senders whose keys and counters are kept, one for each run of a process. The oldest goes first. */
const MAX_SENDERS = 131_072

/** Reasons to drop a datagram. */
export type DropReason = 'unsealed' | 'key' | 'replay' | 'damaged'
/** The decrypted packet, or why the datagram was dropped. */
export type DecryptResult = Uint8Array | DropReason

interface SenderKey {
  readonly key: Buffer
  readonly window: ReplayWindow
}

/** Gives random numbers and the time. */
export interface CipherRuntime {
  /** 32 random bits. They must give a salt that this cluster has never seen, or nonces would repeat. */
  random(): number
  /** Seconds since 2026-01-01 UTC by the wall clock. */
  epochSeconds(): number
}

/** Encrypts (seals) the datagrams of one member, and decrypts (opens) those of the others. */
export class DatagramCipher {
  private readonly keyring: Keyring
  private readonly head = Buffer.alloc(HEADER_BYTES)
  /** The head without its mark, and the cluster's name. */
  private readonly context: Buffer
  private readonly words = new Int32Array((MARK_OFFSET + TAG_BYTES) / 4)
  private used: Key | undefined
  private sessionKey: Buffer = this.head
  private counter = 0
  private seconds = -CLOCK_JUMP_SECONDS
  private readonly world: CipherRuntime
  /** Keys of other senders, by key id and salt. */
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
    // A removed key opens nothing any more, not even for senders whose derived key we still remember.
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
    // Remember the sender only now that its datagram has proved that it holds a cluster key.
    if (known === undefined) this.remember(from, sender)
    sender.window.accept(counter)
    return plaintext
  }

  /** Encrypts a datagram for a peer. */
  encryptFor(_to: string, plaintext: Uint8Array): Buffer {
    return this.encrypt(plaintext)
  }

  /** Decrypts a datagram that has come from a peer. */
  decryptFrom(_from: string, bytes: Uint8Array): DecryptResult {
    return this.decrypt(bytes)
  }

  /**
   * Has the head name the key in use, and a salt of this run. A machine that is put back to an earlier state
   * would count from there again: it notices by its clock, and begins anew.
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
 * Field 100 of a packet, with 32 bits: the id of the sender's key. Readers of packets skip fields that they
 * do not know.
 */
const KEY_FIELD = Buffer.of(0xa5, 0x06)
const KEY_FIELD_BYTES = 6
/** Peers of which it is remembered whether they have keys. */
const MAX_PEERS = 65_536
/** For so long after a peer without keys was met, others may have none either. */
const PLAINTEXT_PEER_SECONDS = 60

/**
 * The datagrams of a member with keys whose cluster is only being given them, so that others have none yet.
 * Each peer shows what it can read:
 *
 *     an encrypted datagram                    it has keys: ours are encrypted, too
 *     a clear one that ends with a key's id    it has keys, and does not know yet that we do
 *     any other clear one                      it has none: ours are clear, and end with our key's id
 */
export class MixedModeDatagramCipher extends DatagramCipher {
  private readonly keys: Keyring
  private readonly clock: CipherRuntime
  private readonly checksums: boolean
  private readonly peers = new Map<string, boolean>()
  private plaintextPeerSeenAt = -Infinity

  /** `checksums`: clear datagrams have one, as those of `CheckedTransport`. */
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

  /** Notes whether a peer has keys. */
  recordPeer(peer: string, hasKeys: boolean): void {
    if (!hasKeys) this.plaintextPeerSeenAt = this.clock.epochSeconds()
    if (this.peers.size === MAX_PEERS) this.peers.clear()
    this.peers.set(peer, hasKeys)
  }
}

/**
 * HalfSipHash-2-4 with 32 bits (Aumasson and Bernstein, https://github.com/veorq/SipHash), over whole words:
 * a short number that only who has the key can work out. It costs a hundredth of what AES-GCM does.
 */
export function halfSipHash(key: readonly [number, number], words: Int32Array): number {
  state[0] = key[0]
  state[1] = key[1]
  state[2] = key[0] ^ 0x6c796765
  state[3] = key[1] ^ 0x74656462
  for (let i = 0; i < words.length; i++) absorb(words[i])
  // The length in bytes, in the upper 8 bits.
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

/** A counter that is this far behind the newest one, or further, is refused. */
export const WINDOW_SIZE = 1_024

/** Detects replays: accepts each counter of one sender once (RFC 4303, appendix A2). */
export class ReplayWindow {
  private newest = -1
  private readonly seen = new Uint32Array(WINDOW_SIZE >> 5)

  /** Accepts a counter. False: it was accepted before, or is too old to tell. */
  accept(counter: number): boolean {
    if (!this.isNew(counter)) return false
    if (counter > this.newest) this.advance(counter)
    const place = counter % WINDOW_SIZE
    this.seen[place >> 5] |= 1 << (place & 31)
    return true
  }

  /** Whether `take` would accept a counter. */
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
