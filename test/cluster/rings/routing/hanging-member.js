// A member with a heartbeat thread, whose event loop blocks for the time that its parent sends. The
// parent starts it with `node hanging-member.js SEED EXTRA_RINGS`.
import { joinCluster } from 'gyre'
import { fetchOnRing, httpOnRing, pathPart } from 'gyre/http'

const [seed, extraRings] = process.argv.slice(2)
const cluster = await joinCluster({ id: 'hung', bind: '127.0.0.1:0', seeds: [seed], thread: true })
cluster.on('fault', () => {})
const options = { slots: 16, hangMs: 1_000 }
const ring = cluster.ring('jobs', options)
ring.handle('who', () => Buffer.from(cluster.id))
ring.handle('save', () => Buffer.from(cluster.id), { exclusive: true, idempotent: true })
fetchOnRing(ring, { keyOf: () => '' }, () => new Response(cluster.id))
for (let at = 0; at < Number(extraRings); at++) cluster.ring(`${at}-`.padEnd(60, 'x'), options)
const block = (ms) => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms)
httpOnRing(ring, { keyOf: pathPart(1) }, (_request, response) => {
  block(8_500)
  response.end(cluster.id)
})
process.on('message', (ms) => process.send('blocking', () => block(ms)))
process.on('disconnect', () => process.exit()).send('ready')
