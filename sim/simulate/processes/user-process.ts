import { errorMessage } from '../../../lib/base/error.js'
import { MemoryAccount } from '../../../lib/base/load/memory-account.js'
import type { Cluster, ClusterOptions, Runtime } from '../../../lib/cluster/index.js'
import type { Endpoint } from '../../../lib/membership/core/index.js'
import {
  noFailures,
  type Receiver,
  type Stream,
  type Transport,
  type TransportFailures,
} from '../../../lib/network/transport/index.js'
import { draw } from '../../network/draw.js'
import type { SimulatedMachine } from '../../world/simulated-machine.js'
import { EPOCH_SECONDS } from '../../world/world-options.js'
import { endpointAt, type AddressTable } from '../../world/address-table.js'
import type { SimulationKernel } from '../../world/simulation-kernel.js'
import { unreachableHost, type VirtualSocket, type SocketHost } from '../../world/virtual-socket.js'
import type { Write } from '../../world/write-watchers.js'
import { NEVER } from '../context/never.js'
import type { SimulatedDatabase } from './simulated-database.js'
import { type TcpNetwork, TcpStack } from '../../sockets/tcp-network.js'
import { refuse } from '../context/call-site.js'
import {
  runIn,
  type EntryContext,
  type ProcessContext,
  type RunningSimulation,
} from '../context/process-context.js'
import { VirtualStream } from './virtual-stream.js'
import { IMMEDIATE_MS } from '../replacements/virtual-timers.js'
import { SimulatedHttp } from './simulated-http.js'

const PURPOSE = 0x67756573
const CRYPTO_PURPOSE = 0x63727970

/** The state of a node that carries over from one process instance to the next. */
type NodeState = Pick<
  UserProcess,
  | 'machine'
  | 'drawCount'
  | 'cryptoDrawCount'
  | 'joinCluster'
  | 'kill'
  | 'addressTable'
  | 'tcpNetwork'
>

/**
 * One process instance in a user's simulation, from its start until it exits. It provides the
 * virtual clock, timers, random numbers and transport that the cluster and the user's code use
 * instead of the real ones. After the process exits, none of its callbacks run.
 */
export class UserProcess implements Transport, Runtime, SocketHost, ProcessContext {
  readonly endpoint: Endpoint
  readonly failures: TransportFailures = noFailures()
  readonly index: number
  readonly machine: SimulatedMachine
  readonly ends: Set<VirtualSocket> = new Set()
  readonly http: SimulatedHttp
  readonly tcp: TcpStack
  readonly tcpNetwork: TcpNetwork
  /** The functions to call when the process exits. */
  readonly onEnd: Set<() => void> = new Set()
  entry: EntryContext | undefined
  /** Nothing measures this account, so the real heap cannot affect a simulation. */
  readonly memory: MemoryAccount = new MemoryAccount()
  /** Whether the process is still running. */
  alive = true
  /** Whether the host has failed too. A failed host neither accepts nor refuses connections. */
  hostIsGone = false
  /** The uncaught error that has ended the process, if there was one. */
  fatalError: string | undefined
  /** Whether a firewall is refusing connections to this process. */
  refuses = false
  /** The cluster that this process joined most recently. */
  cluster: Cluster | undefined
  /** This process's client for the simulated database. It is created on first use. */
  store: SimulatedDatabase | undefined
  private readonly fabric: SimulationKernel & RunningSimulation
  /** The current process instance of every node, by node index. */
  private readonly instances: readonly UserProcess[]
  private receiver: Receiver | undefined
  /** Implements `joinCluster` for code that runs in this process. */
  readonly joinCluster: (options: ClusterOptions) => Promise<Cluster>
  /** Kills the node's current process. */
  readonly kill: () => void
  /** Maps network addresses to node indexes. */
  readonly addressTable: AddressTable
  /** Number of random values drawn so far. A restarted process continues the same sequence. */
  drawCount: number
  cryptoDrawCount: number
  private readonly startedAt: number
  private isJoining = false

  constructor(
    index: number,
    fabric: SimulationKernel & RunningSimulation,
    instances: readonly UserProcess[],
    node: NodeState,
  ) {
    this.index = index
    this.endpoint = endpointAt(index)
    this.fabric = fabric
    this.instances = instances
    this.machine = node.machine
    this.drawCount = node.drawCount
    this.cryptoDrawCount = node.cryptoDrawCount
    this.startedAt = this.now()
    this.joinCluster = node.joinCluster
    this.kill = node.kill
    this.addressTable = node.addressTable
    this.tcpNetwork = node.tcpNetwork
    this.tcp = new TcpStack(this, node.tcpNetwork)
    this.http = new SimulatedHttp(this, fabric, (host) => this.processWithHost(host)?.http)
  }

  get simulation(): RunningSimulation {
    return this.fabric
  }

  get handles(): Set<object> | undefined {
    return this.entry?.handles
  }

  /** Whether the process has an open member, or waits for a response from `node.serve`. */
  get usesNetwork(): boolean {
    return this.hasMember || this.http.ends.size > 0
  }

  private get hasMember(): boolean {
    return this.isJoining || this.receiver !== undefined
  }

  get name(): string {
    return `node-${this.index}`
  }

  /**
   * Virtual milliseconds since the simulation started. Unlike `now()`, this is not affected by
   * clock faults.
   */
  get virtualMs(): number {
    return this.fabric.now
  }

  /**
   * Calls `callback` after `ms` virtual milliseconds, even if this process is paused or has exited.
   */
  afterVirtual(ms: number, callback: () => void): void {
    this.fabric.after(Math.round(ms * 1_000), callback)
  }

  /** Reports a write to the faults that are waiting for their trigger. */
  noteWrite(write: Omit<Write, 'node'>): void {
    if (!this.alive) return
    for (const watch of this.fabric.writeWatchers) watch({ ...write, node: this.index })
  }

  // The following methods implement `Runtime` and `ProcessContext`.

  join(options: ClusterOptions): Promise<Cluster> {
    if (!this.alive) return NEVER
    if (this.entry === undefined) return this.joinCluster(options)
    if (this.hasMember) refuse(this, 'start a second member', 'run each member on its own node')
    this.isJoining = true
    return this.joinCluster(options).finally(() => (this.isJoining = false))
  }

  exitWith(error: unknown): void {
    if (!this.alive) return
    this.fatalError = errorMessage(error)
    this.kill()
  }

  now(): number {
    return this.machine.clock.ms(this.fabric.time)
  }

  uptimeSeconds(): number {
    return (this.now() - this.startedAt) / 1_000
  }

  epochSeconds(): number {
    return EPOCH_SECONDS + Math.floor(this.now() / 1_000 + this.machine.clock.wallOffsetSeconds)
  }

  wallMs(): number {
    const { wallOffsetSeconds } = this.machine.clock
    return Date.UTC(2026, 0, 1) + 1_000 * (EPOCH_SECONDS + wallOffsetSeconds) + this.now()
  }

  after(ms: number, callback: () => void): () => void {
    const { machine, fabric } = this
    const { clock } = machine
    const deadline = this.now() + Math.max(0, ms)
    const due = clock.timeOf(deadline) + machine.lateUs(fabric.seed, this.index, deadline)
    const again = (leftMs: number): void => void (cancel = this.after(leftMs, callback))
    // If the clock has slowed down since the timer was set, the deadline is still in the future.
    const expire = (): void =>
      clock.timeOf(deadline) > fabric.time ? again(deadline - this.now()) : callback()
    const fire = clock.timer(fabric, ms, expire, again)
    // The clock counts whole milliseconds, so the deadline of an immediate has usually passed. Only
    // entry files get the full delay, because it would change the traces of other simulations.
    const minUs = this.entry !== undefined && ms === IMMEDIATE_MS ? 1_000 * IMMEDIATE_MS : 0
    let cancel = fabric.after(Math.max(minUs, due - fabric.time), () => this.when(fire))
    return () => cancel()
  }

  soon(callback: () => void): void {
    this.fabric.after(0, () => this.when(callback))
  }

  random(): number {
    const part = draw(this.fabric.seed, PURPOSE, this.index, 0, ++this.drawCount)
    return Math.floor(part * 4_294_967_296) | 0
  }

  cryptoRandom(): number {
    const part = draw(this.fabric.seed, CRYPTO_PURPOSE, this.index, 0, ++this.cryptoDrawCount)
    return Math.floor(part * 4_294_967_296) | 0
  }

  fetch(input: string | URL | Request, init?: RequestInit): Promise<Response> {
    return this.alive ? this.http.fetch(input, init) : NEVER
  }

  // The following methods implement `Transport`.

  start(receiver: Receiver): void {
    this.receiver = receiver
  }

  send(to: Endpoint, bytes: Uint8Array, length: number): void {
    const target = this.peerAt(to)
    if (this.alive && target !== undefined) {
      this.fabric.post(this.index, target.index, bytes, length, true)
    }
  }

  connect(to: Endpoint, timeoutMs: number): Promise<Stream> {
    const hidden = this.addressTable.hiddenAt(to)
    const target = hidden < 0 ? this.peerAt(to) : unreachableHost(hidden)
    if (target === undefined) return Promise.reject(new Error(`no node has the endpoint ${to}`))
    return VirtualStream.open(this, target, this.fabric, timeoutMs, () => {
      for (const one of this.fabric.observers.unheard) one.unheard(this.index, target.index)
    })
  }

  close(): Promise<void> {
    this.receiver = undefined
    for (const end of this.ends) {
      end.close()
      end.listener?.onClose()
    }
    return Promise.resolve()
  }

  /** Terminates the process abruptly. If the host stays up, it resets all open connections. */
  end(hostIsGone: boolean): void {
    this.alive = false
    this.hostIsGone = hostIsGone
    this.machine.clear()
    for (const end of [...this.ends, ...this.http.ends]) {
      if (hostIsGone) end.abandon()
      else end.kill()
    }
    this.tcp.close()
    for (const call of this.onEnd) call()
    this.onEnd.clear()
  }

  /** Simulates a firewall that closes this process's connections and refuses new ones. */
  refuse(): void {
    this.refuses = true
    for (const end of this.ends) end.cut()
  }

  /**
   * Delivers a datagram to the process. `bytes` is valid only during the call, so it is copied if
   * delivery may be deferred.
   */
  deliver(from: Endpoint, bytes: Uint8Array): void {
    const kept = this.machine.takesTime(this.fabric.time) ? bytes.slice() : bytes
    this.when(() => this.receiver?.datagram(from, kept), bytes.length)
  }

  get answers(): 'takes' | 'refuses' | 'nothing' {
    if (this.hostIsGone) return 'nothing'
    return this.alive && !this.refuses && this.receiver !== undefined ? 'takes' : 'refuses'
  }

  /** Accepts an inbound connection from another process. */
  accept(end: VirtualSocket): void {
    this.receiver?.stream(new VirtualStream(end, this.fabric))
  }

  /**
   * Runs a callback in this process. The callback is deferred while the process is paused or busy,
   * and is dropped if the process has exited.
   */
  when(run: () => void, length: number = 0): void {
    const { machine, fabric } = this
    if (!this.alive) return
    const handle = (): void => void (this.alive && runIn(this, run))
    if (machine.isBusy(fabric.time)) return void machine.defer(length, handle)
    machine.spend(fabric.time)
    if (machine.takesTime(fabric.time)) fabric.thawAt(machine.frozenUntil, this.index)
    handle()
  }

  /** Creates the process instance that replaces this one after a restart. */
  nextInstance(): UserProcess {
    return new UserProcess(this.index, this.fabric, this.instances, this)
  }

  private peerAt(endpoint: Endpoint): UserProcess | undefined {
    return this.instances[this.addressTable.indexOf(endpoint)]
  }

  /** Finds a process by its host name, such as `node-2`, or by its IP address. */
  processWithHost(host: string): UserProcess | undefined {
    return this.instances.find(({ name, endpoint }) => [name, hostOf(endpoint)].includes(host))
  }
}

/** Returns the IP address of an endpoint, without the port. */
function hostOf(endpoint: Endpoint): string {
  return endpoint.slice(0, endpoint.lastIndexOf(':'))
}
