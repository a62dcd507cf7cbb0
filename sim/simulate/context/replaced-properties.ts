import type { AnyFunction } from './global-replacements.js'
import { currentContext, type EntryContext, type ProcessContext } from './process-context.js'

// Records the properties that the simulator has replaced, so that all of them can be restored.

let restorers: (() => void)[] = []

export function onRestore(restore: () => void): void {
  restorers.push(restore)
}

export function restoreAll(): void {
  for (const restore of restorers.toReversed()) restore()
  restorers = []
}

export function replace<T extends object, K extends keyof T>(
  of: T,
  key: K,
  make: (real: NonNullable<T[K]>) => unknown,
): void {
  redefine(of, key, { value: make(of[key] as NonNullable<T[K]>), writable: true })
}

export function redefine(
  of: object,
  key: PropertyKey,
  descriptor: PropertyDescriptor,
  shouldRestore: () => boolean = () => true,
): void {
  const had = Object.getOwnPropertyDescriptor(of, key)
  const enumerable = had?.enumerable ?? true
  Object.defineProperty(of, key, { ...descriptor, configurable: true, enumerable })
  onRestore(() => {
    if (!shouldRestore()) return
    if (had === undefined) Reflect.deleteProperty(of, key)
    else Reflect.defineProperty(of, key, had)
  })
}

/** A call of a replaced function by simulated code. */
export interface SimulatedCall {
  readonly context: ProcessContext
  readonly self: ReturnType<AnyFunction>
  readonly args: Parameters<AnyFunction>
  /** The original function, bound to `self`. */
  readonly real: AnyFunction
}

/** Returns a function that calls `simulated` inside a simulation, and `real` outside. */
export function diverted(
  real: AnyFunction,
  simulated: (call: SimulatedCall) => unknown,
): AnyFunction {
  // A proxy keeps the function's properties, which `promisify` reads.
  return new Proxy(real, {
    apply(_, self, args) {
      const context = currentContext()
      if (context === undefined) return real.apply(self, args)
      return simulated({ context, self, args, real: real.bind(self) })
    },
  })
}

/** If other code replaces the function in turn, as a stub does, its version stays after the run. */
export function divert(
  of: object | undefined,
  key: string,
  simulated: (call: SimulatedCall) => unknown,
): void {
  // A mock of a built-in module may lack any member.
  if (!of) return
  // Bun and Deno lack some of the functions of Node.js, and Deno freezes those of zlib.
  const real = Reflect.get(of, key)
  const isFrozen = Object.getOwnPropertyDescriptor(of, key)?.configurable === false
  if (typeof real !== 'function' || isFrozen) return
  const value = diverted(real, simulated)
  redefine(of, key, { value, writable: true }, () => Reflect.get(of, key) === value)
}

/** Like `divert`, but only for processes that run an entry file. */
export function divertEntries(
  of: object,
  key: string,
  simulated: (call: SimulatedCall, entry: EntryContext) => unknown,
): void {
  divert(of, key, (call) => {
    const { entry } = call.context
    return entry === undefined ? call.real(...call.args) : simulated(call, entry)
  })
}
