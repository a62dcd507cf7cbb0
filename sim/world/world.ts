import type { ConnectionCrashDetector } from '../../lib/membership/conversations/index.js'
import * as core from '../../lib/membership/core/index.js'
import { endpointAt, endpointOn } from './address-table.js'
import { SECOND_CLUSTER, withoutExtras } from './extras.js'
import type { Observer } from './observer.js'
import type { FaultableEngines } from './faultable.js'
import { SimulatedSwimProcess } from './simulated-swim-process.js'
import { ProcessOutbox } from './process-outbox.js'
import { ProcessConnections } from './process-connections.js'
import { LEAVING } from './leaving.js'
import { LeaseStoreFaults } from './lease-store-faults.js'
import { ProcessScheduler } from './process-scheduler.js'
import { MemberRecordCache } from './member-record-cache.js'
import { SharedMemberTable } from './shared-member-table.js'
import { MembershipViewStorage } from './membership-view-storage.js'
import { EPOCH_SECONDS, type Memory, type WorldOptions } from './world-options.js'

/**
 * In simulations with up to this many nodes, members keep idle TCP connections open to detect
 * killed processes. Larger simulations omit the connections to save memory. Instead, when a node is
 * killed, they work out which members would have noticed.
 */
const MAX_WATCHING_NODES = 256
/**
 * The first port for nodes that share a host, and the first port for processes that restart on a
 * new port.
 */
const FIRST_PORT = 10_000
const FRESH_PORTS = 30_000

/**
 * A simulated cluster of protocol engines, which exchange real packets over a simulated network in
 * virtual time. The simulation is single-threaded and deterministic. It never reads the real clock,
 * and every random number is derived from the seed.
 *
 * @example
 * const world = new World({ nodes: 100, seed: 1 })
 * world.at(2_000, () => world.crash(3))
 * world.run(30_000)
 * console.log(world.viewsEqual())
 */
export class World extends ProcessScheduler implements FaultableEngines {
  private readonly records: MemberRecordCache = new MemberRecordCache()
  /**
   * @internal True while the nodes learn their initial members, before time starts. Observers are
   * not notified of those changes.
   */
  beginning = false
  /** The faults on the links to the lease store, which matter only for a ring in mode `lease`. */
  readonly store: LeaseStoreFaults = new LeaseStoreFaults()
  /** The nodes that should become the ring's voters. See `elect`. */
  elected: readonly number[] = []
  private readonly options: WorldOptions
  private readonly views: MembershipViewStorage
  /** The number of times that a process has restarted on a new port. */
  private portChanges = 0
  /** The connections of each process, created on first use. */
  private readonly streams = new Map<number, ProcessConnections>()

  constructor(options: WorldOptions) {
    const protocol = core.protocolOptions(options.profile, options.protocol)
    const { seed = 1, nodes, clusterOf: nameOf = () => 'world' } = options
    const { members = 0, strangers = 0 } = options.extras ?? {}
    const capacity = nodes + members + strangers
    const clusterOf = (index: number): string => {
      if (index < nodes) return nameOf(index)
      return index < nodes + members ? nameOf(0) : SECOND_CLUSTER
    }
    super({ ...options, seed, capacity, protocol, clusterOf, datagramBytes: protocol.mtuBytes })
    this.options = options
    this.views = new MembershipViewStorage(this.nodes, this.directory)
    for (let i = 0; i < capacity; i++) {
      this.directory.enterId(this.id(i))
      this.processes.push(new SimulatedSwimProcess(i, this.firstEndpoint(i)))
    }
    for (const observer of options.observers ?? []) this.observe(observer)
    if (this.nodes <= MAX_WATCHING_NODES) this.watchEachOther()
    if (options.start !== 'empty') this.startTogether()
  }

  /**
   * Registers an observer for all future events, except those of the temporary warm-up processes.
   */
  override observe(observer: Observer): void {
    this.observeAll(this.capacity > this.nodes ? withoutExtras(observer, this.nodes) : observer)
  }

  /**
   * @internal Registers an observer for all future events, including those of the temporary warm-up
   * processes.
   */
  observeAll(observer: Observer): void {
    super.observe(observer)
  }

  /** True if all nodes were running and knew each other at the start. */
  get startedTogether(): boolean {
    return this.options.start !== 'empty'
  }

  /** Returns the protocol options of a node. In a `World`, all nodes have the same options. */
  protocolOf(_index: number): core.EngineOptions {
    return this.protocol
  }

  id(index: number): string {
    return this.options.idOf?.(index) ?? `node-${index}`
  }

  /**
   * Returns the state of `subject` in the view of `observer`, or `ABSENT` if the observer does not
   * know that member.
   */
  standing(observer: number, subject: number): core.Standing {
    const { table } = this.engine(observer)
    const member = subject as core.MemberIndex
    return table.has(member) ? core.stateOf(table.word(member)) : core.ABSENT
  }

  /**
   * Returns true if the given nodes have identical membership views. Compares all running nodes by
   * default.
   */
  viewsEqual(among: readonly number[] = this.running()): boolean {
    const [first, ...others] = among.map((index) => this.engine(index))
    return others.every((engine) => {
      return engine.viewLow === first.viewLow && engine.viewHigh === first.viewHigh
    })
  }

  /**
   * Starts a process. It joins through the node `seed`, or starts on its own if no seed is given.
   * If the process has run before, `memory` selects the persisted state that it recovers.
   *
   * @example
   * const world = new World({ nodes: 2, start: 'empty' })
   * world.boot(0)
   * world.boot(1, 0)
   */
  boot(index: number, seed?: number, memory: Memory = 'lost'): void {
    const process = this.processes[index]
    const saved = process.loadSavedState(memory)
    this.create(process, saved?.incarnation ?? Math.floor(process.wallSeconds(this.time)))
    process.running.learn(process.localMs(this.time), saved?.records ?? [])
    if (seed === undefined)
      this.schedule(process.index, process.running.start(process.localMs(this.time)))
    else this.streamsOf(index).join(seed)
    process.savedAtBoot = process.save(this.records)
  }

  /** Restarts a stopped process on a new port of the same host. */
  moveOn(index: number, seed?: number, memory?: Memory): void {
    const process = this.processes[index]
    this.addresses.move(process.endpoint, -1)
    process.endpoint = endpointOn(this.hostOf(index), FRESH_PORTS + this.portChanges++)
    this.addresses.move(process.endpoint, index)
    this.boot(index, seed, memory)
  }

  /** Returns the nodes on the same host, including the given node. */
  neighboursOf(index: number): number[] {
    const host = this.hostOf(index)
    return this.options.hosts === undefined
      ? [index]
      : this.everyNode.filter((other) => this.hostOf(other) === host)
  }

  /** Starts a process at the address of the stopped node `from`. */
  takeOver(index: number, from: number, seed?: number): void {
    const endpoint = this.endpointOf(from)
    this.processes[index].endpoint = endpoint
    this.addresses.move(endpoint, index)
    this.boot(index, seed)
  }

  /**
   * Stops a process together with its host. The process does not leave the cluster, and its peers'
   * connections are not reset.
   */
  crash(index: number): void {
    const process = this.processes[index]
    if (process.engine === undefined) return
    this.trace.event(this.time, index, index, 0xdead)
    process.savedAtEnd = process.save(this.records)
    process.engine = undefined
    this.streams.get(index)?.end()
    this.unschedule(index)
    process.machine?.clear()
    this.truth.up[index] = 0
    this.views.retire(index)
    for (const one of this.observers.ended) one.ended(index)
  }

  /**
   * Simulates a power failure. The process crashes, and the writes that were not synced to its disk
   * are lost.
   */
  cutPower(index: number): void {
    this.crash(index)
    this.processes[index].disk?.losePower()
  }

  /**
   * Kills a process without a graceful leave. Its host keeps running, closes the open connections
   * and refuses new ones.
   */
  kill(index: number): void {
    this.streamsOf(index).refuses = true
    if (this.nodes > MAX_WATCHING_NODES) this.resetWatchers(index)
    this.crash(index)
  }

  /** Closes a node's connections and refuses new ones, as a firewall would. */
  refuse(index: number): void {
    if (this.nodes > MAX_WATCHING_NODES) this.resetWatchers(index)
    this.streamsOf(index).refuse()
  }

  /** Undoes `refuse`, so that the node accepts connections again. */
  admit(index: number): void {
    this.streamsOf(index).refuses = false
  }

  /** Makes a node unreachable at its advertised address. The node can still reach other nodes. */
  hide(index: number): void {
    this.addresses.hide(index, this.endpointOf(index))
  }

  /** Undoes `hide`, so that the node is reachable at its advertised address again. */
  show(index: number): void {
    this.addresses.show(index, this.endpointOf(index))
  }

  /** @internal */
  streamsOf(index: number): ProcessConnections {
    let streams = this.streams.get(index)
    if (streams === undefined) {
      streams = new ProcessConnections(this.processes[index], this, (other) =>
        this.streamsOf(other),
      )
      this.streams.set(index, streams)
    }
    return streams
  }

  /**
   * Makes a node announce that it is leaving. The process keeps responding until `crash` stops it.
   */
  leave(index: number): void {
    const process = this.processes[index]
    this.truth.left(index)
    this.schedule(process.index, process.running.leave(process.localMs(this.time)))
  }

  /** Makes a node hand off all its slots and then leave the cluster. */
  withdraw(index: number): void {
    this.setMeta(index, LEAVING)
  }

  /** Replaces the ring's voters with the given nodes. One of these nodes requests the change. */
  elect(indexes: readonly number[]): void {
    this.elected = indexes
  }

  setMeta(index: number, meta: Uint8Array): void {
    const process = this.processes[index]
    this.schedule(process.index, process.running.setMeta(process.localMs(this.time), meta))
  }

  private hostOf(index: number): number {
    return index % (this.options.hosts ?? Infinity)
  }

  private firstEndpoint(index: number): core.Endpoint {
    if (this.options.hosts === undefined) return endpointAt(index)
    const host = this.hostOf(index)
    const endpoint = endpointOn(host, FIRST_PORT + Math.floor(index / this.options.hosts))
    this.addresses.move(endpoint, index)
    return endpoint
  }

  private create(
    process: SimulatedSwimProcess,
    incarnation: number,
    shared?: core.KnownView,
  ): void {
    const { index, endpoint } = process
    const table =
      shared && new SharedMemberTable(this.views, index, this.nodes, this.protocol.membersMax)
    process.begin()
    this.streams.get(index)?.begin()
    this.unschedule(index)
    process.engine = new core.SwimNode({
      protocol: this.protocol,
      // The second cluster of the warm-up phase uses the same name as the first cluster.
      cluster: this.clusterOf(index < this.nodes ? index : 0),
      id: this.id(index),
      endpoint,
      incarnation,
      epochSeconds: process.wallSeconds(this.time) - Math.floor(this.now / 1_000),
      seed: [Math.imul(this.seed, 0x9e3779b1) ^ index, process.boot],
      outbox: new ProcessOutbox(process, this),
      directory: this.directory,
      table,
      known: shared,
    })
    this.truth.booted(index, incarnation)
    for (const one of this.observers.booted) one.booted(index)
    const { seeds = true } = this.options
    if (seeds && this.nodes <= MAX_WATCHING_NODES) this.streamsOf(index).watchSeeds()
  }

  /**
   * Makes members keep idle connections to each other, as in production, so that they notice a
   * killed process quickly.
   */
  private watchEachOther(): void {
    const watches = (index: number): ConnectionCrashDetector =>
      this.streamsOf(index).conversations.watches
    this.observeAll({
      changed: (observer) => watches(observer).changed(this.clockOf(observer)),
      booted: (index) => watches(index).changed(this.clockOf(index)),
      ticked: (index) => watches(index).tick(this.clockOf(index)),
    })
  }

  /**
   * Reports a closed connection to each member that would normally hold an idle connection to this
   * node. Large simulations call this method instead of keeping the connections open.
   */
  private resetWatchers(index: number): void {
    const hash = (of: number): number => this.directory.hash(of as core.MemberIndex)
    const distance = (other: number): number => (hash(index) - hash(other)) >>> 0
    const watchers = this.peersOf(index).sort((one, other) => distance(one) - distance(other))
    for (const watcher of watchers.slice(0, this.protocol.watches)) {
      const process = this.processes[watcher]
      const delay = this.judgeStream(index, watcher, 0)
      if (delay < 0) continue
      this.after(delay, () => {
        if (process.engine === undefined) return
        const member = index as core.MemberIndex
        this.input(process, 0, (now) => process.running.streamReset(now, member, true))
      })
    }
  }

  private startTogether(): void {
    const processes = this.processes.slice(0, this.nodes)
    if (this.options.layout === 'dense') this.startDense(processes)
    else this.startShared(processes)
    for (const process of processes) this.schedule(process.index, process.running.start(0, false))
  }

  private startDense(processes: readonly SimulatedSwimProcess[]): void {
    for (const process of processes) this.create(process, EPOCH_SECONDS)
    const records = processes.map((process) => process.running.record)
    this.beginning = true
    for (const { index, running } of processes) {
      running.learn(0, records.toSpliced(index, 1))
    }
    this.beginning = false
  }

  private startShared(processes: readonly SimulatedSwimProcess[]): void {
    const word = core.wordOf(EPOCH_SECONDS, core.ALIVE)
    const known = this.views.begin(
      processes.map(({ endpoint }) => endpoint),
      word,
    )
    for (const process of processes) this.create(process, EPOCH_SECONDS, known)
  }
}
