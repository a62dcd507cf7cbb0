// Opens and closes many WebSockets, and fails if the heap grows. Half of the connections are
// relayed, half use a live object, and some are reset or have a handler that throws.
//
//     node --expose-gc test/adapters/http/websocket-memory.js [CONNECTIONS]
import { once } from 'node:events'
import { createServer } from 'node:http'
import { setImmediate as nextTurn, setTimeout as sleep } from 'node:timers/promises'
import { setFlagsFromString } from 'node:v8'
import { joinCluster } from 'gyre'
import { httpOnRing, pathPart } from 'gyre/http'
import { objectsOnRing } from 'gyre/objects'
import { WebSocket, WebSocketServer } from 'ws'

// Optimised code and its metadata are stored on the heap, and vary by hundreds of kilobytes.
for (const flag of ['--no-opt', '--no-sparkplug', '--no-flush-bytecode']) setFlagsFromString(flag)

const count = Number(process.argv[2] ?? 5_000)
/** A leaked socket takes several kilobytes. The allowance covers functions that first run late. */
const ALLOWANCE_BYTES = 750_000
const BATCH = 50

let sockets = []
const members = []
for (const id of ['a', 'b']) {
  const seeds = members.map(({ cluster }) => cluster.self.endpoint)
  const cluster = await joinCluster({ id, bind: '127.0.0.1:0', seeds })
  cluster.on('fault', () => {})
  const ring = cluster.ring('rooms', { slots: 16 })
  const objects = objectsOnRing(ring, { open: () => Buffer.alloc(64), idleMs: 0 })
  const echo = new WebSocketServer({ noServer: true })
  const upgrade = (request, socket, head) => {
    const [, key, kind, ending] = request.url.split('/')
    sockets.push(new WeakRef(socket))
    const accept = () => {
      if (ending === 'throw') throw new Error('rejected')
      echo.handleUpgrade(request, socket, head, (ws) => ws.on('message', (data) => ws.send(data)))
    }
    return kind === 'object' ? objects.attach(key, socket, accept) : accept()
  }
  const listener = httpOnRing(ring, { keyOf: pathPart(1), upgrade })
  const server = createServer().on('upgrade', listener.upgrade).listen(0, '127.0.0.1')
  server.on('connection', (socket) => sockets.push(new WeakRef(socket)))
  await once(server, 'listening')
  members.push({ cluster, ring, objects, port: server.address().port })
}
await Promise.all(members.map(({ ring }) => ring.settled()))

let next = 0
async function visit() {
  const i = next++
  const ending = ['close', 'close', 'close', 'reset', 'throw'][i % 5]
  const url = `ws://127.0.0.1:${members[i % 2].port}/room-${i}/${i & 2 ? 'object' : 'plain'}`
  const client = new WebSocket(`${url}/${ending}`)
  if (ending === 'throw') return once(client, 'error')
  await once(client, 'open')
  client.send('hello')
  await once(client, 'message')
  client[ending === 'close' ? 'close' : 'terminate']()
  return once(client, 'close')
}

/** Makes the connections, and returns the heap size and the number of sockets that remain. */
async function measure(connections) {
  for (let done = 0; done < connections; done += BATCH)
    await Promise.all(Array.from({ length: BATCH }, visit))
  // Node's pool of HTTP parsers may refer to a few recent sockets.
  for (let tries = 0; tries < 100; tries++) {
    await sleep(100)
    globalThis.gc()
    sockets = sockets.filter((socket) => socket.deref() !== undefined)
    if (sockets.length <= 4 && members.every(({ objects }) => objects.size === 0)) break
  }
  await nextTurn()
  globalThis.gc()
  return { bytes: process.memoryUsage().heapUsed, retained: sockets.length }
}

const before = await measure(Math.min(2_000, count))
const { bytes, retained } = await measure(count)
const grownBytes = bytes - before.bytes
console.log(JSON.stringify({ connections: count, grownBytes, retained }))
process.exit(grownBytes < ALLOWANCE_BYTES && retained <= 4 ? 0 : 1)
