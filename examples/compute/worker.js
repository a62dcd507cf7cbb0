// Estimates pi with a distributed Monte Carlo simulation. Start several workers, then kill some:
//
//     node examples/compute/worker.js --bind 127.0.0.1:7401
//     node examples/compute/worker.js --seed 127.0.0.1:7401
//
// The job is split into chunks. Each chunk has its own random seed, so its result is the same on
// every member. The ring assigns the chunks to members, which publish their results in the shared
// state. If a member crashes, the new owners recompute the chunks whose results it had not
// published.
import { announceReady, join, readOptions } from '../member.js'

const options = readOptions({
  chunks: { type: 'string', default: '256' },
  points: { type: 'string', default: '200000' },
})
const [chunks, points] = [Number(options.chunks), Number(options.points)]

/**
 * Counts how many of a chunk's random points fall inside the unit circle. The points come from an
 * xorshift generator that is seeded with the chunk number.
 */
function countHits(chunk) {
  let state = (chunk + 1) * 2_654_435_761
  const random = () => {
    state ^= state << 13
    state ^= state >>> 17
    state ^= state << 5
    return (state >>> 0) / 4_294_967_296
  }
  let hits = 0
  for (let i = 0; i < points; i++) if (random() ** 2 + random() ** 2 < 1) hits++
  return hits
}

const cluster = await join(options)

/** The number of hits in each finished chunk, whether it was computed here or by another member. */
const results = new Map()
let worked = 0
const recordResult = (chunk, hits) => {
  if (results.has(chunk)) return
  results.set(chunk, hits)
  if (results.size < chunks) return
  const total = [...results.values()].reduce((sum, count) => sum + count, 0)
  console.log(JSON.stringify({ total, pi: (4 * total) / (chunks * points), worked }))
}
const onStateChange = (key, value) => {
  if (key.startsWith('chunk:'))
    recordResult(Number(key.slice(6)), Number(Buffer.from(value).toString()))
}
cluster.on('state', ({ key, value }) => value && onStateChange(key, value))

const ring = cluster.ring('chunks', { slots: 64 })
ring.each(async (own) => {
  for (let chunk = own.slot; chunk < chunks; chunk += ring.slots) {
    // Yield to the event loop between chunks, so that this member receives other members' results
    // and responds to probes in time. A member that responds late is suspected of having failed.
    await new Promise((resolve) => setTimeout(resolve, 5))
    if (own.signal.aborted) return
    if (results.has(chunk)) continue
    const hits = countHits(chunk)
    worked++
    cluster.state.set(`chunk:${chunk}`, Buffer.from(String(hits)))
    recordResult(chunk, hits)
  }
})
announceReady(cluster, () => cluster.leave())
