import type { Endpoint } from '../../base/endpoint.js'
import type { Receiver, Stream, Transport, TransportFailures } from '../transport/index.js'
import { DatagramCipher, type DropReason, type CipherRuntime } from './datagram-cipher.js'
import { MixedModeDatagramCipher } from './mixed-mode-datagram-cipher.js'
import type { Keyring } from './keyring.js'
import { type PlaintextFallback, EncryptedStream } from './encrypted-stream.js'

/** Maximum number of connection salts that are remembered for replay detection. */
const MAX_SALTS = 65_536

/**
 * Remembers the salts of the most recent inbound connections, in order to detect replayed
 * handshakes.
 */
export class SaltReplayCache {
  private readonly capacity: number
  /** The remembered salts, oldest first. */
  private readonly known = new Set<string>()

  constructor(capacity: number) {
    this.capacity = capacity
  }

  /**
   * Records the salt of a connection. Returns false if the salt was seen before, which indicates a
   * replay.
   */
  record(salt: string): boolean {
    if (this.known.has(salt)) return false
    this.known.add(salt)
    if (this.known.size > this.capacity)
      this.known.delete(this.known.values().next().value as string)
    return true
  }
}

interface EncryptedTransportDeps {
  readonly inner: Transport
  readonly keyring: Keyring
  readonly runtime: CipherRuntime
  /** The cluster name, which is authenticated with every message. */
  readonly cluster: string
  /** See `ConnectionCipherDeps.otherName`. */
  readonly otherName?: string | undefined
  /**
   * If set, the transport also communicates in plaintext with peers that have no keys. `checksums`
   * specifies whether plaintext datagrams carry a checksum.
   */
  readonly mixed?: { readonly checksums: boolean } | undefined
  /**
   * Whether connections may encrypt whole writes. A custom transport must not, because a wrapper
   * around one of its connections would then see plaintext.
   */
  readonly allowsRecords?: boolean
}

/**
 * Wraps a transport and encrypts all of its traffic with AES-256-GCM. The cluster name is
 * authenticated with every message, so two clusters stay separate even if they share a key. Traffic
 * that cannot be decrypted is counted and dropped.
 */
export class EncryptedTransport implements Transport {
  readonly failures: TransportFailures
  /** See `EncryptedStreamDeps.onPlaintext`. */
  onPlaintext: ((frame: Uint8Array) => void) | undefined
  private readonly deps: EncryptedTransportDeps
  private readonly name: Buffer
  private readonly cipher: DatagramCipher
  /** The cipher for mixed mode, or undefined if peers without keys are rejected. */
  private readonly mixed: MixedModeDatagramCipher | undefined
  private readonly salts = new SaltReplayCache(MAX_SALTS)

  constructor(deps: EncryptedTransportDeps) {
    const { keyring, runtime, cluster, mixed } = deps
    this.deps = deps
    this.name = Buffer.from(cluster)
    this.failures = deps.inner.failures
    this.mixed = mixed && new MixedModeDatagramCipher(keyring, runtime, cluster, mixed.checksums)
    this.cipher = this.mixed ?? new DatagramCipher(keyring, runtime, cluster)
  }

  get endpoint(): Endpoint {
    return this.deps.inner.endpoint
  }

  start(receiver: Receiver): void {
    this.deps.inner.start({
      datagram: (from, bytes) => {
        const opened = this.cipher.decryptFrom(from, bytes)
        if (typeof opened === 'string') this.countDrop(opened)
        else receiver.datagram(from, opened)
      },
      stream: (stream) => receiver.stream(this.wrap(stream, undefined, this.mixed && {})),
    })
  }

  send(to: Endpoint, bytes: Uint8Array, length: number): void {
    const encrypted = this.cipher.encryptFor(to, bytes.subarray(0, length))
    this.deps.inner.send(to, encrypted, encrypted.length)
  }

  async connect(to: Endpoint, timeoutMs: number, keyId?: string): Promise<Stream> {
    const { inner, keyring } = this.deps
    const stream = await inner.connect(to, timeoutMs)
    // Never fall back to plaintext if the caller specified a key, because the connection may be
    // used to transfer a new key.
    if (keyId !== undefined || this.mixed === undefined) {
      return this.wrap(stream, keyId ?? keyring.active.id)
    }
    const { mixed } = this
    const clear = {
      reconnect: (): Promise<Stream> => inner.connect(to, timeoutMs),
      onPeerKnown: (hasKeys: boolean): void => mixed.recordPeer(to, hasKeys),
    }
    return this.wrap(stream, keyring.active.id, clear)
  }

  get keyIds(): readonly string[] {
    const { active, ids } = this.deps.keyring
    return [active.id, ...ids.filter((id) => id !== active.id)]
  }

  useKey(id: string): void {
    this.deps.keyring.use(id)
  }

  async closeStreams(): Promise<void> {
    await this.deps.inner.closeStreams?.()
  }

  close(): Promise<void> {
    return this.deps.inner.close()
  }

  /**
   * Wraps a connection in encryption. `keyId` selects the key for an outbound connection and is
   * undefined for an inbound one.
   */
  private wrap(inner: Stream, keyId: string | undefined, clear?: PlaintextFallback): Stream {
    const { name } = this
    const { keyring, runtime, allowsRecords, otherName } = this.deps
    const random = (): number => runtime.random()
    const refused = (why: DropReason): void => this.countDrop(why)
    const isNew = (salt: string): boolean => this.salts.record(salt)
    return new EncryptedStream(
      {
        inner,
        allowsRecords,
        keyring,
        clusterName: name,
        otherName: otherName === undefined ? undefined : Buffer.from(otherName),
        onPlaintext: this.onPlaintext,
        random,
        onDropped: refused,
        recordSalt: isNew,
        fallback: clear,
      },
      keyId,
    )
  }

  private countDrop(why: DropReason): void {
    if (why === 'unsealed') this.failures.droppedUnsealed++
    else if (why === 'damaged') this.failures.droppedDamaged++
    else if (why === 'key') this.failures.droppedKey++
    else this.failures.droppedReplay++
  }
}
