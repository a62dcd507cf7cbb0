import type { IncomingMessage, ServerResponse } from 'node:http'

/** Fields of a message with HTTP/2. */
interface Http2Message {
  readonly stream?: { readonly closed: boolean; close(code: number): void }
}

/** The error code of HTTP/2 for an answer that breaks off: RFC 9113, section 7. */
const INTERNAL_ERROR = 2

const CLIENT = Symbol('client')

/** The client of one request, whichever version of HTTP it speaks. */
export class Client {
  readonly request: IncomingMessage
  readonly response: ServerResponse
  /** Whether the response has ended, or the client has gone. */
  gone: boolean
  /** Resolves when that is so. */
  readonly end: Promise<void>
  private readonly listeners = new Set<() => void>()

  /** Returns the client of a request that may have one already: each costs some microseconds. */
  static of(exchange: Pick<Client, 'request' | 'response'>): Client {
    const { [CLIENT]: known } = exchange.response as { readonly [CLIENT]?: Client }
    return known ?? new Client(exchange)
  }

  private constructor({ request, response }: Pick<Client, 'request' | 'response'>) {
    ;(response as { [CLIENT]?: Client })[CLIENT] = this
    this.request = request
    this.response = response
    // It may have gone while its request has waited. No event tells that again.
    this.gone = (response as Http2Message).stream?.closed ?? response.closed
    this.end = new Promise((resolve) => {
      if (this.gone) resolve()
      response.once('close', () => {
        this.gone = true
        resolve()
        for (const listener of this.listeners) listener()
      })
    })
  }

  /** Whether earlier requests on the same connection must be answered first. */
  get isPipelined(): boolean {
    return !this.gone && this.response.socket === null
  }

  /** Calls a function once the client has gone. Returns one that takes that back. */
  onGone(listener: () => void): () => void {
    if (this.gone) listener()
    else this.listeners.add(listener)
    return () => void this.listeners.delete(listener)
  }

  /** Ends an answer that has begun so that the client sees that it is not whole. */
  abortResponse(): void {
    const { stream } = this.response as Http2Message
    if (stream === undefined) this.response.destroy()
    else stream.close(INTERNAL_ERROR)
  }
}
