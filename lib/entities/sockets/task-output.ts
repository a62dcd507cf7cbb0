import { type Connection, type SocketRegistry, encodeMessage } from './socket-registry.js'

const MAX_REPLAY_BYTES = 256 * 1_024
/** The least that a message counts towards the limit, because small messages take more memory. */
const MIN_MESSAGE_BYTES = 32

/** Sends the broadcasts of one run immediately, and retains some for clients that connect later. */
export class TaskOutput {
  private readonly sockets: SocketRegistry
  private readonly key: string
  /** The first message is always retained, because it tells a client that an attempt has started. */
  private first: string | Uint8Array | undefined
  private readonly latest: (string | Uint8Array)[] = []
  private bytes = 0

  constructor(sockets: SocketRegistry, key: string) {
    this.sockets = sockets
    this.key = key
  }

  /** @throws GyreError `BAD_VALUE` */
  broadcast(data: string | Uint8Array): void {
    const bytes = encodeMessage(data)
    const isBinary = typeof data !== 'string'
    for (const connection of this.sockets.accepted(this.key)) connection.write(bytes, isBinary)
    // A small Buffer would keep the whole pool from which it was allocated alive.
    this.retain(isBinary ? new Uint8Array(data) : data)
  }

  replay(connection: Connection): void {
    for (const data of this.first === undefined ? [] : [this.first, ...this.latest]) {
      connection.write(encodeMessage(data), typeof data !== 'string')
    }
  }

  private retain(data: string | Uint8Array): void {
    if (this.first === undefined) return void (this.first = data)
    this.latest.push(data)
    this.bytes += sizeOf(data)
    while (this.bytes > MAX_REPLAY_BYTES) this.bytes -= sizeOf(this.latest.shift() as typeof data)
  }
}

function sizeOf(data: string | Uint8Array): number {
  return Math.max(MIN_MESSAGE_BYTES, Buffer.byteLength(data))
}
