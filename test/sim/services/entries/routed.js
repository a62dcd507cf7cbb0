// Routes requests with httpOnRing, and prints the body of each request that it handles.
import { createServer } from 'node:http'
import { text } from 'node:stream/consumers'
import { setTimeout as sleep } from 'node:timers/promises'
import { joinCluster } from 'gyre'
import { httpOnRing, pathPart } from 'gyre/http'

const handled = new Set()

async function handle(request, response) {
  const body = await text(request)
  console.log(`${handled.has(body) ? 'repeated' : 'handled'} ${body}`)
  handled.add(body)
  await sleep(200)
  response.end(body)
}

const cluster = await joinCluster()
const ring = cluster.ring('users', { slots: 64 })
const server = createServer(httpOnRing(ring, { keyOf: pathPart(2) }, handle)).listen(3000)
process.on('SIGTERM', () => server.close(() => cluster.leave()))
