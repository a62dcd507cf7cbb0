// One process of a web service that counts visits. Start several; ask any of them:
//
//     node examples/http-sessions/server.js --port 8001 --bind 127.0.0.1:7101
//     node examples/http-sessions/server.js --port 8002 --seed 127.0.0.1:7101
//     curl -X POST localhost:8001/visits/ann
//     curl localhost:8002/visits/ann
//
// Each visitor has one owner, which counts the visits; a replica has a copy. All processes give the same
// answer, while others join, leave, or are killed.
import { httpOnRing, pathPart } from 'gyre/http'
import { join, leaveAndEnd, listen, readOptions, serve } from '../member.js'

const values = readOptions({
  port: { type: 'string', default: '0' },
})

/** Visits by visitor; the higher count is the later one. */
const visits = new Map()
const take = (entries) => {
  for (const [name, count] of entries) visits.set(name, Math.max(count, visits.get(name) ?? 0))
}
const pack = (entries) => Buffer.from(JSON.stringify([...entries]))
const unpack = (bytes) => JSON.parse(Buffer.from(bytes).toString())

const { server, port } = await listen(values.port)

const cluster = await join(values, { meta: Buffer.from(`127.0.0.1:${port}`) })
cluster.handle('copy', ({ body }) => take(unpack(body)))
const ring = cluster.ring('visits', { slots: 256, replicas: 2 })

/** Copies counts to another member. Resolves with whether it has them. */
const copy = (to, entries) =>
  cluster.send(to, 'copy', pack(entries), { reliable: true, timeoutMs: 1_000 }).then(
    () => true,
    () => false,
  )
const inSlots = (slots) => {
  const wanted = new Set(slots)
  return [...visits].filter(([name]) => wanted.has(ring.slotOf(name)))
}

// Before slots move to another member, it gets their counts.
ring.on('release', ({ slots, to, reason }) => reason === 'moved' && copy(to, inSlots(slots)))
// After a death or a move, copy the counts of our slots to the replicas that they have now.
let copying = Promise.resolve()
ring.on('change', () => {
  copying = copying.then(async () => {
    for (const [name, count] of inSlots(ring.owned)) {
      const others = ring.preferenceList(name).filter((member) => !member.isSelf)
      await Promise.all(others.map((member) => copy(member, [[name, count]])))
    }
  })
})

const nameOf = (request) => pathPart(2)(request) ?? ''
const listener = httpOnRing(
  ring,
  { keyOf: nameOf, addressOf: (member) => Buffer.from(member.meta).toString(), timeoutMs: 20_000 },
  async (request, response) => {
    const name = nameOf(request)
    if (request.method === 'POST') {
      const count = (visits.get(name) ?? 0) + 1
      visits.set(name, count)
      // Copy the count to the replica before we answer, so that it survives if we are killed.
      const others = ring.preferenceList(name).filter((member) => !member.isSelf)
      await Promise.all(others.map((member) => copy(member, [[name, count]])))
    }
    response.end(`${visits.get(name) ?? 0}\n`)
  },
)
server.on('request', listener)
await ring.settled()
serve(cluster, () => leaveAndEnd(cluster, server), { port })
