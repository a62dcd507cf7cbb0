import { convertToModelMessages, streamText } from 'ai'
import { Entity, EntityLog, EntityTask } from 'gyre/entities'

/**
 * Makes the AI SDK's client discard the text so far, because the answer is sent again. It covers only
 * the current step, so an answer with tool calls needs more than this.
 */
export const RESET = JSON.stringify({ type: 'reset-step' })

/**
 * A conversation with a language model. A watcher's `data` is either the position of the answer that
 * it reads, or 'changes' if it waits for changes of the history.
 */
export class Chat extends Entity {
  state = {}
  history = new EntityLog(this, 'history')
  reply = new EntityTask(this, 'reply', generate, (end) => this.#onEnd(end), {
    runOn: 'any',
    keepFailedMs: 3_600_000, // lets an operator retry the answers after an outage of the model
  })

  /** Starts an answer, and returns its position in the history. */
  ask(text) {
    if (this.reply.isRunning) throw Object.assign(new Error('busy'), { code: 'STILL_ANSWERING' })
    this.#add('user', text)
    this.reply.start(String(this.history.length))
    return this.history.length
  }

  /** Stops the answer, and stores exactly what the watchers have been sent. */
  async stop() {
    const { messages, isComplete } = await this.reply.readOutput()
    if (!this.reply.stop()) return false
    const text = messages.map((message) => textOf(JSON.parse(message))).join('')
    this.#add('assistant', text, { status: isComplete ? 'stopped' : 'truncated' })
    return true
  }

  /** Returns the position of the latest answer, which may be unfinished, or -1. */
  latest() {
    return this.history.length - (this.reply.isRunning ? 0 : 1)
  }

  async messages() {
    const entries = await this.history.read({ limit: 50, maxBytes: 500_000 })
    return entries.map(({ value }) => value)
  }

  // This method runs again after a move or a crash, by which time the answer may have been stored.
  async onConnect(socket) {
    if (socket.data === 'changes') return this.#notify(socket)
    if (socket.data === this.history.length) return this.reply.replay(socket)
    const [entry] = await this.history.read({ from: socket.data, limit: 1 })
    // The memory store loses the history if all workers stop.
    if (entry === undefined) return socket.close()
    const { id, parts, metadata } = entry.value
    send(socket, { type: 'start', messageId: id }, { type: 'reset-step' })
    send(socket, { type: 'text-start', id }, { type: 'text-delta', id, delta: parts[0].text })
    send(socket, { type: 'text-end', id })
    this.#notify(socket, metadata)
  }

  #onEnd({ status, result = '', args: [id] }) {
    // The method `stop` stores its answer itself. A retried answer follows the one that has failed.
    if (id === String(this.history.length) || status === 'completed')
      this.#add('assistant', result, { status })
  }

  #add(role, text, metadata = {}) {
    const id = String(this.history.length)
    this.history.append({ id, role, metadata, parts: [{ type: 'text', text }] })
    for (const socket of this.sockets) this.#notify(socket, metadata)
  }

  #notify(socket, messageMetadata) {
    if (socket.data === 'changes') return send(socket, { type: 'change', owner: this.env.member })
    send(socket, { type: 'finish', messageMetadata })
    socket.close()
  }
}

/** Runs on any worker, and continues there if the chat moves. Only a crash of that worker repeats it. */
async function generate({ self, env, signal, broadcast }, messageId) {
  broadcast(JSON.stringify({ type: 'start', messageId, messageMetadata: { runner: env.member } }))
  broadcast(RESET)
  const history = (await self.messages()).filter(({ parts }) => parts[0].text !== '')
  const messages = await convertToModelMessages(history)
  // A chunk hides the provider's error from browsers. The operator needs it, so the task throws it.
  let failure
  const onError = ({ error }) => void (failure ??= error)
  const result = streamText({ model: env.model, messages, abortSignal: signal, onError })
  let text = ''
  for await (const chunk of result.toUIMessageStream({ sendStart: false, sendFinish: false })) {
    if (chunk.type === 'error') throw failure ?? new Error(chunk.errorText)
    text += textOf(chunk)
    broadcast(JSON.stringify(chunk))
  }
  // The SDK reports "other" if the provider's stream has ended without a reason.
  const reason = await result.finishReason
  if (reason === 'other' || reason === 'error') {
    throw new Error(`the model's stream ended early, with the finish reason "${reason}"`)
  }
  return text
}

function textOf(chunk) {
  return chunk.type === 'text-delta' ? chunk.delta : ''
}

function send(socket, ...chunks) {
  for (const chunk of chunks) socket.send(JSON.stringify(chunk))
}
