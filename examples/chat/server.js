// A chat server with rooms. Start several processes, and open any of them in a browser:
//
//     node examples/chat/server.js --port 8001 --bind 127.0.0.1:7601
//     node examples/chat/server.js --port 8002 --seed 127.0.0.1:7601
//
// Each room is held in the memory of one process, its owner, and the other processes proxy their
// WebSocket connections to that owner. When the owner shuts down, the room and its history move to
// another process. The WebSockets are closed with code 1012 (service restart), and the page
// reconnects.
import { httpOnRing } from 'gyre/http'
import { WebSocketServer } from 'ws'
import {
  announceReady,
  isSameOrigin,
  join,
  leaveAndExit,
  listen,
  readOptions,
  readPage,
} from '../member.js'

const options = readOptions({ port: { type: 'string', default: '0' } })
const { server, port } = await listen(options.port)
const cluster = await join(options, { meta: Buffer.from(`127.0.0.1:${port}`) })
const ring = cluster.ring('rooms', { slots: 256 })

/** Maximum number of messages that a room retains. */
const MAX_HISTORY = 50
/** The recent messages and the connected clients of each room, by room name. */
const rooms = new Map()
const getOrCreateRoom = (name) => {
  if (!rooms.has(name)) rooms.set(name, { history: [], clients: new Set() })
  return rooms.get(name)
}

// When a slot moves, transfer the message history of its rooms to the new owner.
ring.carry({
  release({ slot }) {
    const released = [...rooms].filter(([name]) => ring.slotOf(name) === slot)
    for (const [name] of released) rooms.delete(name)
    return Buffer.from(JSON.stringify(released.map(([name, { history }]) => [name, history])))
  },
  acquire(_own, state) {
    for (const [name, history] of JSON.parse(state === undefined ? '[]' : Buffer.from(state)))
      getOrCreateRoom(name).history = history
  },
})

const roomNameOf = (request) =>
  new URL(request.url, 'http://x').searchParams.get('room') ?? undefined
const sockets = new WebSocketServer({ noServer: true })
const page = readPage(new URL('./page.html', import.meta.url))

const listener = httpOnRing(
  ring,
  {
    // A request for the HTML page has no room name, so any process can serve it locally.
    keyOf: roomNameOf,
    addressOf: (member) => Buffer.from(member.meta).toString(),
    upgrade(request, socket, head) {
      if (!isSameOrigin(request)) return socket.destroy()
      const room = getOrCreateRoom(roomNameOf(request))
      sockets.handleUpgrade(request, socket, head, (client) => {
        room.clients.add(client)
        // Without an error listener, an invalid WebSocket frame would crash the process.
        client.on('error', () => {})
        client.on('close', () => room.clients.delete(client))
        for (const text of room.history) client.send(text)
        client.on('message', (bytes) => {
          const text = JSON.stringify({ text: String(bytes).slice(0, 500), by: cluster.id })
          room.history = [...room.history, text].slice(-MAX_HISTORY)
          for (const recipient of room.clients) recipient.send(text)
        })
      })
    },
  },
  (_request, response) =>
    response.writeHead(200, { 'content-type': 'text/html; charset=utf-8' }).end(page),
)
server.on('request', listener)
server.on('upgrade', listener.upgrade)
await ring.settled()
announceReady(cluster, () => leaveAndExit(cluster, server), { port })
