import type { Cluster, ClusterOptions, Runtime } from '../../lib/cluster/index.js'
import type { Endpoint } from '../../lib/core/index.js'
import {
  noFailures,
  type Receiver,
  type Stream,
  type Transport,
  type TransportFailures,
} from '../../lib/transport/index.js'
import { draw } from '../network/draw.js'
import type { SimulatedMachine } from '../world/simulated-machine.js'
import { EPOCH_SECONDS } from '../world/world-options.js'
import { endpointAt, type AddressTable } from '../world/address-table.js'
import type { SimulationKernel } from '../world/simulation-kernel.js'
import { unreachableHost, type VirtualSocket, type SocketHost } from '../world/virtual-socket.js'
import { NEVER, type Store } from './store.js'
import { runIn, type ProcessContext } from './process-context.js'
import { VirtualStream } from './virtual-stream.js'
import { SimulatedHttp } from './simulated-http.js'

const PURPOSE = 0x67756573

/**
 * One life of one process in a user's simulation: the clock, timers, randomness and transport that a
 * cluster, and the user's own code, get there instead of the machine's. Once it has ended, nothing of it
 * runs any more.
 */
export class UserProcess implements Transport, Runtime, SocketHost, ProcessContext {
  readonly endpoint: Endpoint
  readonly failures: TransportFailures = noFailures()
  readonly index: number
  readonly machine: SimulatedMachine
  readonly ends: Set<VirtualSocket> = new Set()
  readonly http: SimulatedHttp
  /** Whether it runs. */
  alive = true
  /** Whether its host is gone, too: it neither answers nor refuses. */
  hostIsGone = false
  /** Whether a firewall refuses its streams. */
  refuses = false
  /** The cluster that it has joined last. */
  cluster: Cluster | undefined
  /** The database beside the cluster, once it has been asked for. */
  store: Store | undefined
  private readonly fabric: SimulationKernel
  /** The present life of each process of the world, by index. */
  private readonly guests: readonly UserProcess[]
  private receiver: Receiver | undefined
  /** How its code joins a cluster in the simulation. */
  readonly joins: (options: ClusterOptions) => Promise<Cluster>
  /** Which process has which address, in this world. */
  readonly whereabouts: AddressTable
  /** How many random numbers it has drawn; a later life goes on from there. */
  drawn: number

  constructor(
    index: number,
    fabric: SimulationKernel,
    guests: readonly UserProcess[],
    before: Pick<UserProcess, 'machine' | 'drawn' | 'joins' | 'whereabouts'>,
  ) {
    this.index = index
    this.endpoint = endpointAt(index)
    this.fabric = fabric
    this.guests = guests
    this.machine = before.machine
    this.drawn = before.drawn
    this.joins = before.joins
    this.whereabouts = before.whereabouts
    this.http = new SimulatedHttp(this, fabric, (host) => this.processWithHost(host)?.http)
  }

  get name(): string {
    return `node-${this.index}`
  }

  /** Virtual milliseconds since the start, which no process knows. */
  get virtualMs(): number {
    return this.fabric.now
  }

  /** Calls `callback` after `ms` virtual milliseconds, also if this process stands still or has ended. */
  afterVirtual(ms: number, callback: () => void): void {
    this.fabric.after(Math.round(ms * 1_000), callback)
  }

  // The methods of `Runtime` and `Surrounding`.

  join(options: ClusterOptions): Promise<Cluster> {
    return this.alive ? this.joins(options) : NEVER
  }

  now(): number {
    return this.machine.clock.ms(this.fabric.time)
  }

  epochSeconds(): number {
    return EPOCH_SECONDS + Math.floor(this.now() / 1_000) + this.machine.clock.wallOffsetSeconds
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
    const fire = clock.timer(fabric, ms, callback, (leftMs) => {
      cancel = this.after(leftMs, callback)
    })
    let cancel = fabric.after(Math.max(0, due - fabric.time), () => this.when(fire))
    return () => cancel()
  }

  soon(callback: () => void): void {
    this.fabric.after(0, () => this.when(callback))
  }

  random(): number {
    const part = draw(this.fabric.seed, PURPOSE, this.index, 0, ++this.drawn)
    return Math.floor(part * 4_294_967_296) | 0
  }

  fetch(input: string | URL | Request, init?: RequestInit): Promise<Response> {
    return this.alive ? this.http.fetch(input, init) : NEVER
  }

  // The methods of `Transport`.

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
    const hidden = this.whereabouts.hiddenAt(to)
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
      end.listener?.ended()
    }
    return Promise.resolve()
  }

  /** Ends the process without a leave; its host, if that goes on, resets all open streams. */
  end(hostIsGone: boolean): void {
    this.alive = false
    this.hostIsGone = hostIsGone
    this.machine.clear()
    for (const end of [...this.ends, ...this.http.ends]) {
      if (hostIsGone) end.abandon()
      else end.kill()
    }
  }

  /** A firewall ends its streams, and refuses new ones. */
  refuse(): void {
    this.refuses = true
    for (const end of this.ends) end.cut()
  }

  /** Handles a datagram. The bytes are valid only during the call. */
  deliver(from: Endpoint, bytes: Uint8Array): void {
    const kept = this.machine.takesTime(this.fabric.time) ? bytes.slice() : bytes
    this.when(() => this.receiver?.datagram(from, kept), bytes.length)
  }

  get answers(): 'takes' | 'refuses' | 'nothing' {
    if (this.hostIsGone) return 'nothing'
    return this.alive && !this.refuses && this.receiver !== undefined ? 'takes' : 'refuses'
  }

  /** Another process has opened a stream to us. */
  accept(end: VirtualSocket): void {
    this.receiver?.stream(new VirtualStream(end, this.fabric))
  }

  /** Handles an input now, or once the process no longer stands still; never after its end. */
  when(run: () => void, length: number = 0): void {
    const { machine, fabric } = this
    if (!this.alive) return
    const handle = (): void => void (this.alive && runIn(this, run))
    if (machine.isBusy(fabric.time)) return void machine.defer(length, handle)
    machine.spend(fabric.time)
    if (machine.takesTime(fabric.time)) fabric.thawAt(machine.frozenUntil, this.index)
    handle()
  }

  /** The next life of this process. */
  nextInstance(): UserProcess {
    return new UserProcess(this.index, this.fabric, this.guests, this)
  }

  private peerAt(endpoint: Endpoint): UserProcess | undefined {
    return this.guests[this.whereabouts.indexOf(endpoint)]
  }

  /** The process with a host name: `node-2`, or its address. */
  private processWithHost(host: string): UserProcess | undefined {
    return this.guests.find(({ name, endpoint }) => [name, hostOf(endpoint)].includes(host))
  }
}

/** The address in an endpoint, without its port. */
function hostOf(endpoint: Endpoint): string {
  return endpoint.slice(0, endpoint.lastIndexOf(':'))
}
