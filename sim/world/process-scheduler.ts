import * as core from '../../lib/membership/core/index.js'
import { AddressTable } from './address-table.js'
import { SimulationKernel, type KernelOptions } from './simulation-kernel.js'
import { SimulatedMachine } from './simulated-machine.js'
import type { SimulatedSwimProcess } from './simulated-swim-process.js'
import type { Datagram } from './observer.js'

export interface ProcessSchedulerOptions extends KernelOptions {
  readonly protocol: core.EngineOptions
  /** Returns the name of the cluster to which a node belongs. */
  readonly clusterOf: (index: number) => string
}

/**
 * Schedules the processes of a simulation. Each engine is called when a datagram arrives or when
 * its own clock reaches its deadline, provided that its machine is not paused or busy.
 */
export abstract class ProcessScheduler extends SimulationKernel {
  readonly protocol: core.EngineOptions
  /** Returns the name of the cluster to which a node belongs. */
  readonly clusterOf: (index: number) => string
  protected readonly processes: SimulatedSwimProcess[] = []
  /** @internal The indexes of all nodes. */
  readonly everyNode: readonly number[] = Array.from({ length: this.nodes }, (_, i) => i)
  /** All nodes share one id directory, so member index i refers to node i in every member table. */
  protected readonly directory: core.MemberDirectory = new core.MemberDirectory(true)
  protected readonly addresses: AddressTable = new AddressTable(this.capacity)
  /** The machine of each node, or undefined if no fault has affected that machine yet. */
  private readonly machines: (SimulatedMachine | undefined)[] = Array(this.capacity).fill(undefined)
  /** The time of each engine's next tick, in milliseconds on the node's local clock. */
  private readonly deadlines: Float64Array = new Float64Array(this.capacity).fill(Infinity)
  /** The time of each node's next timer event in the scheduler, in virtual microseconds. */
  private readonly wakeTimes: Float64Array = new Float64Array(this.capacity).fill(Infinity)

  constructor(options: ProcessSchedulerOptions) {
    super(options)
    this.protocol = options.protocol
    this.clusterOf = options.clusterOf
  }

  /** Returns the protocol engine of a running node. */
  engine(index: number): core.SwimNode {
    return this.processes[index].running
  }

  up(index: number): boolean {
    return this.processes[index].engine !== undefined
  }

  /** Returns the indexes of the running nodes. */
  running(): number[] {
    return this.everyNode.filter((index) => this.up(index))
  }

  /** Returns the other running members of a node's cluster, through which the node could join. */
  peersOf(index: number): number[] {
    const ours = this.clusterOf(index)
    return this.running().filter((other) => {
      return other !== index && this.engine(other).started && this.clusterOf(other) === ours
    })
  }

  /**
   * If all running nodes are still waiting to join, returns the node that should found the cluster.
   * Returns undefined if the cluster already has a member.
   */
  founderOf(index: number): number | undefined {
    if (this.peersOf(index).length > 0) return undefined
    return this.running().find((other) => this.clusterOf(other) === this.clusterOf(index))
  }

  /** Returns the index of the node at this endpoint, or -1 if there is none. */
  indexOf(endpoint: core.Endpoint): number {
    return this.addresses.indexOf(endpoint)
  }

  /**
   * If this endpoint is advertised but unreachable, returns the node that advertises it. Otherwise
   * returns -1.
   */
  hiddenAt(endpoint: core.Endpoint): number {
    return this.addresses.hiddenAt(endpoint)
  }

  endpointOf(index: number): core.Endpoint {
    return this.processes[index].endpoint
  }

  /** @internal */
  process(index: number): SimulatedSwimProcess {
    return this.processes[index]
  }

  /** Pauses a process for `ms` virtual milliseconds. Its clocks keep running. */
  stall(index: number, ms: number): void {
    const machine = this.machine(index)
    machine.frozenUntil = Math.max(machine.frozenUntil, this.time + Math.round(ms * 1_000))
    this.truth.stalledUntil[index] = machine.frozenUntil
    this.thawAt(machine.frozenUntil, index)
  }

  /**
   * Suspends a node's machine for `ms` virtual milliseconds. The process is paused and its
   * monotonic clock stops.
   */
  suspend(index: number, ms: number): void {
    this.stall(index, ms)
    this.machine(index).clock.suspend(this.time, 1_000 * ms)
  }

  /**
   * Pauses a node's virtual machine for `ms` virtual milliseconds. The process is paused and all of
   * its clocks stop.
   */
  freeze(index: number, ms: number): void {
    this.stall(index, ms)
    this.machine(index).clock.freeze(this.time, 1_000 * ms)
    this.truth.frozen(index)
  }

  /** Makes a process take `ms` milliseconds for each input. Pass 0 to restore normal speed. */
  slow(index: number, ms: number): void {
    this.machine(index).slowUs = Math.round(ms * 1_000)
  }

  /** Limits the process to a share of one core. Infinity removes the limit. */
  limitCpu(index: number, share: number): void {
    this.cpu.limit(index, this.machine(index), share)
  }

  /** Makes the timers of a process fire up to `ms` milliseconds late. */
  jitter(index: number, ms: number): void {
    this.machine(index).jitterUs = Math.round(ms * 1_000)
  }

  /**
   * Makes the clock of a process run fast by `ppm` parts per million. A negative value makes it run
   * slow.
   */
  drift(index: number, ppm: number): void {
    const process = this.processes[index]
    this.machine(index).clock.drift(this.time, ppm)
    this.wakeTimes[index] = Infinity
    this.schedule(process.index, this.deadlines[index])
  }

  /** Moves the wall clock of a process forward by `seconds`. A negative value moves it back. */
  stepClock(index: number, seconds: number): void {
    const process = this.processes[index]
    this.machine(index).clock.wallOffsetSeconds += seconds
    process.engine?.setClock(process.localMs(this.time), process.wallSeconds(this.time))
  }

  /** Returns the current time on a node's local clock, in milliseconds. */
  clockOf(index: number): number {
    return this.processes[index].localMs(this.time)
  }

  /**
   * Returns the number of datagrams that a node has dropped because its receive buffer was full.
   */
  overflowed(index: number): number {
    return this.processes[index].machine?.overflowed ?? 0
  }

  /** @internal */
  input(process: SimulatedSwimProcess, length: number, run: (now: number) => number): void {
    this.handle(process, length, () => {
      this.schedule(process.index, run(process.localMs(this.time)))
    })
  }

  /**
   * Handles a timer event. The event is ignored if a newer timer event has replaced it, and is
   * rescheduled if it fires before the engine's deadline.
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

  private tick(process: SimulatedSwimProcess, now: number): void {
    for (const one of this.observers.ticking) one.ticking(process.index)
    this.schedule(process.index, process.running.tick(now))
    for (const one of this.observers.ticked) one.ticked(process.index)
  }

  /** Cancels the timer of a node whose process has exited or has not started yet. */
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
    // Frequent inputs must not postpone a late timer again and again.
    if (wakeTime > this.wakeTimes[index]) return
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
      // The datagram stays in the pool until the machine processes it.
      const later = (): void => this.receive(process, this.open(place))
      if (!this.handle(process, length, later)) this.release(place)
    }
  }

  private receive(process: SimulatedSwimProcess, datagram: Datagram): void {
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
   * Processes an input immediately, or queues it if the machine is busy. Returns false if the input
   * was dropped because the receive buffer is full.
   */
  private handle(process: SimulatedSwimProcess, length: number, run: () => void): boolean {
    const { machine } = process
    if (machine?.isBusy(this.time)) return machine.defer(length, run)
    machine?.spend(this.time)
    if (machine?.takesTime(this.time)) this.thawAt(machine.frozenUntil, process.index)
    run()
    return true
  }

  /**
   * Resumes a paused machine. The queued inputs are processed before the overdue tick. Otherwise, a
   * probe could time out while its ack is still waiting in the queue.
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

  /** Returns the machine of a node, creating it on first use. */
  private machine(index: number): SimulatedMachine {
    this.machines[index] ??= new SimulatedMachine()
    return (this.processes[index].machine = this.machines[index])
  }
}
