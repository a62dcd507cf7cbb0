import { clearTimeout, setImmediate, setTimeout } from 'node:timers'
import type { Socket } from 'node:net'
import type { TcpStream } from './tcp-stream.js'

/** Maximum number of concurrent inbound connections. */
const MAX_INBOUND_CONNECTIONS = 1_024
/** An inbound connection is overdue if its first message does not arrive within this time. */
const FIRST_MESSAGE_MS = 1_000
/**
 * The share of the limit that overdue connections may use. Some are kept, because a peer whose event
 * loop is blocked sends its first message late.
 */
const OVERDUE_SHARE = 1 / 8

/**
 * Limits the number of inbound connections, and prevents a single peer from using up the limit.
 * Only a few connections may stay silent for long. When the limit is reached, each new connection
 * evicts the least useful existing connection.
 */
export class InboundConnectionLimiter {
  /** The remote address of each open connection, oldest connection first. */
  private readonly streams = new Map<TcpStream, string>()
  /** The connections that have been overdue, oldest first. Some may have spoken since. */
  private readonly overdue = new Set<TcpStream>()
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
    // If this process was blocked, the message may be waiting in the socket, so let one poll pass.
    const check = (): void => void setImmediate(() => this.checkOverdue(stream))
    const timer = setTimeout(check, FIRST_MESSAGE_MS).unref()
    const gone = this.streams.size < this.capacity ? undefined : this.pickVictim()
    this.streams.set(stream, address)
    socket.once('close', () => {
      clearTimeout(timer)
      this.streams.delete(stream)
      this.overdue.delete(stream)
    })
    gone?.destroy()
    return gone === undefined ? 0 : 1
  }

  private checkOverdue(stream: TcpStream): void {
    const { overdue } = this
    if (stream.receivedCount > 0 || !this.streams.has(stream)) return
    overdue.add(stream)
    for (const one of overdue) if (one.receivedCount > 0) overdue.delete(one)
    if (overdue.size <= OVERDUE_SHARE * this.capacity) return
    const [oldest] = overdue
    overdue.delete(oldest)
    oldest.destroy()
  }

  /**
   * Picks the connection to evict. Connections that have sent nothing go first, followed by those
   * that have sent only one message, which could be a replay. Idle connections come next, and all
   * others come last. Ties are broken by choosing the address with the most connections, and then
   * the connection that has been silent the longest.
   */
  private pickVictim(): TcpStream {
    const byAddress = Map.groupBy(this.streams.values(), (address) => address)
    const most = Math.max(...byAddress.values().map(({ length }) => length))
    const ranked = [...this.streams].map(([stream, address]) => {
      const need = stream.inUse ? 3 : Math.min(stream.receivedCount, 2)
      return { stream, rank: 2 * need + (byAddress.get(address)?.length === most ? 0 : 1) }
    })
    const [pickVictim] = ranked.toSorted((one, other) => {
      return one.rank - other.rank || one.stream.lastReceivedAt - other.stream.lastReceivedAt
    })
    return pickVictim.stream
  }
}
