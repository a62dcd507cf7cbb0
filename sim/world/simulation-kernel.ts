import { DatagramBuffer, DatagramPool } from '../network/datagram-pool.js'
import { Network, type NetworkOptions } from '../network/network.js'
import { HeapScheduler } from '../time/heap-scheduler.js'
import type { Scheduler } from '../time/scheduler.js'
import { TimingWheel } from '../time/timing-wheel.js'
import * as core from '../../lib/core/index.js'
import { CPU_COST_US, CpuBudgets } from './cpu-budgets.js'
import { Trace } from './trace.js'
import { Truth } from './truth.js'
import { EPOCH_SECONDS } from './world-options.js'
import { ObserverRegistry } from './observer-registry.js'
import type { Datagram, Observer } from './observer.js'

/** Kinds of entries in the scheduler. */
const TICK = 0
const DATAGRAM = 1
const THAW = 2
const ACTION = 3

/**
 * Entries that may follow each other without time moving on: a base, and more for each node. Beyond that
 * the run is aborted: without latency, nodes that keep answering each other would never end.
 */
const MAX_EVENTS_PER_INSTANT = 50_000
const MAX_EVENTS_PER_INSTANT_AND_NODE = 1_000

/**
 * How many entries are announced to `expect` before they are handled: few enough that their data is
 * still in the processor's cache by then, and that hardly any new entry comes in between.
 */
const PREFETCH_EVENTS = 32

/** See `Fabric.judgeStream`. */
export const REJECTED = -2

export interface KernelOptions {
  readonly nodes: number
  /** The number of processes, if there are extras besides the nodes. */
  readonly capacity?: number
  readonly seed: number
  readonly network?: NetworkOptions
  readonly scheduler?: 'wheel' | 'heap'
  /** The longest datagram, in bytes. */
  readonly datagramBytes: number
}

/**
 * Virtual time and a simulated network. Subclasses add what runs in it: `World` protocol engines,
 * `SimulatedWorld` the clusters of a user's test.
 *
 *     post ─► network: rules, link ─► scheduler ─► deliver
 *     wakeAt, thawAt, at ───────────► scheduler ─► wake, thaw, the action
 */
export abstract class SimulationKernel {
  /** A hash over all datagrams and changes of views: equal for equal runs. */
  readonly trace: Trace = new Trace()
  /** Like `trace`, but only over changes of views, not over the datagrams that caused them. */
  readonly story: Trace = new Trace()
  readonly network: Network
  readonly truth: Truth
  readonly nodes: number
  /** The number of processes: the nodes, and the extras of a prelude. */
  readonly capacity: number
  readonly seed: number
  /** Entries of the scheduler that were handled so far. */
  events = 0
  /** Virtual microseconds. */
  time = 0
  /** @internal */
  readonly observers: ObserverRegistry = new ObserverRegistry()
  /** @internal */
  readonly cpu: CpuBudgets = new CpuBudgets(this)
  private readonly scheduler: Scheduler
  private readonly datagrams = new DatagramPool()
  /** Buffers for the datagram that is being sent, and for the one that is being delivered. */
  private readonly sendBuffer: DatagramBuffer
  private readonly receiveBuffer: DatagramBuffer
  private readonly actions = new Map<number, () => void>()
  private serial = 0
  /** Entries handled since time last moved on. */
  private eventsThisInstant = 0
  /**
   * Called ahead of time with the nodes that the next entries concern, and with the source of each
   * datagram (−1: a timer).
   */
  protected prefetch: ((nodes: Int32Array, sources: Int32Array, count: number) => void) | undefined
  private readonly prefetchedNodes = new Int32Array(PREFETCH_EVENTS)
  private readonly sources = new Int32Array(PREFETCH_EVENTS)
  /** How many of the announced entries are not handled yet. */
  private prefetchedCount = 0

  constructor(options: KernelOptions) {
    this.nodes = options.nodes
    this.capacity = options.capacity ?? options.nodes
    this.truth = new Truth(this.capacity, EPOCH_SECONDS)
    this.seed = options.seed
    this.sendBuffer = new DatagramBuffer(options.datagramBytes)
    this.receiveBuffer = new DatagramBuffer(options.datagramBytes)
    this.scheduler = options.scheduler === 'heap' ? new HeapScheduler() : new TimingWheel()
    const { network = {} } = options
    this.network = new Network(this.capacity, options.seed, network)
    if (network.lossUntilMs !== undefined) this.at(network.lossUntilMs, () => this.network.calm())
  }

  /** Virtual milliseconds since the start. */
  get now(): number {
    return Math.floor(this.time / 1_000)
  }

  /** Entries that wait in the scheduler. */
  get waiting(): number {
    return this.scheduler.length
  }

  /** Shows an observer what happens from now on. */
  observe(observer: Observer): void {
    this.observers.add(observer)
  }

  /** Calls `action` at a time in virtual milliseconds, now if that is past. */
  at(nowMs: number, action: () => void): void {
    this.after(Math.max(0, Math.round(nowMs * 1_000) - this.time), action)
  }

  /** Calls `action` after `us` virtual microseconds; returns a function that cancels it. */
  after(us: number, action: () => void): () => void {
    const serial = this.serial++
    this.actions.set(serial, action)
    this.scheduler.push(this.time + us, ACTION, serial)
    return () => void this.actions.delete(serial)
  }

  /** Runs the world for `ms` virtual milliseconds. */
  run(ms: number): void {
    const end = this.time + Math.round(ms * 1_000)
    while (this.stepBy(end));
  }

  /**
   * Runs the world until `holds()` is true; false if that takes longer than `ms` virtual milliseconds.
   */
  runUntil(holds: () => boolean, ms: number): boolean {
    const end = this.time + Math.round(ms * 1_000)
    while (!holds()) {
      if (!this.stepBy(end)) return holds()
    }
    return true
  }

  /** Tells the observers that a fault begins or ends. */
  noteFault(name: string, nodes: readonly number[], begins: boolean): void {
    for (const one of this.observers.fault) one.fault(name, nodes, begins)
  }

  /** @internal Notes that an engine has changed what it holds of a member. */
  noteChange(
    { table }: core.SwimNode,
    observer: number,
    member: core.MemberIndex,
    from: core.Standing,
    to: core.Standing,
  ): void {
    this.trace.event(this.time, observer, member, from * 8 + to)
    this.story.event(this.time, observer, member, from * 8 + to)
    if (member === observer && to === core.ALIVE) {
      this.truth.spoke(observer, core.incarnationOf(table.word(member)))
    }
    for (const one of this.observers.changed) one.changed(observer, member, from, to)
  }

  /**
   * @internal Sends a datagram; the bytes are copied. `isShown`: the observers were already shown it,
   * before it was sealed.
   */
  post(
    source: number,
    target: number,
    bytes: Uint8Array,
    length: number,
    isShown: boolean = false,
  ): void {
    const { sendBuffer: buffer, datagrams: mail } = this
    this.cpu.charge(source, CPU_COST_US.send)
    const place = mail.allocate(length)
    buffer.place = place
    buffer.source = source
    buffer.target = target
    buffer.length = length
    for (let i = 0; i < length; i++) buffer.bytes[i] = bytes[i]
    if (!isShown) for (const one of this.observers.sent) one.sent(buffer)
    const { packet } = this.network
    packet.source = source
    packet.target = target
    packet.bytes = buffer.bytes
    packet.length = length
    packet.stream = false
    packet.time = this.time
    const passed = this.network.judge(packet)
    if (packet.altered || packet.held || packet.copies.length > 0) {
      for (const one of this.observers.touched) one.touched(buffer, packet)
    }
    if (!passed) {
      for (const one of this.observers.lost) one.lost(buffer)
      return mail.release(place)
    }
    buffer.length = packet.length
    mail.put(place, buffer)
    const arrival = this.time + packet.delayUs
    for (const extraUs of packet.copies) {
      const copy = mail.allocate(buffer.length)
      mail.put(copy, buffer)
      this.scheduler.push(arrival + extraUs, DATAGRAM, copy)
    }
    this.scheduler.push(arrival, DATAGRAM, place)
  }

  /**
   * @internal The delay of one segment of a stream in microseconds; −1: it is lost; `REJECTED`: it is
   * answered with a reset. `opens`: it asks for a new stream.
   */
  judgeStream(source: number, target: number, length: number, opens: boolean = false): number {
    const { packet } = this.network
    packet.source = source
    packet.target = target
    packet.length = length
    packet.stream = true
    packet.opens = opens
    packet.time = this.time
    if (this.network.judge(packet)) return packet.delayUs
    return packet.rejected ? REJECTED : -1
  }

  /** Whether nothing is to come. */
  protected get isEmpty(): boolean {
    return this.scheduler.length === 0
  }

  /**
   * Handles the next entry if it is due by `end`; otherwise sets the time to `end` and returns false.
   */
  protected stepBy(end: number): boolean {
    if (this.prefetch !== undefined && --this.prefetchedCount < 0) this.prefetchNext(this.prefetch)
    const found = this.scheduler.next(end)
    if (found) this.step()
    else this.time = end
    return found
  }

  /** Passes the next entries to `expect`, which loads the memory that all of them need at once. */
  private prefetchNext(to: (nodes: Int32Array, sources: Int32Array, count: number) => void): void {
    const { prefetchedNodes: announced, sources, datagrams: mail, scheduler } = this
    this.prefetchedCount = scheduler.peek(announced)
    let count = 0
    for (let i = 0; i < this.prefetchedCount; i++) {
      const kind = announced[i] & 3
      const value = announced[i] >> 2
      if (kind !== TICK && kind !== DATAGRAM) continue
      announced[count] = kind === TICK ? value : mail.targetOf(value)
      sources[count++] = kind === TICK ? -1 : mail.sourceOf(value)
    }
    to(announced, sources, count)
  }

  /** Reads an arrived datagram into a shared buffer: valid until the next call. */
  protected open(place: number): Datagram {
    this.datagrams.read(place, this.receiveBuffer)
    return this.receiveBuffer
  }

  /** Frees the place of a datagram that has been handled. */
  protected release(place: number): void {
    this.datagrams.release(place)
  }

  protected wakeAt(time: number, index: number): void {
    this.scheduler.push(time, TICK, index)
  }

  /** @internal Has `wake` called once a machine that stands still goes on. */
  thawAt(time: number, index: number): void {
    this.scheduler.push(time, THAW, index)
  }

  /** Handles an arrived datagram. The implementation must `release` its place afterwards. */
  protected abstract deliver(place: number): void
  /** Called at a time that was set with `wakeAt`, or with `thawAt` (`thaws`). */
  protected abstract wake(index: number, thaws: boolean): void

  private step(): void {
    this.events++
    const { kind, value, time } = this.scheduler
    this.eventsThisInstant = time === this.time ? this.eventsThisInstant + 1 : 0
    if (
      this.eventsThisInstant >
      MAX_EVENTS_PER_INSTANT + MAX_EVENTS_PER_INSTANT_AND_NODE * this.nodes
    )
      throw new Error('time stands still')
    this.time = time
    if (kind === DATAGRAM) this.deliver(value)
    else if (kind === TICK || kind === THAW) this.wake(value, kind === THAW)
    else this.runAction(value)
  }

  private runAction(serial: number): void {
    const action = this.actions.get(serial)
    this.actions.delete(serial)
    action?.()
  }
}
