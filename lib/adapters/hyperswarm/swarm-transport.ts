import { type Endpoint, isSwarmAddress } from '../../base/endpoint.js'
import type {
  Receiver,
  Stream,
  Transport,
  TransportFailures,
} from '../../network/transport/index.js'
import type { PeerTable } from './peer-table.js'

interface SwarmTransportDeps {
  readonly udp: Transport
  readonly peers: PeerTable
  readonly closeSwarm: () => Promise<void>
}

/**
 * A transport that uses the swarm for swarm addresses, and plain UDP and TCP for all other
 * addresses.
 *
 * The swarm runs over UDP in the member's own process, so no kernel accepts, refuses or closes
 * connections on a peer's behalf. Its failures are therefore never evidence of a crash.
 */
export class SwarmTransport implements Transport {
  readonly endpoint: Endpoint
  readonly isSwarm: boolean = true
  readonly failures: TransportFailures
  receiver: Receiver | undefined
  supersede: ((reason: string) => void) | undefined
  private readonly deps: SwarmTransportDeps

  constructor(deps: SwarmTransportDeps, endpoint: Endpoint) {
    this.deps = deps
    this.endpoint = endpoint
    this.failures = deps.udp.failures
  }

  start(receiver: Receiver): void {
    this.receiver = receiver
    this.deps.udp.start(receiver)
  }

  onSuperseded(listener: (reason: string) => void): void {
    this.supersede = listener
  }

  send(to: Endpoint, bytes: Uint8Array, length: number): void {
    if (!isSwarmAddress(to)) return this.deps.udp.send(to, bytes, length)
    const peer = this.deps.peers.reach(to)
    if (peer === undefined) this.failures.sendsDropped++
    else peer.datagram(bytes.slice(0, length))
  }

  async connect(to: Endpoint, timeoutMs: number): Promise<Stream> {
    if (!isSwarmAddress(to)) return this.deps.udp.connect(to, timeoutMs)
    const peer = this.deps.peers.reach(to)
    if (peer === undefined) throw new Error(`no connection to ${to}`)
    const stream = peer.open()
    if (stream !== undefined) return stream
    this.failures.streamsRefused++
    throw new Error(`too many streams to ${to}`)
  }

  async closeStreams(): Promise<void> {
    const { udp, peers } = this.deps
    this.receiver = undefined
    const leaving = [...peers.connected.values()].map((peer) => peer.leave())
    await Promise.all([udp.closeStreams?.(), ...leaving])
  }

  async close(): Promise<void> {
    await Promise.all([this.deps.udp.close(), this.deps.closeSwarm()])
  }
}
