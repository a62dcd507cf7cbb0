import type { IncomingMessage } from 'node:http'
import { GyreError } from '../../base/error.js'
import type { Body } from './headers.js'

const NO_BYTES = Buffer.alloc(0)

/**
 * The body of a request that may have to be sent more than once, or handled here after all: up to `most`
 * bytes are kept. Its last byte stays in the request, so that the request never ends while we read. So
 * `restore` can put the rest back, and any framework reads it as if nothing had happened.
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
  /** The whole body, once `small` has put it together. */
  private joined: Buffer | undefined
  /** Whether all bytes are here: it can be sent again. */
  whole = true
  readonly decoded = false

  /** Must be called in the turn in which the request comes: an empty body could end unseen. */
  constructor(request: IncomingMessage, keptBytes: number) {
    this.request = request
    this.maxBytes = keptBytes
    // From now on it is being read, and a listener of `readable` does not read by itself.
    if (hasBody(request)) request.read(0)
    else this.joined = NO_BYTES
  }

  /** The whole body, if it has at most `most` bytes. @throws Error if the client has gone */
  async small(): Promise<Buffer | undefined> {
    while (this.joined === undefined && this.size <= this.maxBytes) {
      if ((await this.next()) === undefined) this.joined = Buffer.concat(this.chunks)
    }
    return this.joined
  }

  /**
   * A body that `small` has found too long, from its begin. After what is kept it waits until `accepted`
   * resolves: from then on it cannot be sent again. @throws Error if the client has gone
   */
  async *stream(accepted: Promise<void>): AsyncGenerator<Buffer> {
    for (const chunk of this.chunks) yield chunk
    await accepted
    this.whole = false
    for (let chunk = await this.next(); chunk !== undefined; chunk = await this.next()) yield chunk
  }

  /** Puts back what was read. */
  restore(): void {
    const { request } = this
    this.stop()
    if (this.size === 0) return
    const read = this.last === undefined ? this.chunks : this.chunks.slice(0, -1)
    if (read.length > 0) request.unshift(Buffer.concat(read))
    this.chunks = []
    this.size = 0
    this.last = this.joined = undefined
    // Some frameworks refuse a request that was read before.
    const get = (): boolean => request.readableFlowing === true || request.readableEnded
    Object.defineProperty(request, 'readableDidRead', { get, configurable: true })
  }

  /** Nothing reads the body any more. */
  drop(): void {
    this.stop()
    this.request.resume()
  }

  /** Reads on; undefined: that was all. Who asks while another one waits gets the same. */
  private next(): Promise<Buffer | undefined> {
    return (this.reading ??= this.read().finally(() => (this.reading = undefined)))
  }

  private async read(): Promise<Buffer | undefined> {
    const { request } = this
    for (;;) {
      // What the owner has begun to take is never put back.
      const length = request.readableLength - (this.whole ? 1 : 0)
      if (length > 0 && this.last === undefined) {
        const chunk = request.read(length) as Buffer
        // Otherwise `readable` would not be emitted again.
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
   * Resolves when more has come, or the request has ended. The listeners stay: a new one would be called at
   * once, for the byte that is always left.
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

/** Fields of a request with HTTP/2. */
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

/** Whether all of the body has come, read or not. */
function isReceived(request: IncomingMessage & Http2Request): boolean {
  return request.complete || request.stream?.readableEnded === true
}

/** Request with the fields that body parsers add. */
interface ParsedRequest extends IncomingMessage {
  readonly rawBody?: unknown
  readonly body?: unknown
}

const FORM = 'application/x-www-form-urlencoded'

/** Body that a parser has read already: it is written anew, in the form that the headers tell. */
export class ParsedRequestBody implements Body {
  readonly whole = true
  readonly decoded = true
  private readonly request: ParsedRequest

  constructor(request: IncomingMessage) {
    this.request = request
  }

  /** Type without its charset: the new text is UTF-8, whatever the old one was. */
  get type(): string | undefined {
    const type = this.request.headers['content-type']
    return this.raw === undefined ? type?.split(';')[0] : type
  }

  /** @throws GyreError `BAD_OPTION` if it cannot be written anew */
  async small(): Promise<Buffer> {
    const { raw, request } = this
    const { body } = request
    const type = this.type ?? ''
    if (raw !== undefined) return raw
    if (typeof body === 'string') return Buffer.from(body)
    if (/[/+]json$/.test(type) && body !== undefined) return Buffer.from(JSON.stringify(body))
    if (type === FORM) return Buffer.from(new URLSearchParams(fieldsOf('', body)).toString())
    const sentence = 'other code has already read it; install httpOnRing before any body parser'
    throw new GyreError(
      'BAD_OPTION',
      `cannot forward a request body of type "${type || 'unknown'}" because ${sentence}`,
    )
  }

  restore(): void {}

  drop(): void {}

  /** The bytes as they came, where a parser has kept them. */
  private get raw(): Buffer | undefined {
    const { rawBody, body } = this.request
    const bytes = [rawBody, body].find((one) => one instanceof Uint8Array)
    return bytes && Buffer.from(bytes)
  }
}

/** The fields of a form: values as repeated names, other lists as `name[0]`, objects as `name[field]`. */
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
