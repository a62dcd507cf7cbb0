import type { IncomingMessage } from 'node:http'
import { badOption } from '../../base/error.js'
import type { Body } from './headers.js'

const NO_BYTES = Buffer.alloc(0)

/**
 * Buffers up to `maxBytes` of a request body, so that the request can still be retried or handled
 * locally after a failed attempt to forward it. The last byte is left in the request stream to
 * prevent the stream from ending. This lets `restore` put the other bytes back, so that any
 * framework can read the request normally.
 */
export class BufferedRequestBody implements Body {
  private readonly request: IncomingMessage
  private readonly maxBytes: number
  private chunks: Buffer[] = []
  private size = 0
  private last: Buffer | undefined
  private reading: Promise<Buffer | undefined> | undefined
  private listening = false
  private woken: (() => void) | undefined
  /** The whole body, once `readSmall` has read all of it. */
  private joined: Buffer | undefined
  /** Whether every byte read so far is still buffered, so that the request can be retried. */
  whole = true
  readonly decoded = false

  /**
   * Create the instance in the same event loop turn in which the request arrives. Otherwise, the
   * end of an empty body could be missed.
   */
  constructor(request: IncomingMessage, keptBytes: number) {
    this.request = request
    this.maxBytes = keptBytes
    // Start reading now, so that adding a `readable` listener later does not trigger a read of its
    // own.
    if (hasBody(request)) request.read(0)
    else this.joined = NO_BYTES
  }

  /**
   * Resolves with the whole body, or with undefined if it exceeds `maxBytes`.
   * @throws Error if the client has disconnected
   */
  async readSmall(): Promise<Buffer | undefined> {
    while (this.joined === undefined && this.size <= this.maxBytes) {
      if ((await this.next()) === undefined) this.joined = Buffer.concat(this.chunks)
    }
    return this.joined
  }

  /**
   * Streams a body that is too large for `readSmall`. After yielding the buffered part, the
   * generator waits until `accepted` resolves, because the request cannot be retried once more data
   * has been read.
   * @throws Error if the client has disconnected
   */
  async *stream(accepted: Promise<void>): AsyncGenerator<Buffer> {
    for (const chunk of this.chunks) yield chunk
    await accepted
    this.whole = false
    for (let chunk = await this.next(); chunk !== undefined; chunk = await this.next()) yield chunk
  }

  /** Puts the buffered bytes back into the request stream. */
  restore(): void {
    const { request } = this
    this.stop()
    if (this.size === 0) return
    const read = this.last === undefined ? this.chunks : this.chunks.slice(0, -1)
    if (read.length > 0) request.unshift(Buffer.concat(read))
    this.chunks = []
    this.size = 0
    this.last = this.joined = undefined
    // Make the request appear unread, because some frameworks reject a request whose body has
    // already been read.
    const get = (): boolean => request.readableFlowing === true || request.readableEnded
    Object.defineProperty(request, 'readableDidRead', { get, configurable: true })
  }

  /** Stops buffering and discards the rest of the body. */
  drop(): void {
    this.stop()
    this.request.resume()
  }

  /**
   * Reads the next chunk, or resolves with undefined at the end of the body. Concurrent callers
   * share one read.
   */
  private next(): Promise<Buffer | undefined> {
    return (this.reading ??= this.read().finally(() => (this.reading = undefined)))
  }

  private async read(): Promise<Buffer | undefined> {
    const { request } = this
    for (;;) {
      // Leave the last byte unread only while the body may still have to be restored.
      const length = request.readableLength - (this.whole ? 1 : 0)
      if (length > 0 && this.last === undefined) {
        // Each size above the high-water mark raises that mark, until it holds the whole upload.
        const chunk = request.read(this.whole ? length : undefined) as Buffer
        // Without this empty read, the stream would not emit `readable` again.
        request.read(0)
        return this.keep(chunk)
      }
      if (isReceived(request)) {
        if (this.last !== undefined || request.readableLength === 0) return undefined
        this.last = request.read() as Buffer
        request.unshift(this.last)
        return this.keep(this.last)
      }
      if (request.destroyed) throw new Error('the client disconnected')
      await this.change()
    }
  }

  /**
   * Resolves when more data has arrived or the request has ended. The listeners stay attached,
   * because a new `readable` listener would fire immediately for the byte that is left unread.
   */
  private change(): Promise<void> {
    if (!this.listening) {
      this.listening = true
      this.request.on('readable', this.wake)
      this.request.on('end', this.wake)
      this.request.on('close', this.wake)
    }
    return new Promise((resolve) => void (this.woken = resolve))
  }

  private readonly wake = (): void => this.woken?.()

  private stop(): void {
    if (!this.listening) return
    this.request.off('readable', this.wake)
    this.request.off('end', this.wake)
    this.request.off('close', this.wake)
    this.listening = false
  }

  private keep(chunk: Buffer): Buffer {
    this.size += chunk.length
    if (this.whole) this.chunks.push(chunk)
    else this.chunks = []
    return chunk
  }
}

/** The extra field that a request has under HTTP/2. */
interface Http2Request {
  readonly stream?: { readonly endAfterHeaders?: boolean; readonly readableEnded: boolean }
}

export function hasBody(request: IncomingMessage & Http2Request): boolean {
  const { headers, httpVersionMajor, stream } = request
  const length = headers['content-length']
  if (length !== undefined) return length !== '0'
  if (httpVersionMajor === 1) return headers['transfer-encoding'] !== undefined
  return stream?.endAfterHeaders !== true
}

/** Returns whether the whole body has arrived, even if it has not been read yet. */
function isReceived(request: IncomingMessage & Http2Request): boolean {
  return request.complete || request.stream?.readableEnded === true
}

/** A request with the fields that body parsers add. */
interface ParsedRequest extends IncomingMessage {
  readonly rawBody?: unknown
  readonly body?: unknown
}

const FORM = 'application/x-www-form-urlencoded'

/**
 * A request body that a parser has already consumed. For forwarding, the body is serialised again
 * according to its content type.
 */
export class ParsedRequestBody implements Body {
  readonly whole = true
  readonly decoded = true
  private readonly request: ParsedRequest

  constructor(request: IncomingMessage) {
    this.request = request
  }

  /**
   * The content type to forward. If the body has to be serialised again, the original charset is
   * removed, because the new body is always UTF-8.
   */
  get type(): string | undefined {
    const type = this.request.headers['content-type']
    return this.raw === undefined ? type?.split(';')[0] : type
  }

  /**
   * Returns the body as bytes.
   * @throws GyreError `BAD_OPTION` if the body cannot be reconstructed
   */
  async readSmall(): Promise<Buffer> {
    const { raw, request } = this
    const { body } = request
    const type = this.type ?? ''
    if (raw !== undefined) return raw
    if (typeof body === 'string') return Buffer.from(body)
    if (/[/+]json$/.test(type) && body !== undefined) return Buffer.from(JSON.stringify(body))
    if (type === FORM) return Buffer.from(new URLSearchParams(fieldsOf('', body)).toString())
    const message =
      'other middleware has already read the body; install httpOnRing before any body parser'
    throw badOption(
      `cannot forward a request body of type "${type || 'unknown'}" because ${message}`,
    )
  }

  restore(): void {}

  drop(): void {}

  /** The original bytes of the body, if the parser has kept them. */
  private get raw(): Buffer | undefined {
    const { rawBody, body } = this.request
    const bytes = [rawBody, body].find((one) => one instanceof Uint8Array)
    return bytes && Buffer.from(bytes)
  }
}

/**
 * Flattens a parsed form into fields. Arrays of several primitives become repeated names, other
 * arrays become `name[0]`, and objects become `name[field]`.
 */
function fieldsOf(name: string, value: unknown): [string, string][] {
  if (Array.isArray(value)) {
    const isPlain = value.length > 1 && value.every((one) => typeof one !== 'object')
    return value.flatMap((one, i) => fieldsOf(isPlain ? name : `${name}[${i}]`, one))
  }
  if (typeof value !== 'object' || value === null) return [[name, String(value ?? '')]]
  return Object.entries(value).flatMap(([field, one]) => {
    return fieldsOf(name === '' ? field : `${name}[${field}]`, one)
  })
}
