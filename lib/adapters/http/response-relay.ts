import { clearTimeout, setTimeout } from 'node:timers'
import type { IncomingHttpHeaders, OutgoingHttpHeaders } from 'node:http'
import type { Dispatcher } from 'undici'
import { EVENT_STREAM_TYPE, SEEN_HEADER, answeredHeaders, parseOwnerHeader } from './headers.js'
import type { Client } from './downstream-client.js'

/** Outcome of a request that was passed on. */
export type Passed =
  | { readonly outcome: 'answered' }
  /** Not handled. `owner`: the id of the member to ask instead; empty: not known. */
  | { readonly outcome: 'refused'; readonly owner: string }
  /** `sent`: the request may have been handled, at least in part. */
  | { readonly outcome: 'failed'; readonly sent: boolean }
  /** Answered, but not in a form that can be passed on. */
  | { readonly outcome: 'unreadable'; readonly why: string }
  /** Not to be passed on: its target or a header has characters that HTTP does not allow. */
  | { readonly outcome: 'malformed' }

/** Status by which an owner accepts a request, and says that it is at work. */
const PROCESSING = 102
/** Status of headers for an answer that is still to come: RFC 8297. */
const EARLY_HINTS = 103
const NOT_MODIFIED = 304
/** Characters that Node lets into a status line. */
const PHRASE = /^[\t\x20-\x7e\x80-\xff]*$/
/** Codes of undici for answers that it cannot read: of its parser, and for headers that are too long. */
const UNREADABLE = /^(HPE_|UND_ERR_HEADERS_OVERFLOW)/
/** Upper bound on a body that goes out together with its headers, in one system call. */
const SHORT_BODY_BYTES = 16_384

interface ResponseRelayDeps {
  readonly client: Client
  readonly settle: (passed: Passed) => void
}

interface RelayOptions {
  /** Milliseconds within which the owner must have accepted the request; Infinity: no limit. */
  readonly leftMs: number
  /** Whether the owner accepts the request before it begins with it. */
  readonly needsWord: boolean
  /** Called with a higher token that the answer names. */
  readonly seen?: ((token: string) => void) | undefined
}

/** Hands an answer on to the client as it comes. */
export class ResponseRelay implements Dispatcher.DispatchHandler {
  /** Resolves once the owner has taken the request. */
  readonly accepted: Promise<void>
  private readonly deps: ResponseRelayDeps
  private readonly options: RelayOptions
  private readonly deadline: NodeJS.Timeout | undefined
  private stopWaiting = (): void => {}
  private accept!: () => void
  private controller: Dispatcher.DispatchController | undefined
  /** The owner that a refusal has named. */
  private refusal: string | undefined
  private aborted: string | undefined
  private status = 0
  /** Whether it is a stream of events. */
  private isEndless = false
  /** Whether the owner has said that it has taken the request. */
  private isAccepted = false
  /** How long the body is, if that is told. */
  private length: number | undefined
  /** A short body, as a whole. */
  private whole: Buffer | undefined
  /** Whether the headers wait for a part of the body, which mostly comes in the same read. */
  private isHeadHeld = false

  constructor(deps: ResponseRelayDeps, options: RelayOptions) {
    this.deps = deps
    this.options = options
    const { leftMs } = options
    this.accepted = new Promise((resolve) => void (this.accept = resolve))
    if (leftMs < Infinity) {
      this.deadline = setTimeout(
        () => this.abort('the owner did not accept the request in time'),
        leftMs,
      )
    }
    this.stopWaiting = deps.client.onGone(() => this.abort('the client disconnected'))
  }

  abort(why: string): void {
    this.aborted ??= why
    if (this.controller !== undefined) this.controller.abort(new Error(why))
    // There is no connection yet, and may not be for long.
    else this.end({ outcome: 'failed', sent: false })
  }

  leave(): void {
    if (this.isEndless) this.abort('this member has left')
  }

  onRequestStart(controller: Dispatcher.DispatchController): void {
    this.controller = controller
    if (this.aborted !== undefined) controller.abort(new Error(this.aborted))
  }

  onResponseStart(
    _controller: unknown,
    status: number,
    headers: IncomingHttpHeaders,
    message?: string,
  ): void {
    this.refusal = parseOwnerHeader(status, headers)
    clearTimeout(this.deadline)
    if (this.refusal !== undefined) return
    this.isAccepted = true
    if (status === PROCESSING) this.accept()
    if (status === EARLY_HINTS) this.hint(headers.link)
    if (status < 200) return
    this.accept()
    this.status = status
    if (headers[SEEN_HEADER] !== undefined) this.options.seen?.(String(headers[SEEN_HEADER]))
    const { response, request } = this.deps.client
    // HTTP/2 has no such message.
    if (message && PHRASE.test(message) && request.httpVersionMajor === 1) {
      response.statusMessage = message
    }
    const type = headers['content-type']
    // What is given to `writeHead` alone cannot be read again, and such streams must be known.
    this.isEndless = EVENT_STREAM_TYPE.test(String(type))
    if (this.isEndless) response.setHeader('content-type', type as string)
    response.writeHead(status, answeredHeaders(headers))
    this.length = Number(headers['content-length'])
    this.isHeadHeld = true
    process.nextTick(() => this.isHeadHeld && response.flushHeaders())
  }

  /** Passes on links that a browser can load while it waits. */
  private hint(link: string | string[] | undefined): void {
    const { response, request } = this.deps.client
    if (link === undefined || request.httpVersion === '1.0') return
    try {
      response.writeEarlyHints({ link })
    } catch {
      // Node takes fewer forms of links than browsers do, and they are only hints.
    }
  }

  onResponseData(controller: Dispatcher.DispatchController, chunk: Buffer): void {
    const { response } = this.deps.client
    const isAnswer = this.refusal === undefined
    this.isHeadHeld = false
    // Its end comes at once.
    if (isAnswer && chunk.length === this.length && chunk.length <= SHORT_BODY_BYTES) {
      this.whole = chunk
    } else if (isAnswer && !response.write(chunk)) {
      controller.pause()
      response.once('drain', () => controller.resume())
    }
  }

  onResponseEnd(_controller: unknown, trailers: IncomingHttpHeaders = {}): void {
    const { response } = this.deps.client
    this.isHeadHeld = false
    if (this.refusal === undefined) {
      if (Object.keys(trailers).length > 0) response.addTrailers(trailers as OutgoingHttpHeaders)
      // As text of single bytes, Node joins it with the headers.
      if (this.whole === undefined) response.end()
      else response.end(this.whole.toString('latin1'), 'latin1')
    }
    this.end({ outcome: 'answered' })
  }

  onResponseError(_controller: unknown, error: NodeJS.ErrnoException): void {
    if (this.status === NOT_MODIFIED && error.code === 'UND_ERR_RES_CONTENT_LENGTH_MISMATCH') {
      // It may tell the length of what it does not have: RFC 9110, section 8.6.
      return this.onResponseEnd(_controller)
    }
    if (this.status > 0) {
      this.deps.client.abortResponse()
      this.end({ outcome: 'answered' })
    } else if (error.code === 'UND_ERR_INVALID_ARG') this.end({ outcome: 'malformed' })
    else if (UNREADABLE.test(String(error.code))) {
      this.end({ outcome: 'unreadable', why: error.message })
    } else this.end({ outcome: 'failed', sent: this.mayHaveBegun })
  }

  /** Whether the owner may have begun, or begins later: a process that is only paused does. */
  private get mayHaveBegun(): boolean {
    if (this.controller === undefined) return false
    return this.isAccepted || !this.options.needsWord || this.aborted !== undefined
  }

  private end(passed: Passed): void {
    clearTimeout(this.deadline)
    this.stopWaiting()
    this.deps.settle(
      this.refusal === undefined ? passed : { outcome: 'refused', owner: this.refusal },
    )
  }
}
