import { draw } from '../../../sim/network/draw.js'
import { TimingWheel } from '../../../sim/time/timing-wheel.js'

const CYCLE_US = 1_000_000

export function cpuSeconds(): number {
  const { user, system } = process.cpuUsage()
  return (user + system) / 1e6
}

/**
 * Benchmarks the event queue on its own, using the same workload as the PeerSim simulator's
 * averaging benchmark. In each cycle, every node sends a message to one random node.
 */
export class EventQueueBenchmark {
  private readonly wheel = new TimingWheel()
  private readonly values: Float64Array
  private state = 1
  private untilUs = 0
  private events = 0
  /** Total CPU time used by `run`, in seconds. */
  cpu = 0

  constructor(nodes: number = 10_000) {
    this.values = Float64Array.from({ length: nodes }, (_, i) => i)
    for (let i = 0; i < nodes; i++)
      this.wheel.push(Math.floor(draw(1, 0, i, 0, 0) * CYCLE_US), 0, i)
  }

  /** Average number of events processed per CPU second. */
  get speed(): number {
    return this.events / this.cpu
  }

  run(cycles: number): this {
    const { wheel, values } = this
    const before = cpuSeconds()
    this.untilUs += cycles * CYCLE_US
    while (wheel.next(this.untilUs)) {
      this.events++
      const { value: node, time, kind } = wheel
      if (kind === 0) {
        this.state = (Math.imul(this.state, 1_103_515_245) + 12_345) | 0
        wheel.push(time + 500 + ((this.state >>> 16) & 511), 1, (this.state >>> 1) % values.length)
        wheel.push(time + CYCLE_US, 0, node)
        values[node] /= 2
      } else values[node] += 1
    }
    this.cpu += cpuSeconds() - before
    return this
  }
}
