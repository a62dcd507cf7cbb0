// One process of a web service that echoes requests and WebSocket messages, using the gyre build in FOLDER:
// `node web-member.js FOLDER ID BIND SEEDS KEY PORT PEER_PORT`. KEY may be empty.
import { readFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { echoRequest, echoSocket } from './echo.js'

const [folder, id, bind, seeds, keys, port, peerPort] = process.argv.slice(2)
const { exports } = JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8'))
const load = (entry) => import(pathToFileURL(join(folder, exports[entry].default)).href)
const { joinCluster } = await load('.')
const { gracefulStop, httpOnRing, pathPart } = await load('./http')

const cluster = await joinCluster({ id, bind, keys: keys || undefined, seeds: seeds.split(',') })
const ring = cluster.ring('web', { slots: 16 })
const options = { keyOf: pathPart(1), upgrade: echoSocket(id), peerPort: Number(peerPort) }
const listener = httpOnRing(ring, options, echoRequest(id))
const server = createServer(listener).on('upgrade', listener.upgrade)
const stop = gracefulStop(cluster, server)
process.on('SIGTERM', () => stop().then(() => process.exit()))
server.listen(Number(port), '127.0.0.1', () => console.log(`${id} is ready at ${port}`))
