// TLS 1.3 for the connections between members and for the peer port. Instead of a certificate, both ends
// prove that they have a pre-shared key. `node:tls` is loaded on first use, so that a service without
// keys does not pay for it.
import { constants } from 'node:crypto'
import type { Socket } from 'node:net'
import type {
  PSKCallbackNegotation,
  SecureContext,
  SecureContextOptions,
  TLSSocket,
} from 'node:tls'

export const TLS_SETTINGS: SecureContextOptions = {
  minVersion: 'TLSv1.3',
  maxVersion: 'TLSv1.3',
  // Node.js uses a pre-shared key only with SHA-256, which rules out AES-256. If an OpenSSL policy forbids
  // this suite, as security level 4 does, a member still joins, but its requests fail with `UNREACHABLE`.
  ciphers: 'TLS_AES_128_GCM_SHA256',
  ecdhCurve: 'X25519:P-256',
  // An empty list saves the time for loading the root certificates, none of which is trusted.
  ca: [],
  // A self-contained ticket would stay valid after its key has been removed. With this option, TLS 1.3
  // sends only the id of a session, which the server cannot resume without a `resumeSession` listener.
  secureOptions: constants.SSL_OP_NO_TICKET,
}

/**
 * Node.js encrypts a whole write into one native buffer, and keeps that buffer until the connection
 * closes. A smaller limit would slow down a busy process, because each write takes a turn of the event loop.
 */
const MAX_WRITE_BYTES = 1_024 * 1_024

let context: SecureContext | undefined

function sharedContext(): SecureContext {
  return (context ??= process.getBuiltinModule('node:tls').createSecureContext(TLS_SETTINGS))
}

/**
 * Returns whether this runtime can use a pre-shared key. Bun and Deno ignore `pskCallback`, and
 * Electron's BoringSSL has no pre-shared keys for TLS 1.3.
 */
export function supportsPreSharedKeys(): boolean {
  return !['bun', 'deno', 'electron'].some((name) => name in process.versions)
}

/**
 * Starts the client's side of a handshake, and calls `onSecure` once the server has proved that it has
 * the key. Nothing may be written to the returned socket before that call.
 */
export function startTlsClient(
  socket: Socket,
  key: PSKCallbackNegotation,
  onSecure: () => void,
): TLSSocket {
  const secure = process.getBuiltinModule('node:tls').connect({
    socket,
    secureContext: sharedContext(),
    pskCallback: () => key,
    // There is no certificate whose name could be checked.
    checkServerIdentity: () => undefined,
  })
  return secure.once('secureConnect', () => {
    // A server may ignore the key and send a certificate, which `NODE_TLS_REJECT_UNAUTHORIZED` can
    // make acceptable. Only a handshake with the key counts as a resumed session.
    if (secure.isSessionReused()) onSecure()
    else secure.destroy(new Error('the server did not use the pre-shared key'))
  })
}

/**
 * Starts the server's side of a handshake. The server has no certificate, so the handshake fails unless
 * the client has the key, and OpenSSL holds back earlier writes until then.
 */
export function startTlsServer(socket: Socket, psk: Buffer, onSecure: () => void): TLSSocket {
  const { TLSSocket } = process.getBuiltinModule('node:tls')
  const options = { isServer: true, secureContext: sharedContext(), pskCallback: () => psk }
  const secure = new TLSSocket(socket, options).once('secure', onSecure)
  // Without a `tls.Server`, this event is the only report of an invalid record after the handshake.
  return secure.on('_tlsError', (error: Error) => secure.destroy(error))
}

/**
 * Makes a socket encrypt its corked and queued buffers in slices, so that a burst does not permanently
 * enlarge the connection.
 */
export function limitWriteSize(secure: Socket): void {
  const writev = (secure._writev as NonNullable<Socket['_writev']>).bind(secure)
  secure._writev = function writeSlice(entries, done): void {
    let room = MAX_WRITE_BYTES
    const last = entries.findIndex(({ chunk }) => (room -= chunk.length) < 0)
    if (last < 0) return writev(entries, done)
    const { chunk, encoding } = entries[last]
    const slice = [...entries.slice(0, last), { chunk: chunk.subarray(0, room), encoding }]
    const rest = [{ chunk: chunk.subarray(room), encoding }, ...entries.slice(last + 1)]
    writev(slice, (error) => (error ? done(error) : writeSlice(rest, done)))
  }
}
