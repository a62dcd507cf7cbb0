// Counts primes on all processes of a cluster. Start three processes, start a job with a POST, and
// follow its progress on any process:
//
//     node examples/compute/server.js --port 8061 --seed local:compute
//     node examples/compute/server.js --port 8062 --seed local:compute
//     node examples/compute/server.js --port 8063 --seed local:compute
//     curl -X POST localhost:8061/10000000000
//     curl localhost:8062/10000000000
//
// Kill a process or add one meanwhile. `steps` in the response shows how much each process has done.
// There are 455,052,511 primes below 10,000,000,000.
import { entities, memoryStore } from 'gyre/entities'
import { gracefulStop } from 'gyre/http'
import { announceReady, join, listen, readOptions } from '../member.js'
import { Job, Part } from './primes.js'

const options = readOptions({ port: { type: 'string', default: '0' } })
const { server, port } = await listen(options.port)
const cluster = await join(options)
const env = { member: cluster.id }
env.jobs = entities(cluster, 'jobs', Job, { store: memoryStore(), env })
// A process has one thread, so running more parts at once would only delay its calls.
env.parts = entities(cluster, 'parts', Part, { store: memoryStore(), env, maxTasks: 2 })

server.on('request', async ({ method, url }, response) => {
  if (!/^\/[1-9]\d{0,12}$/.test(url)) {
    return response.writeHead(400).end('expected a limit of at most 13 digits, such as /1000000\n')
  }
  const limit = Number(url.slice(1))
  const job = env.jobs.get(String(limit))
  try {
    if (method === 'POST') await job.start(limit)
    const { searched, primes, steps } = await job.progress()
    const percent = Math.floor((100 * searched) / limit)
    response.end(`${JSON.stringify({ percent, primes, steps })}\n`)
  } catch (error) {
    console.error(error)
    response.writeHead(503).end('The request failed.\n')
  }
})

await env.parts.ring.settled()
announceReady(cluster, gracefulStop(cluster, server), { port })
