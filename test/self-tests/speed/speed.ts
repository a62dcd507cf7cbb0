import { World } from '../../../sim/world/world.js'
import { SafetyCheckRunner } from '../../../sim/checks/index.js'
import { cpuSeconds, EventQueueBenchmark } from './event-queue-benchmark.js'

/** A benchmark workload for the simulator, with limits on its speed and memory use. */
export interface Workload {
  readonly name: string
  readonly nodes: number
  readonly crashes: number
  readonly seconds: number
  /** The minimum acceptable value of `Speed.relative`. */
  readonly least: number
  /** The maximum acceptable resident memory, in megabytes. */
  readonly megabytes: number
}

/**
 * The probe period of the workloads. It matches SWIM and memberlist, so that results are
 * comparable.
 */
export const WORKLOAD_PERIOD_MS = 1_000

/**
 * The workloads of `npm run sim -- bench`. The limits are based on measurements on two shared cores. In
 * the order of the list below, the relative speeds were 94 to 134, 8.7 to 11.3, 1.2 to 1.7, 1.5,
 * 0.09 and 0.06, and the memory use was 82, 95, 134, 171, 753 and 839 MB.
 */
export const WORKLOADS: readonly Workload[] = [
  { name: '100', nodes: 100, crashes: 1, seconds: 3_000, least: 70, megabytes: Infinity },
  { name: '1000', nodes: 1_000, crashes: 1, seconds: 120, least: 6, megabytes: 200 },
  { name: '10000', nodes: 10_000, crashes: 0, seconds: 60, least: 0.9, megabytes: 300 },
  { name: '10000-one', nodes: 10_000, crashes: 1, seconds: 120, least: 0.8, megabytes: 300 },
  { name: '10000-many', nodes: 10_000, crashes: 100, seconds: 60, least: 0.05, megabytes: 2_000 },
  { name: '100000', nodes: 100_000, crashes: 1, seconds: 60, least: 0.04, megabytes: 1_000 },
]

/** The measured speed and memory use of one workload. */
export interface Speed {
  readonly name: string
  /** Virtual seconds per CPU second. */
  readonly rate: number
  /**
   * The simulation speed, normalised so that different machines can be compared. It is `rate`
   * divided by the speed of the event queue benchmark. The benchmark's speed is measured in
   * millions of events per CPU second.
   */
  readonly relative: number
  readonly eventsPerSecond: number
  readonly megabytes: number
  readonly violations: number
}

/**
 * The machine's speed is sampled this many times during a workload, for `CYCLES` cycles each time.
 */
const CALIBRATIONS = 10
const CYCLES = 10

/**
 * Runs a workload with the safety checks enabled and measures its speed. A reference benchmark runs
 * at intervals during the workload to correct for the machine's current speed. The reported memory
 * use is the peak for the whole process.
 */
export function speedOf(workload: Workload): Speed {
  const { name, nodes, crashes, seconds } = workload
  const machine = new EventQueueBenchmark()
  const world = new World({ nodes, protocol: { periodMs: WORKLOAD_PERIOD_MS } })
  const checks = new SafetyCheckRunner(world, false)
  const before = cpuSeconds()
  for (let second = 0; second < seconds; second++) {
    if (second === 2) for (let i = 0; i < crashes; i++) world.crash(i)
    world.run(1_000)
    checks.second()
    if (second % Math.ceil(seconds / CALIBRATIONS) === 0) machine.run(CYCLES)
  }
  checks.end()
  const cpu = cpuSeconds() - before - machine.cpu
  const megabytes = process.resourceUsage().maxRSS / 1_024
  const { count: violations } = checks
  const rate = seconds / cpu
  const eventsPerSecond = world.events / cpu
  const relative = (1e6 * rate) / machine.speed
  return { name, rate, relative, eventsPerSecond, megabytes, violations }
}
