// A presence service that shows which users are online. Start several processes, and open any of
// them in a browser:
//
//     node examples/presence/server.js --port 8011 --bind 127.0.0.1:7611
//     node examples/presence/server.js --port 8012 --seed 127.0.0.1:7611
//
// Each process publishes its connected users in its own entry of the shared state, so there is no
// central list that could become stale. When a process crashes, its users disappear from every list
// within a second, and reappear when they reconnect.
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
const cluster = await join(options)
const online = cluster.state.entry('online')

/** The names of the users who are connected to this process, by WebSocket. */
const localUsers = new Map()
const publish = () => online.set([...new Set(localUsers.values())])

/** Returns every online user, with the ids of the processes that the user is connected to. */
function listOnlineUsers() {
  const people = new Map()
  for (const [memberId, names] of online.all()) {
    for (const name of names) people.set(name, [...(people.get(name) ?? []), memberId])
  }
  return [...people].toSorted().map(([name, at]) => ({ name, at }))
}

let lastUpdate = ''
function notifyClients() {
  const update = JSON.stringify({ by: cluster.id, people: listOnlineUsers() })
  if (update === lastUpdate) return
  lastUpdate = update
  for (const socket of localUsers.keys()) socket.send(update)
}
cluster.on('state', notifyClients)
cluster.on('member', notifyClients)

const sockets = new WebSocketServer({ server, verifyClient: ({ req }) => isSameOrigin(req) })
sockets.on('connection', (socket, request) => {
  const name = new URL(`http://x${request.url}`).searchParams.get('name')?.slice(0, 40) || 'a guest'
  // Without an error listener, an invalid WebSocket frame would crash the process.
  socket.on('error', () => {})
  localUsers.set(socket, name)
  publish()
  notifyClients()
  socket.send(lastUpdate)
  socket.on('close', () => {
    localUsers.delete(socket)
    publish()
    notifyClients()
  })
})

const page = readPage(new URL('./page.html', import.meta.url))
server.on('request', (_request, response) => {
  response.writeHead(200, { 'content-type': 'text/html; charset=utf-8' }).end(page)
})
const stop = () => {
  // Close with code 1012 (service restart). Browsers reconnect, and a load balancer can then route
  // them to another process.
  for (const socket of localUsers.keys()) socket.close(1012)
  return leaveAndExit(cluster, server)
}
announceReady(cluster, stop, { port })
