// Starts three workers of node:cluster on one HTTP port, sends requests for many keys, and prints
// how the requests were routed.
import workers from 'node:cluster'
import { once } from 'node:events'
import { createServer, get } from 'node:http'
import { text } from 'node:stream/consumers'

if (workers.isPrimary) {
  const { SEED, port } = (await once(workers.fork(), 'message'))[0]
  await Promise.all([1, 2].map(() => once(workers.fork({ SEED }), 'message')))
  const [entries, owners] = [new Set(), new Set()]
  let misrouted = 0
  for (let i = 0; i < 30 || (owners.size < 3 && i < 5_000); i++) {
    const [response] = await once(
      get(`http://127.0.0.1:${port}/${i}`, { agent: false }),
      'response',
    )
    const { id, owns } = JSON.parse(await text(response))
    entries.add(response.headers.entry)
    owners.add(id)
    if (!owns) misrouted++
  }
  console.log(JSON.stringify({ entries: entries.size, owners: owners.size, misrouted }))
  for (const worker of Object.values(workers.workers)) worker.kill()
} else {
  const [{ joinCluster }, { httpOnRing }] = await Promise.all([import('gyre'), import('gyre/http')])
  const { SEED } = process.env
  const cluster = await joinCluster({ bind: '127.0.0.1:0', seeds: SEED ? [SEED] : [] })
  const ring = cluster.ring('web', { slots: 16 })
  const listener = httpOnRing(ring, { keyOf: ({ url }) => url }, ({ url }, response) => {
    response.end(JSON.stringify({ id: cluster.id, owns: ring.owns(url) }))
  })
  // In a worker, port 0 selects the same port as in all other workers.
  const server = createServer((request, response) => {
    void listener(request, response.setHeader('entry', cluster.id))
  }).listen(0, '127.0.0.1')
  await once(server, 'listening')
  await ring.settled()
  process.send({ SEED: cluster.self.endpoint, port: server.address().port })
}
