import { createServer } from 'node:http'
import { WebSocket, WebSocketServer } from 'ws'
import { range, wait } from '../helpers.js'

const PORT = 8080
const CLIENTS = 8
const MESSAGE_EVERY_MS = 400

/**
 * Serves WebSockets that are attached to live objects, and that acknowledge each write. An owner that
 * has woken up must not acknowledge a write to an object that it then discards.
 */
export function attachedSockets(run) {
  const { gyre, uses, dice } = run
  /** The object that has received each message after a pause of its process. */
  const lateWrites = new Map()
  const acknowledged = new Set()
  let lastId = 0

  function open(member) {
    if (!uses.sockets) return
    const { ring, local } = member
    const sockets = new WebSocketServer({ noServer: true })
    const keyOf = gyre.pathPart(1)
    const serve = (client, object) => {
      client.on('error', () => {})
      client.on('message', (id) => {
        object.write()
        if (member.hasPaused) lateWrites.set(`${id}`, object)
        client.send(id)
      })
    }
    const upgrade = (request, socket, head) =>
      local.objects.attach(keyOf(request), socket, (object) => {
        sockets.handleUpgrade(request, socket, head, (client) => serve(client, object))
      })
    const listener = gyre.httpOnRing(ring, { keyOf, upgrade }, (_, response) => response.end())
    createServer(listener).on('upgrade', listener.upgrade).listen(PORT)
  }

  /** A relay disconnects its clients from a faulty owner, so half of the clients connect directly. */
  async function keepConnected(key, isDirect) {
    while (run.isLoaded) {
      const owner = run.members.find(({ ring }) => ring?.owned.includes(ring.slotOf(key)))
      const member = (isDirect && owner) || dice.pick(run.serving)
      const socket = new WebSocket(`ws://${member.node.id}:${PORT}/${key}`)
      socket.on('error', () => {}).on('message', (id) => acknowledged.add(`${id}`))
      while (run.isLoaded && socket.readyState !== WebSocket.CLOSED) {
        if (socket.readyState === WebSocket.OPEN) socket.send(`${++lastId}`)
        await wait(MESSAGE_EVERY_MS * (0.5 + dice.next()))
      }
      socket.close()
    }
  }

  function load() {
    for (const at of range(uses.sockets ? CLIENTS : 0)) void keepConnected(`k${at}`, at % 2 === 0)
  }

  function verify() {
    if (uses.sockets && acknowledged.size === 0) run.fail('no acknowledgement', 'on any WebSocket')
    for (const [id, { isDiscarded, key }] of lateWrites) {
      if (isDiscarded && acknowledged.has(id))
        run.fail('stale acknowledgement', `of message ${id} for "${key}"`)
    }
  }

  return { open, load, verify }
}
