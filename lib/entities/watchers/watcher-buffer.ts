import { type Message, copyOf, sizeOf } from '../sockets/message.js'
import { Queue } from '../../base/queue.js'

/** A connection sends one page of a replay at a time, so unread pages pile up only across reconnections. */
const MAX_PAGES = 64
const DONE: IteratorResult<Message> = Object.freeze({ done: true, value: undefined })

type Result = IteratorResult<Message>

interface Page {
  readonly messages: readonly Message[]
  readonly taken: () => void
  position: number
}

/** The messages that a watcher has received, and its consumer has not read. */
export class WatcherBuffer {
  private readonly maxBytes: number
  private readonly items = new Queue<Message | Page>()
  /** The calls of `next` that are waiting. There are none while there are items. */
  private readonly readers: ((result: Result | Promise<Result>) => void)[] = []
  private bytes = 0
  private pages = 0
  private isEnded = false
  private error: Error | undefined

  constructor(maxBytes: number) {
    this.maxBytes = maxBytes
  }

  /** Returns false if the buffer is full. */
  add(message: Message): boolean {
    if (this.bytes > this.maxBytes) return false
    const reader = this.readers.shift()
    if (reader !== undefined) reader(resultOf(message))
    else {
      this.items.push(message)
      this.bytes += sizeOf(message)
    }
    return true
  }

  /** Like `add`, but for a page of a replay. `taken` is called when the consumer reaches the page. */
  addPage(messages: readonly Message[], taken: () => void): boolean {
    if (++this.pages > MAX_PAGES) return false
    this.items.push({ messages, taken, position: 0 })
    while (this.readers.length > 0 && this.items.first !== undefined) {
      this.readers.shift()?.(this.take(this.items.first))
    }
    return true
  }

  /** Ends the iteration after the unread messages. */
  end(error?: Error): void {
    this.isEnded = true
    this.error = error
    for (const reader of this.readers.splice(0)) reader(this.next())
  }

  /** Drops the unread messages and the error. */
  clear(): void {
    this.items.clear()
    this.error = undefined
  }

  next(): Promise<Result> {
    const { error, items } = this
    if (items.first !== undefined) return Promise.resolve(this.take(items.first))
    if (!this.isEnded) return new Promise((resolve) => void this.readers.push(resolve))
    this.error = undefined
    return error === undefined ? Promise.resolve(DONE) : Promise.reject(error)
  }

  private take(first: Message | Page): Result {
    if (typeof first === 'string' || first instanceof Uint8Array) {
      this.items.shift()
      this.bytes -= sizeOf(first)
      return resultOf(first)
    }
    if (first.position === 0) first.taken()
    const message = first.messages[first.position++]
    if (first.position === first.messages.length) {
      this.items.shift()
      this.pages--
    }
    return resultOf(message)
  }
}

/** The watchers of an entity share each message, so every consumer gets its own bytes. */
function resultOf(message: Message): Result {
  return { done: false, value: copyOf(message) }
}
