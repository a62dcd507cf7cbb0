// Prints the mean number of heap bytes that a lookup allocates, over 250,000 lookups.
// allocation.slow.test.ts runs this script in a separate process, because coverage instrumentation would
// allocate.
import { joinCluster } from 'gyre'
import { Ring } from 'gyre/ring'
import { bytesPerCall } from '../../support/allocation.js'

const bytesPerLookup = (lookUp, keys) => bytesPerCall(250_000, (i) => lookUp(keys[i % keys.length]))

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
    texts: bytesPerLookup((key) => ring.owner(key), texts),
    bytes: bytesPerLookup((key) => ring.owner(key), bytes),
    numbers: bytesPerLookup((key) => ring.owner(key), numbers),
    slots: bytesPerLookup((key) => ring.slotOf(key), texts),
    cluster: bytesPerLookup((key) => shared.owner(key), texts),
  }),
)
await cluster.close()
