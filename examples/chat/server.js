// A chat server whose whole history survives a crash. Start at least two processes, and open any of them
// in a browser:
//
//     node examples/chat/server.js --port 8001 --seed local:chat
//     node examples/chat/server.js --port 8002 --seed local:chat
//     node examples/chat/server.js --port 8003 --seed local:chat
//
// Each room is an entity (see room.js), and the page shows which process owns it. Kill that process,
// and the pages that were opened on other processes reconnect to the new owner.
import { entities, memoryStore } from 'gyre/entities'
import { entitySockets } from 'gyre/entity-sockets'
import { gracefulStop, pathPart } from 'gyre/http'
import { announceReady, join, listen, readOptions, readPage } from '../member.js'
import { Room } from './room.js'

const options = readOptions({ port: { type: 'string', default: '0' } })
const cluster = await join(options)
const rooms = entities(cluster, 'rooms', Room, {
  store: memoryStore(),
  env: { member: cluster.id },
})

const { server, port } = await listen(options.port)
const page = readPage(new URL('./page.html', import.meta.url))
server.on('request', (_request, response) => {
  response.writeHead(200, { 'content-type': 'text/html; charset=utf-8' }).end(page)
})
// A WebSocket connects to /rooms/NAME, and every room is public.
server.on(
  'upgrade',
  entitySockets(rooms, { keyOf: pathPart(2), authorize: () => true, maxMessageBytes: 4_096 }),
)
await rooms.ring.settled()
announceReady(cluster, gracefulStop(cluster, server), { port })
