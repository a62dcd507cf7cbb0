import { CrashLimit, type Process } from '../../base/load/crash-limit.js'
import { GyreError, type GyreErrorCode } from '../../base/error.js'
import type { ClusterRing, LinkEnd } from '../../index.js'
import { type Outcome, entityName, isRetry } from '../calls/call.js'
import { decodeOutcome } from '../calls/call-codec.js'
import { errorOf } from '../calls/failure.js'
import { retryUntil } from '../calls/retry-loop.js'
import { CLOSE_CODE } from '../sockets/connection.js'
import type { Message } from '../sockets/message.js'
import type { Stream, StreamDialer } from '../sockets/stream-dialer.js'
import { MAX_MESSAGE_BYTES, type StreamFrame } from '../sockets/stream-frame.js'
import { WatcherBuffer } from './watcher-buffer.js'

/** How many times `timeoutMs` a reconnection may take while the entity is serving other requests. */
const MAX_BUSY_TIMEOUTS = 10

interface WatcherDeps {
  readonly ring: ClusterRing
  readonly dialer: StreamDialer
  readonly timeoutMs: number
  readonly key: string
  /** The encoded value of `socket.data`. */
  readonly data: string
  readonly resetMessage: Message | undefined
  readonly maxBytes: number
  readonly ended: () => void
}

/** Keeps one connection to the owner of an entity, and fills a buffer with what the entity sends. */
export class Watcher {
  readonly buffer: WatcherBuffer
  /** Settles once the first `onConnect` has been committed, or the watcher has ended. */
  readonly opened: Promise<void>
  private readonly deps: WatcherDeps
  private readonly control = new AbortController()
  private readonly opening = Promise.withResolvers<void>()
  private stream: Stream | undefined
  /** Ends the current attempt to connect. It is undefined while the watcher is connected. */
  private settle: ((outcome: Outcome) => void) | undefined
  private hasConnected = false

  constructor(deps: WatcherDeps) {
    this.deps = deps
    this.buffer = new WatcherBuffer(deps.maxBytes)
    this.opened = this.opening.promise
  }

  /** Connects to the current owner, and replaces any earlier connection. */
  connect(): void {
    this.stream?.close(CLOSE_CODE.restart)
    this.findOwner().catch((error: Error) => this.end(error))
  }

  /** Closes the watcher for its consumer, who wants no more messages. */
  cancel(): void {
    this.buffer.clear()
    if (this.hasConnected) this.end()
    else this.fail('ABORTED', 'was aborted')
  }

  fail(code: GyreErrorCode, problem: string, options?: ErrorOptions): void {
    this.end(this.errorOf(code, problem, options))
  }

  /** All watchers of an entity reconnect together, and their `onConnect` turns can exceed `timeoutMs`. */
  private async findOwner(
    crashes: CrashLimit = new CrashLimit(),
    timeouts: number = 1,
  ): Promise<void> {
    const { ring, key, timeoutMs } = this.deps
    const { peers } = ring
    const endsAt = peers.clock.now() + timeoutMs
    let wasBusy = false
    let isHeld = false
    let redirect: string | undefined
    const attempt = async (): Promise<Outcome> => {
      const owner = peers.live(redirect ?? '') ?? ring.owner(key)?.member
      const isBarred = owner !== undefined && !crashes.allows(owner, peers)
      isHeld = isBarred && crashes.isUndecided(peers)
      redirect = undefined
      if (owner === undefined) {
        peers.contactSeeds()
        return { retry: `no member hosts the type "${ring.name}"` }
      }
      if (isHeld) return { retry: crashes.doubt }
      if (isBarred) {
        const cause = `two owners died or hung during onConnect (${crashes.names})`
        throw this.errorOf('CALL_LOST', `has stopped connecting, because ${cause}`)
      }
      const outcome = await this.open(owner, endsAt, crashes)
      redirect = isRetry(outcome) ? outcome.owner : undefined
      wasBusy ||= isRetry(outcome) && outcome.isBusy === true
      return outcome
    }
    const { signal } = this.control
    const outcome = await retryUntil({ clock: peers.clock, endsAt, signal, attempt })
    if (typeof outcome === 'string') return
    if (!isRetry(outcome)) throw errorOf(outcome)
    if (isHeld) return this.fail('CALL_LOST', `has stopped connecting, because ${crashes.doubt}`)
    const mayWait = wasBusy && this.hasConnected && timeouts < MAX_BUSY_TIMEOUTS
    if (mayWait) return this.findOwner(crashes, timeouts + 1)
    this.fail('DEADLINE', `could not connect (timeoutMs is ${timeoutMs}): ${outcome.retry}`)
  }

  private open(owner: Process, endsAt: number, crashes: CrashLimit): Promise<Outcome> {
    const { ring, dialer, key, data, maxBytes } = this.deps
    const { clock } = ring.peers
    const stream = dialer.open(owner.id, {
      receive: (frame) => {
        if (this.settle === undefined) return this.receive(frame, stream)
        crashes.responded(owner)
        this.settle(frame.kind === 'opened' ? this.accept() : this.refusalOf(frame))
      },
      lost: (end) => {
        if (end.reason === 'lost') crashes.lost(owner, ring.peers)
        this.lose(end)
      },
    })
    this.stream = stream
    stream.send('open', { subject: key, data, maxBytes })
    return new Promise((resolve) => {
      const cancel = clock.after(Math.max(0, endsAt - clock.now()), () => {
        const advice = 'so onConnect or the store may be slow'
        this.settle?.({ retry: `member "${owner.id}" has not responded, ${advice}` })
      })
      this.settle = (outcome) => {
        this.settle = undefined
        cancel()
        if (outcome !== '') stream.close(CLOSE_CODE.abnormal)
        resolve(outcome)
      }
    })
  }

  private accept(): Outcome {
    const { resetMessage } = this.deps
    if (this.hasConnected && resetMessage !== undefined) this.add(resetMessage)
    this.hasConnected = true
    this.opening.resolve()
    return ''
  }

  private refusalOf({ kind, messages: [encoded] }: StreamFrame): Outcome {
    const outcome = encoded instanceof Uint8Array ? decodeOutcome(encoded)?.outcome : undefined
    if (kind === 'refused' && typeof outcome === 'object') return outcome
    this.deps.ring.peers.countMalformed()
    return { retry: 'the owner sent a malformed response', isLasting: true }
  }

  private lose({ message }: LinkEnd): void {
    if (this.settle === undefined) return this.connect()
    this.settle({ retry: message })
  }

  private receive({ kind, messages, code, data }: StreamFrame, stream: Stream): void {
    if (kind === 'messages') for (const message of messages) this.add(message)
    else if (kind === 'close') this.closed(code, data)
    else if (kind !== 'page') this.deps.ring.peers.countMalformed()
    else if (!this.buffer.addPage(messages, () => stream.send('pageTaken'))) this.overflow()
  }

  private add(message: Message): void {
    if (!this.buffer.add(message)) this.overflow()
  }

  private closed(code: number, reason: string): void {
    switch (code) {
      case CLOSE_CODE.normal:
        return this.end()
      case CLOSE_CODE.restart:
        return this.connect()
      case CLOSE_CODE.abnormal:
        return this.overflow()
      case CLOSE_CODE.incompleteReplay:
        return this.fail('MESSAGES_LOST', `cannot receive a complete replay, because ${reason}`)
      case CLOSE_CODE.tooLarge:
        return this.fail(
          'MESSAGE_TOO_LARGE',
          `was sent a message of over ${MAX_MESSAGE_BYTES} bytes`,
        )
      default: {
        const problem = `was closed by the entity with the code ${code}${reason && `: ${reason}`}`
        return this.fail('CLOSED', problem, { cause: { code, reason } })
      }
    }
  }

  private overflow(): void {
    if (this.control.signal.aborted) return
    const advice = `read faster, or increase maxBufferedBytes (${this.deps.maxBytes})`
    this.buffer.clear()
    this.fail('BUSY', `was closed, because its consumer has fallen behind; ${advice}`)
  }

  private end(error?: Error): void {
    if (this.control.signal.aborted) return
    this.control.abort('ended')
    this.stream?.close(error === undefined ? CLOSE_CODE.normal : CLOSE_CODE.abnormal)
    this.settle?.('')
    this.buffer.end(error)
    if (!this.hasConnected) this.opening.reject(error)
    this.deps.ended()
  }

  private errorOf(code: GyreErrorCode, problem: string, options?: ErrorOptions): GyreError {
    const { ring, key } = this.deps
    return new GyreError(code, `the watcher of ${entityName(ring.name, key)} ${problem}`, options)
  }
}
