import { Backoff } from '../../base/backoff.js'
import { GyreError } from '../../base/error.js'
import type { ClusterRing } from '../../index.js'
import { TIMEOUT_MS, unsupportedBy } from '../backups/index.js'
import type { Retry } from '../calls/call.js'
import { type Failure, errorOf } from '../calls/failure.js'

const INITIAL_DELAY_MS = 10
const MAX_DELAY_MS = 250
/** The number of attempts after which an owner without a handler is not just shutting down. */
const MAX_UNSUPPORTED_ATTEMPTS = 8

export type OwnerResponse<Result> = { readonly result: Result } | Retry | Failure

/** Handles a request on the member that the requester believes to own the key. */
type Handler<Request, Result> = (request: Request, from: string) => Promise<OwnerResponse<Result>>

/**
 * Sends requests about one entity to the owner of its key, and retries them for `TIMEOUT_MS`. They
 * bypass the entity's queue of calls. A handler must be idempotent.
 */
export class OwnerRequests<Request extends { readonly key: string }, Result> {
  private readonly ring: ClusterRing
  private readonly topic: string
  private readonly handler: Handler<Request, Result>
  private isClosed = false

  /** Serves the requests of other members until the ring closes. */
  constructor(ring: ClusterRing, topic: string, handler: Handler<Request, Result>) {
    this.ring = ring
    this.topic = topic
    this.handler = handler
    const stopServing = ring.peers.handle(topic, (body, from) => this.serve(body, from))
    ring.once('closed', () => {
      this.isClosed = true
      stopServing()
    })
  }

  /**
   * `problem` starts the message of an error, and is told whether an attempt may have had an effect.
   * @throws GyreError `DEADLINE`, `CLOSED`, `NO_HANDLER`, or the failure of the handler
   */
  async send(request: Request, problem: (mayHaveRun: boolean) => string): Promise<Result> {
    const { clock } = this.ring.peers
    const body = Buffer.from(JSON.stringify(request))
    const backoff = new Backoff(INITIAL_DELAY_MS, MAX_DELAY_MS)
    const endsAt = clock.now() + TIMEOUT_MS
    let [mayHaveRun, unsupported] = [false, 0]
    let reason: string | undefined
    const fail = ({ code, message }: Pick<GyreError, 'code' | 'message'>): GyreError => {
      return new GyreError(code, `${problem(mayHaveRun)}: ${message}`)
    }
    while (!this.isClosed) {
      const owner = this.ring.owner(request.key)?.member.id
      const response = await this.attempt(owner, body, endsAt).catch((error: GyreError): Retry => {
        // The timeout of the last attempt must not hide the reason why earlier attempts have failed.
        const retry = (error.code === 'DEADLINE' && reason) || error.message
        if (error.code !== 'NO_HANDLER') return { retry, mayHaveRun: true }
        if (++unsupported < MAX_UNSUPPORTED_ATTEMPTS) return { retry }
        throw fail(unsupportedBy(owner as string))
      })
      if ('result' in response) return response.result
      if (!('retry' in response)) throw fail(errorOf(response) as GyreError)
      mayHaveRun ||= response.mayHaveRun === true
      reason = response.retry
      if (clock.now() + MAX_DELAY_MS >= endsAt) throw fail({ code: 'DEADLINE', message: reason })
      await new Promise<void>((resolve) => void clock.after(backoff.next(), resolve))
    }
    throw fail({ code: 'CLOSED', message: 'this member has closed the entity type' })
  }

  private async attempt(
    owner: string | undefined,
    body: Uint8Array,
    endsAt: number,
  ): Promise<OwnerResponse<Result>> {
    const { peers, name } = this.ring
    if (owner === undefined) return { retry: `no member hosts the type "${name}"` }
    const timeoutMs = Math.max(1, Math.ceil(endsAt - peers.clock.now()))
    const response = await (owner === peers.self.id
      ? this.serve(body, owner)
      : peers.request(owner, this.topic, body, { timeoutMs }))
    return JSON.parse(String(Buffer.from(response)))
  }

  private async serve(body: Uint8Array, from: string): Promise<Uint8Array> {
    const response = await this.handler(JSON.parse(String(Buffer.from(body))), from)
    return Buffer.from(JSON.stringify(response))
  }
}
