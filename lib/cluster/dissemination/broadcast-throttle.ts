import type { Runtime } from '../../runtime/index.js'
import { type Broadcast, isValidTopic } from '../../wire/index.js'
import type { Messenger } from '../messages/messenger.js'

/** The internal topics on which a member asks a sender to pause or resume. The body names a queue. */
const PAUSE_TOPIC = 'pause'
const RESUME_TOPIC = 'resume'
/** A pause expires after this long unless it is renewed, because the member may have died. */
export const PAUSE_MS = 2_000
/** Maximum number of queues that can be paused at one time. Further requests are ignored. */
const MAX_PAUSED_QUEUES = 1_024
const ORDERED_QUEUE = ''
const NO_BYTES = new Uint8Array(0)

/**
 * Returns the name of the queue in which a broadcast waits for its handler. Each topic has its own
 * queue, so that a slow handler does not delay other topics. Ordered broadcasts share one queue,
 * because their order applies across topics.
 */
export function queueNameOf({ topic, after }: Broadcast): string {
  return after ? ORDERED_QUEUE : topic
}

interface Pause {
  /** For each member that has requested the pause, a function that cancels the expiry timer. */
  readonly requests: Map<string, () => void>
  readonly ended: Promise<void>
  readonly end: () => void
}

interface BroadcastThrottleDeps {
  readonly id: string
  readonly runtime: Runtime
  readonly messenger: Pick<Messenger, 'handlers' | 'callInternal' | 'counters'>
}

/** Makes the callers of `broadcast` wait while the handlers of any member are falling behind. */
export class BroadcastThrottle {
  private readonly deps: BroadcastThrottleDeps
  private readonly pauses = new Map<string, Pause>()

  constructor(deps: BroadcastThrottleDeps) {
    this.deps = deps
    const { handlers } = deps.messenger
    handlers.addInternal(PAUSE_TOPIC, (body, from) => this.receive(from, body, true))
    handlers.addInternal(RESUME_TOPIC, (body, from) => this.receive(from, body, false))
  }

  /** Asks a member to pause or resume a queue. */
  request(origin: string, queue: string, isPaused: boolean): void {
    const { id, messenger } = this.deps
    if (origin === id) return this.apply(id, queue, isPaused)
    const topic = isPaused ? PAUSE_TOPIC : RESUME_TOPIC
    messenger.callInternal(origin, topic, Buffer.from(queue), PAUSE_MS).catch(() => {})
  }

  /** Returns a promise that resolves when the broadcast's queue resumes, if the queue is paused. */
  resumed(broadcast: Broadcast): Promise<void> | undefined {
    return this.pauses.get(queueNameOf(broadcast))?.ended
  }

  stop(): void {
    for (const [queue, { requests }] of this.pauses) {
      for (const from of requests.keys()) this.apply(from, queue, false)
    }
  }

  private receive(from: string, body: Uint8Array, isPaused: boolean): Uint8Array {
    const queue = Buffer.from(body).toString()
    if (queue === ORDERED_QUEUE || isValidTopic(queue)) this.apply(from, queue, isPaused)
    else this.deps.messenger.counters.messagesMalformed++
    return NO_BYTES
  }

  private apply(from: string, queue: string, isPaused: boolean): void {
    if (!this.pauses.has(queue) && this.pauses.size >= MAX_PAUSED_QUEUES) return
    const pause = this.pauses.getOrInsertComputed(queue, newPause)
    const { requests } = pause
    requests.get(from)?.()
    requests.delete(from)
    const expire = (): void => this.apply(from, queue, false)
    if (isPaused) requests.set(from, this.deps.runtime.after(PAUSE_MS, expire))
    if (requests.size > 0) return
    this.pauses.delete(queue)
    pause.end()
  }
}

function newPause(): Pause {
  const { promise: ended, resolve: end } = Promise.withResolvers<void>()
  return { requests: new Map(), ended, end }
}
