import { SteadyClock } from '../base/steady-clock.js'
import { AsyncLocalStorage } from 'node:async_hooks'
import { randomInt } from 'node:crypto'
import { type NetworkInterfaceInfo, networkInterfaces, platform, uptime } from 'node:os'
import { type IntervalHistogram, monitorEventLoopDelay, performance } from 'node:perf_hooks'
// The fake timers of test runners replace the globals, but not these imports.
import { clearTimeout, setImmediate, setTimeout } from 'node:timers'
import type { Runtime } from './runtime.js'

const EPOCH_MS = Date.UTC(2026, 0, 1)
/** The longest timeout of `setTimeout`, in milliseconds. */
const MAX_TIMER_MS = 2 ** 31 - 1

/** Interval of the event loop's delay samples. Each one wakes the process, but runs no JavaScript. */
const SAMPLE_INTERVAL_MS = 50
/**
 * A loop that has worked for less than this since the last call, in milliseconds, has delayed nothing much.
 * Measured in wall time: an idle member takes 10 to 30 ms of it on a host where others use the processor.
 */
const IDLE_THRESHOLD_MS = 40
/** Consecutive calls of `loopDelayMs` with a calm event loop after which sampling stops. */
const IDLE_CALLS_TO_STOP = 2

/** Shared by the whole process. It does not keep the process alive. */
let delays: IntervalHistogram | undefined
let idleCalls = IDLE_CALLS_TO_STOP
let activeMs = 0

/** The shortest suspension that a system shows: most tell the time since their start in whole seconds. */
export function minDetectableSuspendMs(system: string): number {
  return system === 'linux' ? 100 : 1_000
}

/** Captured at import, because fake timers replace the global `Date`. */
const wallMs = Date.now

const clock = new SteadyClock(
  {
    monotonic: performance.now.bind(performance),
    wall: wallMs,
    uptime: () => 1_000 * uptime(),
  },
  minDetectableSuspendMs(platform()),
)

export const systemRuntime: Runtime = {
  now: clock.now.bind(clock),
  epochSeconds: () => Math.max(1, Math.floor((wallMs() - EPOCH_MS) / 1_000)),
  wallMs,
  after(ms, callback) {
    const timer = setTimeout(callback, Math.min(ms, MAX_TIMER_MS))
    return () => clearTimeout(timer)
  },
  soon: (callback) => void setImmediate(callback),
  random: () => randomInt(-(2 ** 31), 2 ** 31),
  loopDelayMs() {
    // Older versions of Bun and Deno do not tell it, or always 0.
    const active = Number(performance.eventLoopUtilization?.().active)
    const workedMs = active - activeMs
    activeMs = active
    const wasIdle = idleCalls >= IDLE_CALLS_TO_STOP
    idleCalls = active > 0 && workedMs < IDLE_THRESHOLD_MS ? idleCalls + 1 : 0
    if (wasIdle && idleCalls > 0) return 0
    delays ??= monitorEventLoopDelay({ resolution: SAMPLE_INTERVAL_MS })
    if (idleCalls >= IDLE_CALLS_TO_STOP) {
      delays.disable()
      return 0
    }
    delays.enable()
    // No sample was taken: it may have worked without a break.
    if (wasIdle && workedMs > 0) return Math.floor(workedMs)
    // What is recorded is the time between two samples.
    const lateMs = delays.count > 0 ? Math.floor(delays.max / 1e6 - SAMPLE_INTERVAL_MS) : 0
    delays.reset()
    return Math.max(0, lateMs)
  },
  addresses: ownAddresses,
  captureContext: () => AsyncLocalStorage.snapshot(),
}

/** IP addresses of this machine, without those that only it can reach. */
export function ownAddresses(): readonly string[] {
  try {
    const all = Object.values(networkInterfaces()).flat() as readonly NetworkInterfaceInfo[]
    return all.filter(({ internal }) => !internal).map(({ address }) => address)
  } catch {
    // A sandbox may forbid to ask the system.
    return []
  }
}
