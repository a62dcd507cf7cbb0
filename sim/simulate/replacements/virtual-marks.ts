import type { PerformanceEntry } from 'node:perf_hooks'
import type { ProcessContext } from '../context/process-context.js'
import { divert, type SimulatedCall } from '../context/replaced-properties.js'

// Node.js has one performance timeline, which uses the real clock. Each simulated process gets its own.
// The real functions still validate the arguments, create the entries and notify the observers.

const timelines = new WeakMap<ProcessContext, PerformanceEntry[]>()

export function replaceMarks(): void {
  const { clearMarks, clearMeasures } = performance
  divert(performance, 'mark', ({ context, args: [name, options], real }) => {
    const mark = real(name, { ...options, startTime: options?.startTime ?? context.now() })
    clearMarks.call(performance, mark.name)
    return add(context, mark)
  })
  divert(performance, 'measure', (call) => {
    const entry = measure(call)
    clearMeasures.call(performance, entry.name)
    return add(call.context, entry)
  })
  divert(performance, 'getEntries', ({ context }) => find(context))
  divert(performance, 'getEntriesByType', ({ context, args: [type] }) => find(context, type))
  divert(performance, 'getEntriesByName', ({ context, args: [name, type] }) =>
    find(context, type, name),
  )
  divert(performance, 'clearMarks', ({ context, args: [name] }) => clear(context, 'mark', name))
  divert(performance, 'clearMeasures', ({ context, args: [name] }) =>
    clear(context, 'measure', name),
  )
}

const timelineOf = (context: ProcessContext): PerformanceEntry[] =>
  timelines.getOrInsert(context, [])

function matches(entry: PerformanceEntry, type?: string, name?: unknown): boolean {
  return entry.entryType === (type ?? entry.entryType) && entry.name === String(name ?? entry.name)
}

function add(context: ProcessContext, entry: PerformanceEntry): PerformanceEntry {
  timelineOf(context).push(entry)
  return entry
}

function find(context: ProcessContext, type?: string, name?: unknown): PerformanceEntry[] {
  return timelineOf(context)
    .filter((entry) => matches(entry, type, name))
    .toSorted((a, b) => a.startTime - b.startTime)
}

function clear(context: ProcessContext, type: string, name?: unknown): void {
  const rest = timelineOf(context).filter((entry) => !matches(entry, type, name))
  timelines.set(context, rest)
}

function measure({ context, args: [name, from, to], real }: SimulatedCall): PerformanceEntry {
  const {
    start,
    end = to,
    duration,
    detail,
  } = Object(from) === from ? from : { start: from ?? undefined }
  // The name of an unknown mark stays, so that the real function rejects it.
  const timeOf = (mark: unknown): unknown =>
    typeof mark === 'string'
      ? (timelineOf(context).findLast((entry) => matches(entry, 'mark', mark))?.startTime ?? mark)
      : mark
  const endsNow = end === undefined && (start === undefined || duration === undefined)
  const times = { start: timeOf(start), end: endsNow ? context.now() : timeOf(end) }
  return real(name, { ...times, duration, detail })
}
