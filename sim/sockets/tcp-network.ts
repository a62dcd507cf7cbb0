import type { Endpoint } from '../../lib/membership/core/index.js'
import { endpointAt, indexAt } from '../world/address-table.js'
import type { LeaseStoreFaults } from '../world/lease-store-faults.js'
import { REJECTED, type SimulationKernel } from '../world/simulation-kernel.js'
import {
  type TcpAddress,
  TcpConnection,
  type TcpListener,
  type TcpRoute,
} from './tcp-connection.js'

const { isIP } = process.getBuiltinModule('node:net')

export const LOOPBACK = '127.0.0.1'
export const LOOPBACK_US = 50
const LOCAL_NAME = /^(localhost|127(\.\d+){3}|::1?|0\.0\.0\.0)$/
const WILDCARD = /^(::|0\.0\.0\.0)$/
const [FIRST_PORT, PORT_COUNT] = [32_768, 28_000]

/** A simulated process, or the test, as the owner of sockets. */
export interface TcpHost {
  /** The test's index is the number of nodes. */
  readonly index: number
  readonly alive: boolean
  readonly hostIsGone: boolean
  /** Whether a firewall is refusing connections between this node and the others. */
  readonly refuses: boolean
  readonly tcp: TcpStack
  /** The timers and sockets that keep the process from exiting. */
  readonly handles?: Set<object> | undefined
  now(): number
  after(ms: number, callback: () => void): () => void
  /** A paused process drops a datagram of `length` bytes if its receive buffer is full. */
  when(run: () => void, length?: number): void
}

interface TcpWorld extends SimulationKernel {
  readonly storeTrouble: LeaseStoreFaults
  hostAt(index: number): TcpHost
}

/** The host names and routes of one simulation. */
export class TcpNetwork {
  /** Whether any code has listened on a port, or run an entry file. */
  isUsed = false
  /** Whatever Node.js would retain after the simulation, unless it is disposed of. */
  readonly resources: Set<{ dispose(): void }> = new Set()
  readonly world: TcpWorld
  /** Maps the names of the hosts that the test plays, and their addresses, to their addresses. */
  private readonly external = new Map<string, string>()

  constructor(world: TcpWorld) {
    this.world = world
  }

  /** Returns the IP address of a host name, or undefined if the name is unknown. */
  lookup(given: string): string | undefined {
    const name = given.toLowerCase()
    if (LOCAL_NAME.test(name)) return LOOPBACK
    if (isIP(name) !== 0) return name
    const index = Number(/^node-(\d+)$/.exec(name)?.[1])
    return index < this.world.nodes ? this.addressOf(index) : this.external.get(name)
  }

  /** Makes the test play the host with this name, and returns the host's address. */
  register(name: string): string {
    const number = this.external.size + 2
    const address = this.lookup(name) ?? `198.18.${number >> 8}.${number & 255}`
    this.external.set(name.toLowerCase(), address).set(address, address)
    return address
  }

  addressOf(index: number): string {
    return index < this.world.nodes ? endpointAt(index).split(':')[0] : '198.18.0.1'
  }

  /** Returns the index of the host that has this address, or -1 if there is none. */
  indexOf(address: string): number {
    const { nodes } = this.world
    const index = indexAt(`${address}:7946` as Endpoint)
    if (index >= 0 && index < nodes) return index
    return this.external.has(address) || address === this.addressOf(nodes) ? nodes : -1
  }

  /** Returns the routes from a client to a server and back. */
  routes(client: number, server: number, local: TcpAddress, remote: TcpAddress): TcpRoute[] {
    const { world } = this
    const route = (source: number, target: number, from: TcpAddress, to: TcpAddress): TcpRoute => {
      const isTargetDown = (): boolean => world.hostAt(target).hostIsGone
      const judge = (length: number, opens: boolean): number => {
        if (isTargetDown() || world.hostAt(source).hostIsGone) return -1
        if (source === target) return LOOPBACK_US
        if (this.isFirewalled(source, target)) return REJECTED
        // The host of a restarting store still responds, with resets.
        const mayBeDelayed = server === world.nodes && !world.storeTrouble.refuses(client)
        const extraMs = mayBeDelayed ? world.storeTrouble.delayMs(client) : 0
        if (extraMs === Infinity) return -1
        return world.judgeStream(source, target, length, opens) + Math.round(1_000 * extraMs)
      }
      return { source, target, local: from, remote: to, judge, isTargetDown }
    }
    return [route(client, server, local, remote), route(server, client, remote, local)]
  }

  dispose(): void {
    for (const resource of this.resources) resource.dispose()
    this.resources.clear()
  }

  private isFirewalled(a: number, b: number): boolean {
    const { world } = this
    return Math.max(a, b) < world.nodes && (world.hostAt(a).refuses || world.hostAt(b).refuses)
  }
}

let stackCount = 0

/** The listening ports and the connections of one host. */
export class TcpStack {
  /** Unique across simulations. */
  readonly id: number = stackCount++
  readonly host: TcpHost
  readonly network: TcpNetwork
  readonly connections: Set<TcpConnection> = new Set()
  private readonly listeners = new Map<string, TcpListener>()
  /** The ports whose servers listen only on loopback, and therefore refuse other nodes. */
  private readonly loopbackPorts = new Set<number>()
  private portCount = 0

  constructor(host: TcpHost, network: TcpNetwork) {
    this.host = host
    this.network = network
  }

  /** Chooses a server's address. A node uses its own, because `name` refers to the real network. */
  bind(name: string, port: number): TcpAddress {
    const { network, host } = this
    network.isUsed = true
    const address = this.isTest
      ? network.register(name || 'localhost')
      : network.addressOf(host.index)
    const chosen = port || this.freePort(address)
    if (LOCAL_NAME.test(name) && !WILDCARD.test(name)) this.loopbackPorts.add(chosen)
    else this.loopbackPorts.delete(chosen)
    return { address, family: 'IPv4', port: chosen }
  }

  isListening(address: string, port: number): boolean {
    return this.listeners.has(this.keyOf(address, port))
  }

  /** Returns a function that stops listening. */
  listen(
    { address, port }: TcpAddress,
    protocols: readonly string[],
    accept: TcpListener['accept'],
  ): () => void {
    const key = this.keyOf(address, port)
    const enqueue = (connection: TcpConnection): void => {
      if (!this.host.alive || this.isRestartingFor(connection.route.target))
        return connection.reset()
      this.connections.add(connection)
      this.host.when(() => {
        if (this.listeners.get(key)?.accept === enqueue) return accept(connection)
        this.connections.delete(connection)
        connection.reset()
      })
    }
    if (this.host.alive) this.listeners.set(key, { protocols, accept: enqueue })
    return () => void this.listeners.delete(key)
  }

  /** Returns undefined if no host has this address. */
  connect(given: string, port: number): TcpConnection | undefined {
    const { network, host } = this
    const address = network.lookup(given) ?? given
    const server = address === LOOPBACK ? host.index : network.indexOf(address)
    if (server < 0) return undefined
    const own = address === LOOPBACK ? LOOPBACK : network.addressOf(host.index)
    const local: TcpAddress = { address: own, family: 'IPv4', port: this.freePort(own) }
    const [out, back] = network.routes(host.index, server, local, { ...local, address, port })
    const connection = new TcpConnection(network.world, out)
    if (!host.alive) return connection
    this.connections.add(connection)
    connection.connect(back, () => {
      const { tcp } = network.world.hostAt(server)
      if (tcp.isRestartingFor(host.index)) return undefined
      // The test may play a reverse proxy on the server's host.
      const isPeer = server !== host.index && !this.isTest && !tcp.isTest
      if (isPeer && tcp.loopbackPorts.has(port)) return undefined
      return tcp.listeners.get(tcp.keyOf(address, port))
    })
    return connection
  }

  /** Closes everything, because the process has exited or its host has crashed. */
  close(): void {
    this.listeners.clear()
    for (const connection of this.connections) {
      if (this.host.hostIsGone) connection.forget()
      else connection.close()
    }
  }

  /** Breaks the connections that these nodes have opened to this host's servers. */
  resetClients(nodes: readonly number[]): void {
    for (const connection of this.connections) {
      if (!connection.isClient && nodes.includes(connection.route.target)) connection.abort()
    }
  }

  get isTest(): boolean {
    return this.host.index === this.network.world.nodes
  }

  /** Returns the next ephemeral port, which may be in use. */
  nextPort(): number {
    return FIRST_PORT + (this.portCount++ % PORT_COUNT)
  }

  private isRestartingFor(client: number): boolean {
    return this.isTest && this.network.world.storeTrouble.refuses(client)
  }

  private keyOf(address: string, port: number): string {
    return this.isTest ? `${address}:${port}` : `${port}`
  }

  private freePort(address: string): number {
    const port = this.nextPort()
    return this.isListening(address, port) ? this.freePort(address) : port
  }
}
