import { GCProfiler, getHeapStatistics } from 'node:v8'

/**
 * Measures the heap bytes that `step` allocates per call, including the bytes that the garbage
 * collector frees in the meantime. Returns the lowest of three rounds, because code allocates
 * numbers until it has been optimised.
 *
 * Run the process with `--single-threaded`. Otherwise, the code that the JIT compiler produces
 * depends on the load of the machine.
 */
export function bytesPerCall(calls, step) {
  const rounds = [1, 2, 3].map(() => {
    const collections = new GCProfiler()
    collections.start()
    const before = getHeapStatistics().used_heap_size
    for (let i = 0; i < calls; i++) step(i)
    let bytes = getHeapStatistics().used_heap_size - before
    for (const { beforeGC, afterGC } of collections.stop().statistics)
      bytes += beforeGC.heapStatistics.usedHeapSize - afterGC.heapStatistics.usedHeapSize
    return bytes / calls
  })
  return Math.min(...rounds)
}
