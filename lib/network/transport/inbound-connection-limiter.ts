import { clearTimeout, setTimeout } from 'node:timers'
import type { Socket } from 'node:net'
import type { TcpStream } from './tcp-stream.js'

/** Maximum number of concurrent inbound connections. */
const MAX_INBOUND_CONNECTIONS = 1_024
/** An inbound connection is closed if its first message does not arrive within this time. */
const FIRST_MESSAGE_MS = 1_000

/**
 * Limits the number of inbound connections, and prevents a single peer from using up the limit.
 * Connections that send nothing are closed quickly. When the limit is reached, each new connection
 * evicts the least useful existing connection.
 */
export class InboundConnectionLimiter {
  /** The remote address of each open connection, oldest connection first. */
  private readonly streams = new Map<TcpStream, string>()
  private readonly capacity: number

  constructor(capacity: number = MAX_INBOUND_CONNECTIONS) {
    this.capacity = capacity
  }

  /**
   * Registers a new inbound connection. Returns the number of connections that were evicted to make
   * room for it.
   */
  admit(stream: TcpStream, socket: Socket): number {
    const address = String(socket.remoteAddress)
    const timer = setTimeout(() => {
      if (stream.receivedCount === 0) stream.destroy()
    }, FIRST_MESSAGE_MS).unref()
    const gone = this.streams.size < this.capacity ? undefined : this.pickVictim()
    this.streams.set(stream, address)
    socket.once('close', () => {
      clearTimeout(timer)
      this.streams.delete(stream)
    })
    gone?.destroy()
    return gone === undefined ? 0 : 1
  }

  /**
   * Picks the connection to evict. Connections that have sent nothing go first, followed by those
   * that have sent only one message, which could be a replay. Idle connections come next, and all
   * others come last. Ties are broken by choosing the address with the most connections, and then
   * the connection that has been silent the longest.
   */
  private pickVictim(): TcpStream {
    const counts = new Map<string, number>()
    for (const address of this.streams.values()) {
      counts.set(address, (counts.get(address) ?? 0) + 1)
    }
    const most = Math.max(...counts.values())
    const ranked = [...this.streams].map(([stream, address]) => {
      const need = stream.inUse ? 3 : Math.min(stream.receivedCount, 2)
      return { stream, rank: 2 * need + (counts.get(address) === most ? 0 : 1) }
    })
    const [pickVictim] = ranked.toSorted((one, other) => {
      return one.rank - other.rank || one.stream.lastReceivedAt - other.stream.lastReceivedAt
    })
    return pickVictim.stream
  }
}
