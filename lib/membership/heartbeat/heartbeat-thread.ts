import type { Endpoint } from '../../base/endpoint.js'
import type { Transport } from '../../network/transport/index.js'
import { type Sockets, bindSockets, openServer } from '../../network/transport/internal.js'
import type { MemberIdentity, BlockedStage } from './thread-messages.js'
import { ThreadedUdpSocket } from './threaded-udp-socket.js'

/**
 * Prevents a member from being declared faulty while its event loop is blocked. The member's UDP
 * socket lives in a worker thread. The worker forwards all datagrams to the main thread, and
 * responds to pings when the main thread does not. After `hangMs` the worker stops responding, so
 * that other members detect the hang and take over the work. The worker does not gossip or relay
 * probes, because the rest of the cluster can do both without this member.
 */
export class HeartbeatThread {
  readonly hangMs: number
  private socket: ThreadedUdpSocket | undefined
  private onAnnounced!: (incarnation: number) => void

  constructor(hangMs: number) {
    this.hangMs = hangMs
  }

  /** Binds a transport like `bindUdp`, but with the UDP socket in the heartbeat thread. */
  bind(endpoint: Endpoint): Promise<Transport> {
    return bindSockets(endpoint, (ip, port) => this.open(ip, port))
  }

  /** Gives the thread the member's id and keys, which it needs in order to respond to pings. */
  setIdentity(member: MemberIdentity): void {
    this.socket?.configure({ member })
  }

  /**
   * Sets the membership updates that the heartbeat thread announces while the main thread is
   * blocked. `stages` must be sorted by increasing delay. `onAnnounced` is called with the
   * incarnation of each announced update.
   */
  setStages(stages: readonly BlockedStage[], onAnnounced: (incarnation: number) => void): void {
    this.onAnnounced = onAnnounced
    this.socket?.configure({ stages })
  }

  private async open(ip: string, port: number): Promise<Sockets> {
    // The script is imported on demand, so that members without the thread do not load it.
    const { THREAD_SCRIPT } = await import('./thread-script.js')
    const { server, port: bound } = await openServer(ip, port)
    const socket = new ThreadedUdpSocket(THREAD_SCRIPT, { ip, port: bound, hangMs: this.hangMs })
    try {
      await socket.start()
    } catch (error) {
      server.close()
      await socket.close()
      throw error
    }
    this.socket = socket
    socket.on('announced', (incarnation: number) => this.onAnnounced(incarnation))
    return { socket, server, port: bound }
  }
}
