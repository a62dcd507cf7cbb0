import type { Keyring } from './keyring.js'
import { withChecksum, withoutChecksum } from '../transport/internal.js'
import { type DecryptResult, type CipherRuntime, DatagramCipher } from './datagram-cipher.js'

/**
 * The protobuf tag of field 100, a 32-bit field that carries the sender's key id in a plaintext
 * packet. Members that do not know this field skip it.
 */
const KEY_FIELD = Buffer.of(0xa5, 0x06)
const KEY_FIELD_BYTES = 6
/** Maximum number of peers whose encryption support is remembered. */
const MAX_PEERS = 65_536
/**
 * After a peer without keys is seen, datagrams to unknown peers are sent in plaintext for this many
 * seconds. The unknown peers may not have keys either.
 */
const PLAINTEXT_PEER_SECONDS = 60

/**
 * The datagram cipher that is used while encryption is being rolled out and some members have no
 * keys yet. The format that is sent to a peer depends on what was last received from that peer:
 *
 *     received                              the peer                       sent
 *     an encrypted datagram                 has keys                       encrypted
 *     plaintext that ends with a key id     has keys, is unsure about us   encrypted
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
  constructor(keyring: Keyring, runtime: CipherRuntime, cluster: string, checksums: boolean) {
    super(keyring, runtime, cluster)
    this.keys = keyring
    this.clock = runtime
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
