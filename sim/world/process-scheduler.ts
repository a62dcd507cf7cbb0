import * as core from '../../lib/core/index.js'
import { AddressTable } from './address-table.js'
import { SimulationKernel, type KernelOptions } from './simulation-kernel.js'
import { CachePrefetcher, MIN_NODES_FOR_PREFETCH } from './cache-prefetcher.js'
import { SimulatedMachine } from './simulated-machine.js'
import type { EngineProcess } from './engine-process.js'
import type { Datagram } from './observer.js'

export interface ProcessSchedulerOptions extends KernelOptions {
  readonly protocol: core.ProtocolOptions
  /** The name of each node's cluster. */
  readonly clusterOf: (index: number) => string
}

/**
 * Runs the processes of a world: each engine is called when a datagram arrives or its deadline is
 * reached, on its own clock and once its machine gets to it.
 */
export abstract class ProcessScheduler extends SimulationKernel {
  readonly protocol: core.ProtocolOptions
  /** The name of a node's cluster. */
  readonly clusterOf: (index: number) => string
  protected readonly processes: EngineProcess[] = []
  /** @internal The indexes of all nodes. */
  readonly everyNode: readonly number[] = Array.from({ length: this.nodes }, (_, i) => i)
  /** Shared by all nodes, so that a member has the same slot in every table: slot i is node i. */
  protected readonly directory: core.Directory = new core.Directory(true)
  protected readonly addresses: AddressTable = new AddressTable(this.capacity)
  /** The machines that a fault has concerned; undefined for all others. */
  private readonly machines: (SimulatedMachine | undefined)[] = Array(this.capacity).fill(undefined)
  /** When each engine wants to be woken, in local milliseconds. */
  private readonly deadlines: Float64Array = new Float64Array(this.capacity).fill(Infinity)
  /** When the next scheduler entry of each node is due, in virtual microseconds. */
  private readonly wakeTimes: Float64Array = new Float64Array(this.capacity).fill(Infinity)

  constructor(options: ProcessSchedulerOptions) {
    super(options)
    this.protocol = options.protocol
    this.clusterOf = options.clusterOf
    if (this.nodes < MIN_NODES_FOR_PREFETCH) return
    const prefetcher = new CachePrefetcher(this.processes, this.deadlines, this.directory)
    this.prefetch = (nodes, sources, count) => prefetcher.prefetch(nodes, sources, count, this.now)
  }

  /** The engine of a node that is up. */
  engine(index: number): core.SwimNode {
    return this.processes[index].running
  }

  up(index: number): boolean {
    return this.processes[index].engine !== undefined
  }

  /** The nodes that are up. */
  running(): number[] {
    return this.everyNode.filter((index) => this.up(index))
  }

  /** Running members of a node's own cluster, any of which could let it join. */
  peersOf(index: number): number[] {
    const ours = this.clusterOf(index)
    return this.running().filter((other) => {
      return other !== index && this.engine(other).started && this.clusterOf(other) === ours
    })
  }

  /**
   * Where all that run still wait to be let in: the one of them that begins; undefined: there is a
   * member.
   */
  founderOf(index: number): number | undefined {
    if (this.peersOf(index).length > 0) return undefined
    return this.running().find((other) => this.clusterOf(other) === this.clusterOf(index))
  }

  /** The node that has an endpoint; −1: none. */
  indexOf(endpoint: core.Endpoint): number {
    return this.addresses.indexOf(endpoint)
  }

  /** The node that advertises an endpoint at which it is not; −1: none. */
  hiddenAt(endpoint: core.Endpoint): number {
    return this.addresses.hiddenAt(endpoint)
  }

  endpointOf(index: number): core.Endpoint {
    return this.processes[index].endpoint
  }

  /** @internal */
  process(index: number): EngineProcess {
    return this.processes[index]
  }

  /** Stops a process for `ms` virtual milliseconds: it gets no processor time. */
  stall(index: number, ms: number): void {
    const machine = this.machine(index)
    machine.frozenUntil = Math.max(machine.frozenUntil, this.time + Math.round(ms * 1_000))
    this.truth.stalledUntil[index] = machine.frozenUntil
    this.thawAt(machine.frozenUntil, index)
  }

  /** Suspends its machine: as `stall`, and its monotonic clock stands still. */
  suspend(index: number, ms: number): void {
    this.stall(index, ms)
    this.machine(index).clock.suspend(this.time, 1_000 * ms)
  }

  /** Pauses its virtual machine: as `stall`, and all of its clocks stand still. */
  freeze(index: number, ms: number): void {
    this.stall(index, ms)
    this.machine(index).clock.freeze(this.time, 1_000 * ms)
    this.truth.frozen(index)
  }

  /** From now on the process takes `ms` milliseconds for each input; 0 ends that. */
  slow(index: number, ms: number): void {
    this.machine(index).slowUs = Math.round(ms * 1_000)
  }

  /** Limits the process to a share of one core. Infinity removes the limit. */
  limitCpu(index: number, share: number): void {
    this.cpu.limit(index, this.machine(index), share)
  }

  /** From now on the timers of the process fire up to `ms` milliseconds late. */
  jitter(index: number, ms: number): void {
    this.machine(index).jitterUs = Math.round(ms * 1_000)
  }

  /** From now on the clock of the process runs fast by `ppm` millionths; slow if negative. */
  drift(index: number, ppm: number): void {
    const process = this.processes[index]
    this.machine(index).clock.drift(this.time, ppm)
    this.wakeTimes[index] = Infinity
    this.schedule(process.index, this.deadlines[index])
  }

  /** Sets the wall clock of a process forward by `seconds`; back if negative. */
  stepClock(index: number, seconds: number): void {
    const process = this.processes[index]
    this.machine(index).clock.wallOffsetSeconds += seconds
    process.engine?.setClock(process.localMs(this.time), process.wallSeconds(this.time))
  }

  /** A node's own clock, in milliseconds. */
  clockOf(index: number): number {
    return this.processes[index].localMs(this.time)
  }

  /** Inputs lost to a full buffer. */
  overflowed(index: number): number {
    return this.processes[index].machine?.overflowed ?? 0
  }

  /** @internal */
  input(process: EngineProcess, length: number, run: (now: number) => number): void {
    this.handle(process, length, () => {
      this.schedule(process.index, run(process.localMs(this.time)))
    })
  }

  /**
   * Ignores an entry that an earlier one has replaced; schedules one that comes before the deadline
   * again.
   */
  protected wake(index: number, thaws: boolean): void {
    if (thaws) return this.thaw(index)
    if (this.time !== this.wakeTimes[index]) return
    this.wakeTimes[index] = Infinity
    const machine = this.machines[index]
    if (machine !== undefined && machine.frozenUntil > this.time) return
    const now = machine === undefined ? this.now : machine.clock.ms(this.time)
    if (this.deadlines[index] > now) this.schedule(index, this.deadlines[index])
    else this.tick(this.processes[index], now)
  }

  private tick(process: EngineProcess, now: number): void {
    for (const one of this.observers.ticking) one.ticking(process.index)
    this.schedule(process.index, process.running.tick(now))
    for (const one of this.observers.ticked) one.ticked(process.index)
  }

  /** Nothing is due: its process has ended, or not yet begun. */
  protected unschedule(index: number): void {
    this.deadlines[index] = this.wakeTimes[index] = Infinity
  }

  protected schedule(index: number, deadline: number): void {
    const machine = this.machines[index]
    this.deadlines[index] = deadline
    if (deadline === Infinity) return
    const at = machine === undefined ? Math.ceil(deadline) * 1_000 : machine.clock.timeOf(deadline)
    const dueAt = Math.max(this.time, at)
    if (dueAt >= this.wakeTimes[index]) return
    const wakeTime = dueAt + (machine?.lateUs(this.seed, index, deadline) ?? 0)
    this.wakeTimes[index] = wakeTime
    this.wakeAt(wakeTime, index)
  }

  protected deliver(place: number): void {
    const datagram = this.open(place)
    const { source, target, bytes, length } = datagram
    const process = this.processes[target]
    this.trace.datagram(this.time, source, target, bytes, length)
    if (process.engine === undefined) this.release(place)
    else if (process.machine?.takesTime(this.time) !== true) this.receive(process, datagram)
    else {
      // The datagram keeps its place in the mail until the machine gets to it.
      const later = (): void => this.receive(process, this.open(place))
      if (!this.handle(process, length, later)) this.release(place)
    }
  }

  private receive(process: EngineProcess, datagram: Datagram): void {
    const { source, bytes, length, place } = datagram
    for (const one of this.observers.arriving) one.arriving(datagram)
    const from = this.addresses.sourceOf(source, this.processes[source].endpoint)
    this.addresses.cacheSender(from, source)
    const deadline = process.running.receive(process.localMs(this.time), from, bytes, length)
    this.schedule(process.index, deadline)
    for (const one of this.observers.arrived) one.arrived(datagram)
    this.release(place)
  }

  /**
   * Handles an input now, or later if the machine is busy. False: its buffer is full, the input is lost.
   */
  private handle(process: EngineProcess, length: number, run: () => void): boolean {
    const { machine } = process
    if (machine?.isBusy(this.time)) return machine.defer(length, run)
    machine?.spend(this.time)
    if (machine?.takesTime(this.time)) this.thawAt(machine.frozenUntil, process.index)
    run()
    return true
  }

  /**
   * The machine runs again: first the inputs that waited, as far as it gets, then the late tick. So
   * evidence counts before verdicts.
   */
  private thaw(index: number): void {
    const process = this.processes[index]
    const machine = this.machine(index)
    if (process.engine === undefined || machine.frozenUntil > this.time) return
    if (!machine.catchUp(this.time)) this.thawAt(machine.frozenUntil, process.index)
    this.wakeTimes[index] = Infinity
    const now = process.localMs(this.time)
    if (this.deadlines[index] <= now) this.tick(process, now)
    else this.schedule(process.index, this.deadlines[index])
  }

  /** The machine of a node; made when a fault first concerns it. */
  private machine(index: number): SimulatedMachine {
    this.machines[index] ??= new SimulatedMachine()
    return (this.processes[index].machine = this.machines[index])
  }
}
