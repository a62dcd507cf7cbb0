import type { AnyFunction } from '../context/global-replacements.js'
import { currentContext, type ProcessContext } from '../context/process-context.js'
import { divert, redefine, replace, type SimulatedCall } from '../context/replaced-properties.js'

// These functions of Node.js read its internal clock, which the replacement of `performance.now` and
// `Date` does not affect.

const buffer = process.getBuiltinModule('node:buffer')
const perfHooks = process.getBuiltinModule('node:perf_hooks')

/** The last `recordDelta` of each histogram, and the first read of each event's `timeStamp`. */
const times = new WeakMap<object, number>()
let histogramPrototype: object | undefined

export function replaceMeasurements(): void {
  for (const owner of [performance, perfHooks]) divert(owner, 'timerify', timerify)
  divert(perfHooks, 'createSlidingWindowHistogram', slidingWindow)
  histogramPrototype ??= Object.getPrototypeOf(perfHooks.createHistogram())
  divert(histogramPrototype, 'recordDelta', ({ context, self }) => {
    const ms = context.now() - (times.get(self) ?? Infinity)
    times.set(self, context.now())
    if (ms >= 0) self.record(nanosecondsOf(ms))
  })
  setDefault([globalThis, perfHooks], 'PerformanceMark', 1, 'startTime', (one) => one.now())
  setDefault([globalThis, buffer], 'File', 2, 'lastModified', (one) => one.wallMs())
  // Node.js constructs events itself too, so only the getter can be replaced.
  const timeStamp = Object.getOwnPropertyDescriptor(Event.prototype, 'timeStamp')
  redefine(Event.prototype, 'timeStamp', {
    get(this: Event) {
      const now = currentContext()?.now()
      return now === undefined ? timeStamp?.get?.call(this) : times.getOrInsert(this, now)
    },
  })
}

const nanosecondsOf = (ms: number): number => Math.max(1, Math.round(1e6 * ms))

/** Gives a class's option a virtual default. `at` is the position of the options. */
function setDefault(
  modules: readonly object[],
  name: string,
  at: number,
  option: string,
  read: (context: ProcessContext) => number,
): void {
  const owners = modules.filter((owner) => Reflect.has(owner, name))
  // The environment of a test runner may lack the class.
  if (owners.length === 0) return
  const virtual = new Proxy(Reflect.get(owners[0], name), {
    construct(real, args, made) {
      const context = currentContext()
      const options = args[at]
      // A spread would omit inherited options, such as the type of a `Blob`.
      if (context && args.length >= at && options?.[option] === undefined)
        args[at] = new Proxy(
          {},
          { get: (_, key) => (key === option ? read(context) : options?.[key]) },
        )
      return Reflect.construct(real, args, made)
    },
  })
  for (const owner of owners) replace(owner as Record<string, unknown>, name, () => virtual)
}

function timerify({ args: [work, options], real }: SimulatedCall): AnyFunction {
  // The real function validates the arguments.
  const timed = real(work, options)
  if (options?.histogram === undefined) return timed
  return new Proxy(real(work), {
    apply(...call) {
      const startedAt = performance.now()
      const record = (): void =>
        options.histogram.record(nanosecondsOf(performance.now() - startedAt))
      const result = Reflect.apply(...call)
      return Object(result).finally?.(record) ?? (record(), result)
    },
  })
}

/** Retains the samples, and builds each snapshot from those that are within the window. */
function slidingWindow({ context, args: [options], real }: SimulatedCall): object {
  const window = real(options)
  const { chunks, chunkDuration } = options
  if (chunkDuration === undefined) return window
  const createdAt = context.now()
  const currentChunk = (): number => Math.floor((context.now() - createdAt) / chunkDuration)
  const samples: { chunk: number; value: unknown }[] = []
  const { record } = window
  return Object.assign(window, {
    record(value: unknown) {
      record.call(window, value)
      samples.push({ chunk: currentChunk(), value })
    },
    reset: () => void (samples.length = 0),
    snapshot() {
      const oldest = currentChunk() - chunks + 1
      samples.splice(0, 1 + samples.findLastIndex(({ chunk }) => chunk < oldest))
      const all = real({ ...options, chunkDuration: undefined, recordsPerChunk: 2 ** 40 })
      for (const { value } of samples) all.record(value)
      return all.snapshot()
    },
  })
}
