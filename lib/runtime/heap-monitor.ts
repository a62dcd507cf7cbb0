import { attempt } from '../base/attempt.js'
import type { HeapGauge, MemoryAccount } from '../base/load/memory-account.js'

const MIB = 2 ** 20
/** The share of V8's default limit that certainly belongs to the old generation. */
const OLD_SHARE = 0.94
const UNKNOWN_HEAP_BYTES = 2 ** 40
/** The young generation consists of three semi-spaces. */
const SEMI_SPACES = 3
/** The lowest measurement of this period counts, so that a burst of calls does not lower the limit. */
const WINDOW_MS = 5_000
/** The age from which a measurement is refreshed on request. */
const STALE_MS = 30_000
/** V8 starts an incremental collection when its external memory grows by 64 MiB. */
const PRESSURE_BYTES = 65 * MIB

/** The shares of the heap that live data and stored data must fill before `tolerateFullHeap` is called. */
const [FULL_SHARE, STORED_SHARE] = [0.7, 0.1]

/** What the process reports about its memory. Each size is in bytes. */
export interface HeapReading {
  /** V8's limit, which includes the young generation. */
  readonly limit: number
  /** The limit of the old generation in a worker thread. */
  readonly workerLimit: number | undefined
  /** The options of Node.js, in the order in which it applies them. */
  readonly flags: string
  /** The limit of the container. It is 0 or huge if there is none. */
  readonly container: number
  /** The physical memory of the machine. */
  readonly machine: number
  /** The resident memory of the process that is not part of this heap. */
  readonly outside: number
  /** The objects in the old generation. */
  readonly used: number
}

/** Returns the size to which the long-lived objects can grow before the process dies. */
export function heapCapacity({
  limit,
  workerLimit,
  flags,
  container,
  machine,
  outside,
}: HeapReading): number {
  const flag = (name: string): number => {
    const pattern = new RegExp(`--${name.replaceAll('-', '[-_]')}[= ]"?([\\d.e+-]+)`, 'gi')
    return Number.parseFloat([...flags.matchAll(pattern)].at(-1)?.[1] ?? '0')
  }
  const semi = flag('max-semi-space-size') * MIB
  const withoutYoung = semi ? limit - SEMI_SPACES * semi : OLD_SHARE * limit
  // Node.js lets the percentage override the size, whatever their order.
  const share = flag('max-old-space-size-percentage') / 100
  const flagged =
    share * Math.min(machine, container || Infinity) || flag('max-old-space-size') * MIB
  const old = Math.min(limit, flagged || workerLimit || withoutYoung)
  return container > 0 ? Math.max(0, Math.min(old, container - outside)) : old
}

function readHeap(): HeapReading {
  const v8 = process.getBuiltinModule('node:v8')
  const { maxOldGenerationSizeMb } = process.getBuiltinModule('node:worker_threads').resourceLimits
  const statistics = v8.getHeapStatistics()
  const young = v8
    .getHeapSpaceStatistics()
    .filter(({ space_name: name }) => name.startsWith('new_'))
  return {
    limit: statistics.heap_size_limit,
    workerLimit: maxOldGenerationSizeMb && maxOldGenerationSizeMb * MIB,
    flags: [process.env.NODE_OPTIONS, ...process.execArgv].join(' '),
    container: process.constrainedMemory() ?? 0,
    machine: process.getBuiltinModule('node:os').totalmem(),
    outside: Math.max(0, process.memoryUsage.rss() - statistics.total_physical_size),
    used: young.reduce((rest, space) => rest - space.space_used_size, statistics.used_heap_size),
  }
}

/**
 * Above 80 % of the heap, V8 ends a process that spends most of its time in four consecutive collections.
 * A burst of large writes does that to a store that is about to stop growing. V8's hard limit remains.
 */
function tolerateFullHeap(): void {
  process
    .getBuiltinModule('node:v8')
    .setFlagsFromString('--no-detect-ineffective-gcs-near-heap-limit')
}

/**
 * Measures the heap after each major garbage collection, because the heap contains mostly garbage at
 * other times. Only such a collection finalises an object, so the minor collections cost nothing.
 */
export class HeapMonitor implements HeapGauge {
  private readonly now: () => number
  private readonly read: () => HeapReading
  private tolerate: (() => void) | undefined
  private registry: FinalizationRegistry<MemoryAccount> | undefined
  private recent: { readonly at: number; readonly bytes: number }[] = []
  private refreshAt = 0

  constructor(
    now: () => number,
    read: () => HeapReading = readHeap,
    tolerate: () => void = tolerateFullHeap,
  ) {
    this.tolerate = tolerate
    this.now = now
    this.read = read
  }

  start(account: MemoryAccount): void {
    if (this.registry !== undefined) return
    this.registry = new FinalizationRegistry((held) => this.measure(held))
    this.measure(account)
  }

  /** The pages of the buffer are never touched. A forced collection would block the event loop. */
  refresh(): void {
    if (this.now() < this.refreshAt) return
    this.refreshAt = this.now() + STALE_MS
    // A failed allocation causes a collection too.
    attempt(() => Buffer.allocUnsafeSlow(PRESSURE_BYTES))
  }

  measure(account: MemoryAccount): void {
    const at = this.now()
    let reading: HeapReading
    try {
      reading = this.read()
    } catch {
      // Other runtimes and sandboxes may lack these statistics, and a guess could refuse needlessly.
      return account.measured(UNKNOWN_HEAP_BYTES, 0)
    }
    const bytes = Math.max(0, reading.used - account.usedBytes)
    this.recent = this.recent.filter((one) => at - one.at < WINDOW_MS && one.bytes < bytes)
    this.recent.push({ at, bytes })
    this.refreshAt = at + STALE_MS
    this.registry?.register({}, account)
    const capacity = heapCapacity(reading)
    account.measured(capacity, this.recent[0].bytes)
    const isFilling =
      reading.used >= FULL_SHARE * capacity && account.storedBytes >= STORED_SHARE * capacity
    if (!isFilling || account.limitBytes === Infinity) return
    const { tolerate } = this
    this.tolerate = undefined
    // A runtime without V8's flags does not have the check either.
    attempt(() => tolerate?.())
  }
}
