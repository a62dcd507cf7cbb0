import { Entity, EntityLog, EntityTask } from 'gyre/entities'

/** A conversation with a language model. An answer that is in progress survives a crash. */
export class Agent extends Entity {
  state = {}
  history = new EntityLog(this, 'history')
  // The callback runs as a turn, and commits once for each answer.
  reply = new EntityTask(this, 'reply', generate, ({ status, result }) => {
    this.#add({ role: 'assistant', text: result ?? `(${status})` })
  })

  async onConnect(socket) {
    socket.send(JSON.stringify({ history: await this.#recent(), owner: this.env.member }))
    this.reply.replay(socket)
  }

  async onMessage(socket, data) {
    const question = String(data)
    if (question === '') return void this.reply.stop()
    if (this.reply.isRunning) return
    this.#add({ role: 'user', text: question })
    this.reply.start(await this.#recent())
  }

  #add(message) {
    this.history.append(message)
    this.broadcast(JSON.stringify({ message }))
  }

  async #recent() {
    // The arguments of a task are limited to 1 MiB, and every commit rewrites them.
    const entries = await this.history.read({ limit: 50, maxBytes: 200_000 })
    return entries.map(({ value }) => value)
  }
}

/** Runs outside the turns, so the agent can be stopped and can accept connections meanwhile. */
async function generate({ env, signal, attempt, broadcast }, messages) {
  // This message makes the pages discard the text of an earlier attempt.
  broadcast(JSON.stringify({ attempt }))
  let answer = ''
  for await (const token of env.model(messages, signal)) {
    answer += token
    broadcast(JSON.stringify({ token }))
  }
  return answer
}
