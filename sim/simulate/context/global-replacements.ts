import type { Cluster, ClusterOptions } from '../../../lib/cluster/index.js'
import { SimError } from '../../plans/sim-error.js'
import { currentContext, type ProcessContext } from './process-context.js'

// These functions create the replacements for Node.js globals that simulated processes use. Each
// factory receives the real function. Outside a simulation, the replacement simply calls that
// function.

export type Callback = (...args: unknown[]) => void
// oxlint-disable-next-line typescript/no-explicit-any -- replaces functions of any signature
export type AnyFunction = (...args: any[]) => any

/**
 * Returns a replacement for `process.exit`. The replacement throws, because exiting the real
 * process would abort the simulation and the rest of a sweep.
 */
export function forbiddenExit(real: AnyFunction): AnyFunction {
  return (code) => {
    const context = currentContext()
    if (context === undefined) return real.call(process, code)
    context.entry?.process.exit(code)
    throw new SimError(
      'USAGE',
      `${context.name} called process.exit, which is not allowed in a simulation; use world.kill() instead`,
    )
  }
}

/** Returns a replacement for `process.hrtime`, including `hrtime.bigint`. */
export function virtualHrtime(real: typeof process.hrtime): typeof process.hrtime {
  const bigint = (): bigint => {
    const context = currentContext()
    return context === undefined ? real.bigint() : BigInt(Math.round(context.now() * 1e6))
  }
  const pair = (since?: [number, number]): [number, number] => {
    if (currentContext() === undefined) return real(since)
    const [seconds, nanos] = since ?? [0, 0]
    const passed = bigint() - BigInt(seconds) * 1_000_000_000n - BigInt(nanos)
    return [Number(passed / 1_000_000_000n), Number(passed % 1_000_000_000n)]
  }
  return Object.assign(pair, { bigint })
}

/**
 * Returns a replacement for `Date` that reads the current time from the simulated process's wall
 * clock.
 */
export function virtualDate(RealDate: DateConstructor): DateConstructor {
  const nowMs = (): number => currentContext()?.wallMs() ?? RealDate.now()
  return new Proxy(RealDate, {
    get: (target, key) => (key === 'now' ? nowMs : Reflect.get(target, key)),
    apply: () => new RealDate(nowMs()).toString(),
    construct: (target, args, made) => {
      return Reflect.construct(target, args.length === 0 ? [nowMs()] : args, made) as Date
    },
  })
}

/** Returns a replacement for a method of `Intl.DateTimeFormat`, whose default is the current time. */
export function virtualFormat(real: AnyFunction): AnyFunction {
  return function (this: unknown, date: unknown = currentContext()?.wallMs()) {
    return real.call(this, date)
  }
}

const timeOrigins = new WeakMap<ProcessContext, number>()

/** Returns `performance.timeOrigin`, which a later step of the wall clock does not change. */
export function timeOriginOf(context: ProcessContext): number {
  return timeOrigins.getOrInsertComputed(context, () => context.wallMs() - context.now())
}

/**
 * Returns the `joinCluster` implementation of the current simulated process, or undefined outside a
 * simulation.
 */
export function currentJoinFunction(): ((options: ClusterOptions) => Promise<Cluster>) | undefined {
  const context = currentContext()
  return context === undefined ? undefined : (options) => context.join(options)
}
