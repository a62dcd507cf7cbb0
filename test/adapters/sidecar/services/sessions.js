// The in-memory state of the sample services: the logged-in users and their visit counts. Sessions
// are grouped by slot, because all sessions of a slot move together.
import { randomUUID } from 'node:crypto'
import { WebSocketServer } from 'ws'

export class Sessions {
  /** For each slot, a map from session id to session. */
  #slots = new Map()
  #newId
  #slotOf

  /**
   * By default, the slot comes from the agent's `gyre-slot` header. Behind `httpOnRing`, it is
   * derived from the session id.
   */
  constructor({ newId = randomUUID, slotOf = (_id, { headers }) => headers['gyre-slot'] } = {}) {
    this.#newId = newId
    this.#slotOf = slotOf
  }

  /** Creates a session and returns its cookie. */
  begin(request, user) {
    const id = this.#newId()
    this.#of(this.#slotOf(id, request)).set(id, { user, visits: 0 })
    return `sid=${id}; Path=/; HttpOnly`
  }

  /**
   * Counts a visit, and returns the user name and the count. Returns undefined if the client is not
   * logged in.
   */
  visit(request) {
    const [, id] = /\bsid=([^;]+)/.exec(request.headers.cookie ?? '') ?? []
    const session = id && this.#of(this.#slotOf(id, request)).get(id)
    if (session) session.visits++
    return session && `${session.user} ${session.visits}`
  }

  release(slot) {
    const sessions = [...this.#of(slot)]
    this.#slots.delete(String(slot))
    return JSON.stringify(sessions)
  }

  acquire(slot, text) {
    this.#slots.set(String(slot), new Map(text && JSON.parse(text)))
  }

  #of(slot) {
    const name = String(slot)
    if (!this.#slots.has(name)) this.#slots.set(name, new Map())
    return this.#slots.get(name)
  }
}

const sockets = new WebSocketServer({ noServer: true, handleProtocols: () => 'chat' })

/** Accepts a WebSocket and echoes its messages until it receives `bye`. */
export function echo(request, socket, head) {
  sockets.handleUpgrade(request, socket, head, (client) => {
    client.on('message', (data, isBinary) => {
      if (String(data) === 'bye') client.close(4001, 'bye')
      else client.send(data, { binary: isBinary })
    })
  })
}
