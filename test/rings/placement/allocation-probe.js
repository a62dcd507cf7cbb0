// Prints the mean number of heap bytes that a lookup allocates, over 250,000 lookups.
// allocation.test.ts runs this script with `node --expose-gc` in a separate process, because
// coverage instrumentation would allocate.
import { joinCluster } from 'gyre'
import { Ring } from 'gyre/ring'

/**
 * Measures the bytes allocated per lookup. The JIT compiler allocates intermittently, so this
 * function takes up to ten measurements and returns the lowest. It stops early if a measurement
 * shows no allocation.
 */
function bytesPerCall(lookUp, keys) {
  let least = Infinity
  // On a busy machine, the JIT compiler may need several rounds to finish.
  for (let round = 0; round < 10 && least >= 1; round++) {
    globalThis.gc()
    const before = process.memoryUsage().heapUsed
    // A for-of loop would allocate an iterator result per key until it has been fully optimised.
    for (let i = 0; i < 25 * keys.length; i++) lookUp(keys[i % keys.length])
    least = Math.min(least, (process.memoryUsage().heapUsed - before) / (25 * keys.length))
  }
  return least
}

const numbers = Array.from({ length: 10_000 }, (_, i) => i * 7_919)
const texts = numbers.map((n) => `tenant-17/session-${String(n).padStart(7, '0')}`)
const bytes = texts.map((text) => new TextEncoder().encode(text))

const ring = new Ring({ slots: 4_096 })
ring.update(Array.from({ length: 50 }, (_, i) => ({ id: `member-${i}` })))
const cluster = await joinCluster({ id: 'a', bind: '127.0.0.1:0', profile: 'local' })
const shared = cluster.ring('shared')
await shared.settled()

console.log(
  JSON.stringify({
    texts: bytesPerCall((key) => ring.owner(key), texts),
    bytes: bytesPerCall((key) => ring.owner(key), bytes),
    numbers: bytesPerCall((key) => ring.owner(key), numbers),
    slots: bytesPerCall((key) => ring.slotOf(key), texts),
    cluster: bytesPerCall((key) => shared.owner(key), texts),
  }),
)
await cluster.close()
