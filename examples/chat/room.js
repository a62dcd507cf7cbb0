import { Entity, EntityLog } from 'gyre/entities'

const PAGE_SIZE = 100

/** A chat room. Each handler runs on the room's owner, and its output is sent after the commit. */
export class Room extends Entity {
  state = { recentIds: [] }
  history = new EntityLog(this, 'history')

  async onConnect(socket) {
    const { messages, start } = await this.#page()
    socket.send(JSON.stringify({ history: messages, start, owner: this.env.member }))
  }

  async onMessage(socket, data) {
    const { before, message } = parse(data)
    if (before !== undefined) {
      const { messages, start } = await this.#page(before)
      return socket.send(JSON.stringify({ earlier: messages, start }))
    }
    if (message === undefined) return socket.close(1008, 'expected JSON with an id and a text')
    // After reconnecting, a page sends its unacknowledged messages again.
    if (this.state.recentIds.includes(message.id)) return
    this.state.recentIds = [...this.state.recentIds, message.id].slice(-PAGE_SIZE)
    this.history.append(message)
    this.broadcast(JSON.stringify({ message }))
  }

  /** `start` is the position of the first message, which is the `before` of the previous page. */
  async #page(before) {
    const entries = await this.history.read({ before, limit: PAGE_SIZE })
    return { messages: entries.map(({ value }) => value), start: entries[0]?.position ?? 0 }
  }
}

function parse(data) {
  try {
    const { before, id, text } = JSON.parse(data)
    const fits = (value, max) => typeof value === 'string' && value.length <= max
    if (Number.isSafeInteger(before) && before >= 0) return { before }
    return fits(id, 64) && fits(text, 500) ? { message: { id, text } } : {}
  } catch {
    return {}
  }
}
