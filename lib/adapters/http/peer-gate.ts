import type { IncomingMessage, Server } from 'node:http'
import { Socket } from 'node:net'
import type { Duplex } from 'node:stream'
import { setTimeout } from 'node:timers'
import type { ClusterRing } from '../../index.js'
import { supportsPreSharedKeys } from '../../network/transport/internal.js'
import {
  type Encryption,
  type PeerPortKeys,
  HANDSHAKE_MS,
  createTlsAcceptor,
  tlsKeysOf,
} from './peer-tls.js'
import { acceptTunnels } from './tunnels.js'
import { endUpgraded } from './upgraded-connection.js'

/** The first byte of a TLS handshake. No HTTP request starts with that byte. */
const HANDSHAKE_BYTE = 0x16
/** Beyond this number of connections that have not proved the key, the oldest connection is closed. */
const MAX_UNPROVEN = 1_024

/** `members` is a peer port. A port for `everyone` also serves clients, which have nothing to prove. */
type Audience = 'members' | 'everyone'

/**
 * Decides which connections and requests of a ring come from members. One port accepts both TLS and
 * plaintext, so that members with and without encryption can work together during a rolling update.
 *
 *     connection ── first byte ──┬── TLS handshake ──► encrypted ◄── tunnel
 *                                └── plaintext: the token counts only while a peer needs plaintext
 */
export class PeerGate {
  readonly encryption: Encryption
  private readonly ring: ClusterRing
  /** Whether connections are encrypted at all. A simulation skips TLS. */
  private readonly isEncrypting: boolean
  /** The encrypted connections, each with a function that returns whether its key is still valid. */
  private readonly encrypted = new WeakMap<Duplex, () => boolean>()
  /** The connections that have presented neither a key nor the token, with the oldest first. */
  private readonly unproven = new Set<Duplex>()
  /** The connections that the HTTP server has not received yet. */
  private readonly pending = new Set<Socket>()

  constructor(ring: ClusterRing, encryption: Encryption) {
    this.ring = ring
    this.encryption = encryption
    this.isEncrypting = encryption !== 'off' && tlsKeysOf(ring) !== undefined
  }

  /** Returns whether a request that carries `token` has been forwarded by a member. */
  isFromPeer({ socket }: IncomingMessage, token: unknown): boolean {
    if (token === undefined) return false
    const { own, previous } = this.ring.peers.tokens
    const hasValidKey = this.encrypted.get(socket)
    // A valid key proves more than the token, so its holder need not wait for the new token.
    if (hasValidKey !== undefined) return (token === own || token === previous) && hasValidKey()
    if (token !== own || !this.acceptsPlaintext()) return false
    this.unproven.delete(socket)
    return true
  }

  /**
   * Returns whether `isFromPeer` has rejected a request only because a key has been removed. Its sender
   * expects a member's responses, so the request must not be served as that of a client.
   */
  isOutdated({ socket }: IncomingMessage, token: unknown): boolean {
    if (token === undefined) return false
    return token === this.ring.peers.tokens.previous || this.encrypted.get(socket)?.() === false
  }

  /**
   * Lets an HTTP server accept tunnels, and TLS on the port that the server already has. Returns a
   * function that closes the tunnels.
   */
  guard(server: Server, audience: Audience): () => void {
    const keys = tlsKeysOf(this.ring)
    if (keys !== undefined && this.isEncrypting && supportsPreSharedKeys()) {
      this.separateProtocols(server, audience, keys)
    } else if (keys !== undefined && audience === 'members') {
      server.on('connection', (socket) => socket instanceof Socket && this.awaitProof(socket))
    }
    return acceptTunnels(this.ring, (socket) => {
      this.encrypted.set(socket, () => !socket.isRetired)
      server.emit('connection', socket)
    })
  }

  /** Closes the connections that are silent or in a handshake, of which the HTTP server does not know. */
  closePending(): void {
    for (const socket of this.pending) socket.destroy()
  }

  private acceptsPlaintext(): boolean {
    if (!this.isEncrypting) return true
    return this.encryption === 'preferred' && this.ring.peers.tokens.isUsedInPlaintext
  }

  private separateProtocols(server: Server, audience: Audience, keys: PeerPortKeys): void {
    const { peers } = this.ring
    const [parseHttp] = server.listeners('connection') as ((socket: Duplex) => void)[]
    const served = new WeakSet<Duplex>()
    const serve = (socket: Duplex): void => {
      served.add(socket)
      parseHttp.call(server, socket)
    }
    const startHandshake = createTlsAcceptor(keys, {
      accept: (secure, raw, keyId) => {
        this.pending.delete(raw)
        this.unproven.delete(raw)
        this.encrypted.set(secure, () => keys.has(keyId))
        this.closeWithKey(secure, keys, keyId)
        serve(secure)
      },
      reject: () => peers.countMalformed(),
    })
    server.off('connection', parseHttp).on('connection', (socket) => {
      // A connection is emitted again after a declined offer of HTTP/2.
      if (this.encrypted.has(socket) || served.has(socket)) return serve(socket)
      this.pending.add(socket.once('close', () => this.pending.delete(socket)))
      if (audience === 'members') this.awaitProof(socket)
      peekFirstByte(socket, (byte) => {
        if (byte === HANDSHAKE_BYTE) {
          this.awaitProof(socket)
          startHandshake(socket)
        } else if (audience === 'everyone' || this.acceptsPlaintext()) {
          this.pending.delete(socket)
          serve(socket.ref().resume())
        } else {
          peers.countMalformed()
          socket.destroy()
        }
      })
    })
  }

  /** The HTTP server closes the connection earlier, once it is idle or has carried a refusal. */
  private closeWithKey(socket: Socket, keys: PeerPortKeys, keyId: string): void {
    const check = (): void => {
      if (keys.has(keyId)) return
      stop()
      endUpgraded(socket)
      setTimeout(() => socket.destroy(), this.ring.peers.drainMs).unref()
    }
    const stop = keys.onChange(check)
    socket.once('close', stop)
    check()
  }

  /** A member whose connection is closed here has not been acknowledged, so the member retries. */
  private awaitProof(socket: Socket): void {
    const { unproven } = this
    if (unproven.has(socket)) return
    unproven.add(socket.once('close', () => unproven.delete(socket)))
    if (unproven.size <= MAX_UNPROVEN) return
    const [oldest] = unproven
    unproven.delete(oldest.destroy())
  }
}

/** Calls `use` with a paused socket whose data is still unread. Closes a socket that sends nothing. */
function peekFirstByte(socket: Socket, use: (byte: number) => void): void {
  const drop = (): void => void socket.destroy()
  // `server.close` does not close this connection, so it must not keep the process alive.
  socket.unref().setTimeout(HANDSHAKE_MS, drop).on('error', drop).on('end', drop)
  socket.once('data', (first: Buffer) => {
    socket.pause().setTimeout(0, drop).off('end', drop).unshift(first)
    use(first[0])
  })
}
