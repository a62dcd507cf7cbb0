import type { Runtime } from '../../lib/runtime/index.js'
import { draw } from '../network/draw.js'
import type { SimulatedSwimProcess } from './simulated-swim-process.js'
import type { ProcessScheduler } from './process-scheduler.js'
import { EPOCH_SECONDS } from './world-options.js'

const PURPOSE = 0x72696e67
/** The Unix time of 2026-01-01, which is the epoch of the simulator's wall clocks. */
const EPOCH_MS = 1_767_225_600_000

/** Provides the clock, timers and random numbers for the ring code of one process instance. */
export class ProcessRuntime implements Omit<Runtime, 'epochSeconds'> {
  private readonly process: SimulatedSwimProcess
  private readonly processes: ProcessScheduler
  private readonly boot: number
  private drawn = 0

  constructor(process: SimulatedSwimProcess, processes: ProcessScheduler) {
    this.process = process
    this.processes = processes
    this.boot = process.boot
  }

  now(): number {
    return this.process.localMs(this.processes.time)
  }

  wallMs(): number {
    const { process, processes } = this
    const offsetSeconds = process.machine?.clock.wallOffsetSeconds ?? 0
    return EPOCH_MS + 1_000 * (EPOCH_SECONDS + offsetSeconds) + process.localMs(processes.time)
  }

  after(ms: number, callback: () => void): () => void {
    const { process, processes } = this
    // The clock counts whole milliseconds, so it would not have reached a fractional deadline.
    const deadline = Math.ceil(this.now() + ms)
    const due = process.machine?.clock.timeOf(deadline) ?? processes.time + ms * 1_000
    const waitUs = Math.max(0, Math.round(due - processes.time))
    const lateUs = process.machine?.lateUs(processes.seed, process.index, deadline) ?? 0
    return processes.after(waitUs + lateUs, () => this.run(callback))
  }

  soon(callback: () => void): void {
    this.processes.after(0, () => this.run(callback))
  }

  random(): number {
    return Math.floor(this.randomFraction() * 4_294_967_296) | 0
  }

  /** Returns a random number in [0, 1). */
  randomFraction(): number {
    return draw(this.processes.seed, PURPOSE, this.process.index, this.boot, ++this.drawn)
  }

  /**
   * Runs a callback as soon as the process has CPU time. The callback is dropped if this process
   * instance has exited.
   */
  private run(callback: () => void): void {
    const { process, processes } = this
    if (process.engine === undefined || process.boot !== this.boot) return
    processes.input(process, 0, (now) => {
      callback()
      return process.running.schedule(now)
    })
  }
}
