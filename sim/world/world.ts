import type { CrashWatches } from '../../lib/conversations/index.js'
import * as core from '../../lib/core/index.js'
import { endpointAt, endpointOn } from './address-table.js'
import { SECOND_CLUSTER, withoutExtras } from './extras.js'
import type { Observer } from './observer.js'
import type { FaultableEngines } from './faultable.js'
import { EngineProcess } from './engine-process.js'
import { ProcessOutbox } from './process-outbox.js'
import { ProcessConnections } from './process-connections.js'
import { LEAVING } from './leaving.js'
import { StoreTrouble } from './store-trouble.js'
import { ProcessScheduler } from './process-scheduler.js'
import { MemberRecordCache } from './member-record-cache.js'
import { SharedMemberTable } from './shared-member-table.js'
import { SharedViewStore } from './shared-view-store.js'
import { EPOCH_SECONDS, type Memory, type WorldOptions } from './world-options.js'

/**
 * Up to this many nodes watch each other over streams. In larger worlds, to save memory, the members that
 * would have watched a node are worked out when it ends.
 */
const MAX_WATCHING_NODES = 256
/** Ports of nodes that share hosts, and of processes that come back on another one. */
const FIRST_PORT = 10_000
const FRESH_PORTS = 30_000

/**
 * A cluster in virtual time: any number of protocol engines that exchange their real bytes over a
 * simulated network. Single-threaded and deterministic: it reads no clock, and each random number is a
 * function of the seed.
 */
export class World extends ProcessScheduler implements FaultableEngines {
  private readonly records: MemberRecordCache = new MemberRecordCache()
  /** @internal True while nodes learn the first members, before time starts: observers are not told. */
  beginning = false
  /** The links to the store of leases, if a ring has one. */
  readonly store: StoreTrouble = new StoreTrouble()
  /** Nodes that are to become the voters of the ring: see `elect`. */
  elected: readonly number[] = []
  private readonly options: WorldOptions
  private readonly views: SharedViewStore
  /** How often a process has come back on another port. */
  private portChanges = 0
  /** The streams of each process that ever had any. */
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
    this.views = new SharedViewStore(this.nodes, this.directory)
    for (let i = 0; i < capacity; i++) {
      this.directory.enterId(this.id(i))
      this.processes.push(new EngineProcess(i, this.firstEndpoint(i)))
    }
    for (const observer of options.observers ?? []) this.observe(observer)
    if (this.nodes <= MAX_WATCHING_NODES) this.watchEachOther()
    if (options.start !== 'empty') this.startTogether()
  }

  /** Shows an observer what the nodes do from now on. Events of extra processes are left out. */
  override observe(observer: Observer): void {
    this.observeAll(this.capacity > this.nodes ? withoutExtras(observer, this.nodes) : observer)
  }

  /** @internal As `observe`, including the events of extra processes. */
  observeAll(observer: Observer): void {
    super.observe(observer)
  }

  /** Whether all knew each other at the start. */
  get startedTogether(): boolean {
    return this.options.start !== 'empty'
  }

  /** The options of a node's protocol: here all have the same. */
  protocolOf(_index: number): core.ProtocolOptions {
    return this.protocol
  }

  id(index: number): string {
    return this.options.idOf?.(index) ?? `node-${index}`
  }

  /** The state in which `observer` holds `subject`; `ABSENT`: it does not know it. */
  standing(observer: number, subject: number): core.Standing {
    const { table } = this.engine(observer)
    const member = subject as core.MemberIndex
    return table.has(member) ? core.stateOf(table.word(member)) : core.ABSENT
  }

  /** Whether these nodes, all that are up by default, have equal view hashes. */
  viewsEqual(among: readonly number[] = this.running()): boolean {
    const [first, ...others] = among.map((index) => this.engine(index))
    return others.every((engine) => {
      return engine.viewLow === first.viewLow && engine.viewHigh === first.viewHigh
    })
  }

  /**
   * Starts a process. It joins over the node `seed`; without one it begins by itself. A process that has
   * run before gets its saved state back as `memory` says.
   */
  boot(index: number, seed?: number, memory: Memory = 'lost'): void {
    const process = this.processes[index]
    const saved = process.loadSavedState(memory)
    this.create(process, saved?.incarnation ?? process.wallSeconds(this.time))
    process.running.learn(process.localMs(this.time), saved?.records ?? [])
    if (seed === undefined)
      this.schedule(process.index, process.running.start(process.localMs(this.time)))
    else this.streamsOf(index).join(seed)
    process.savedAtBoot = process.save(this.records)
  }

  /** Starts a process that is down on another port of its host. */
  moveOn(index: number, seed?: number, memory?: Memory): void {
    const process = this.processes[index]
    this.addresses.move(process.endpoint, -1)
    process.endpoint = endpointOn(this.hostOf(index), FRESH_PORTS + this.portChanges++)
    this.addresses.move(process.endpoint, index)
    this.boot(index, seed, memory)
  }

  /** The nodes that run on the same host, this one included. */
  neighboursOf(index: number): number[] {
    const host = this.hostOf(index)
    return this.options.hosts === undefined
      ? [index]
      : this.everyNode.filter((other) => this.hostOf(other) === host)
  }

  /** Starts a process on the address of another one that is down. */
  takeOver(index: number, from: number, seed?: number): void {
    const endpoint = this.endpointOf(from)
    this.processes[index].endpoint = endpoint
    this.addresses.move(endpoint, index)
    this.boot(index, seed)
  }

  /** Ends a process without a leave, and its host with it: open streams are not reset. */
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

  /** Ends a process by a loss of power: as `crash`, and what was not synced is gone from its disk. */
  cutPower(index: number): void {
    this.crash(index)
    this.processes[index].disk?.losePower()
  }

  /**
   * Ends a process without a leave; its host keeps running, resets open streams and refuses new ones.
   */
  kill(index: number): void {
    this.streamsOf(index).refuses = true
    if (this.nodes > MAX_WATCHING_NODES) this.resetWatchers(index)
    this.crash(index)
  }

  /** A firewall ends a node's streams, and refuses new ones. */
  refuse(index: number): void {
    if (this.nodes > MAX_WATCHING_NODES) this.resetWatchers(index)
    this.streamsOf(index).refuse()
  }

  /** Ends what `refuse` began: the node accepts streams again. */
  admit(index: number): void {
    this.streamsOf(index).refuses = false
  }

  /** No packet reaches a node any more at the address that it advertises; it reaches all. */
  hide(index: number): void {
    this.addresses.hide(index, this.endpointOf(index))
  }

  /** Ends what `hide` began. */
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

  /** Has a node announce its leave; it keeps answering until `crash` ends it. */
  leave(index: number): void {
    const process = this.processes[index]
    this.truth.left(index)
    this.schedule(process.index, process.running.leave(process.localMs(this.time)))
  }

  /** Has a node hand over all that it owns in the ring, then leave. */
  withdraw(index: number): void {
    this.setMeta(index, LEAVING)
  }

  /** Has the ring's voters be replaced by these nodes: the first of them asks for that. */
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

  private create(process: EngineProcess, incarnation: number, shared?: core.KnownView): void {
    const { index, endpoint } = process
    const table =
      shared && new SharedMemberTable(this.views, index, this.nodes, this.protocol.membersMax)
    process.begin()
    this.streams.get(index)?.begin()
    this.unschedule(index)
    process.engine = new core.SwimNode({
      protocol: this.protocol,
      // The second cluster has the same name as the first one.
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

  /** Members keep silent streams open to each other, as in production. */
  private watchEachOther(): void {
    const watches = (index: number): CrashWatches => this.streamsOf(index).conversations.watches
    this.observeAll({
      changed: (observer) => watches(observer).changed(this.clockOf(observer)),
      booted: (index) => watches(index).changed(this.clockOf(index)),
      ticked: (index) => watches(index).tick(this.clockOf(index)),
    })
  }

  /**
   * In a large world no streams are kept open for watching: finds the members that would watch this
   * node, and tells them that its stream has ended.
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

  private startDense(processes: readonly EngineProcess[]): void {
    for (const process of processes) this.create(process, EPOCH_SECONDS)
    const records = processes.map((process) => process.running.record)
    this.beginning = true
    for (const { index, running } of processes) {
      running.learn(0, records.toSpliced(index, 1))
    }
    this.beginning = false
  }

  private startShared(processes: readonly EngineProcess[]): void {
    const word = core.wordOf(EPOCH_SECONDS, core.ALIVE)
    const known = this.views.begin(
      processes.map(({ endpoint }) => endpoint),
      word,
    )
    for (const process of processes) this.create(process, EPOCH_SECONDS, known)
  }
}
