import { readFileSync } from 'node:fs'
import { GCProfiler, getHeapStatistics } from 'node:v8'
import pg from 'pg'

let statements = 0
const { query } = pg.Client.prototype
pg.Client.prototype.query = function (...args) {
  statements++
  return query.apply(this, args)
}

function readTotals() {
  const { user, system } = process.cpuUsage()
  return {
    cpuMicros: user + system,
    sentBytes: Number(/wchar: (\d+)/.exec(readFileSync('/proc/self/io', 'utf8'))[1]),
    allocatedBytes: getHeapStatistics().used_heap_size,
    statements,
  }
}

function oldBytesOf({ heapSpaceStatistics: spaces }) {
  const old = spaces.filter(({ spaceName }) => /^(old|large_object)_space$/.test(spaceName))
  return old.reduce((sum, { spaceUsedSize }) => sum + spaceUsedSize, 0)
}

/** Runs `work`, and returns what this process has spent in the meantime. Needs Linux. */
export async function meter(work) {
  const collections = new GCProfiler()
  collections.start()
  const before = readTotals()
  await work()
  const costs = readTotals()
  for (const name of Object.keys(costs)) costs[name] -= before[name]
  costs.promotedBytes = 0
  for (const { gcType, beforeGC, afterGC } of collections.stop().statistics) {
    if (gcType === 'Scavenge') costs.promotedBytes += oldBytesOf(afterGC) - oldBytesOf(beforeGC)
    costs.allocatedBytes +=
      beforeGC.heapStatistics.usedHeapSize - afterGC.heapStatistics.usedHeapSize
  }
  return costs
}
