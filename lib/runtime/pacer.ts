import { Queue } from '../base/queue.js'
import { type Runtime, captureContext } from './runtime.js'

/** The time for which steps may start in one turn of the event loop. */
const SLICE_MS = 40
/** The number of steps that start together, before the time that their promises take is known. */
const BATCH_SIZE = 32
const BATCHES_PER_TURN = 16
/** The interval at which a call that is not ready is tested again. */
const POLL_MS = 20

/**
 * A step is `urgent` if it continues something that has already started, so that a time limit is
 * running or requests are waiting. Urgent steps overtake the others.
 */
export type Urgency = 'urgent' | 'normal'

type Step = () => void
type PacerRuntime = Pick<Runtime, 'now' | 'soon' | 'after' | 'captureContext'>

/**
 * Spreads a member's calls of the application's code over several turns of the event loop. In one
 * turn, thousands of hooks, workers or objects could block for so long that the member would miss
 * its pings, and would doubt that it still owns their slots.
 *
 * The first batch runs immediately. Each further batch gets a `soon` callback of its own, because the
 * promises of one callback continue before the next callback reads the clock. The pacer depends only
 * on its runtime, so a simulation stays deterministic. Steps may run in any order.
 */
export class Pacer {
  private readonly runtime: PacerRuntime
  /** The numbers of slots, keys and objects bound the queues. */
  private readonly queues = { urgent: new Queue<Step>(), normal: new Queue<Step>() }
  private phase: 'idle' | 'pacing' | 'closed' = 'idle'
  private sliceEndsAt = 0
  /** The number of steps that may still start in the current batch. */
  private room = 0
  /** The calls that wait for the next poll. */
  private readonly unready: (() => void)[] = []

  constructor(runtime: PacerRuntime) {
    this.runtime = runtime
  }

  /** Runs a step immediately or in a later turn. The step must not throw. */
  run(urgency: Urgency, step: Step): void {
    if (this.admit()) step()
    else this.queues[urgency].push(step)
  }

  /**
   * Runs a step for each item, in order. The array must not change afterwards. All steps share one
   * closure, because a closure for each item would lengthen the pauses of the garbage collector.
   */
  runEach<T>(urgency: Urgency, items: readonly T[], step: (item: T) => void): void {
    let next = 0
    const runNext = (): void => step(items[next++])
    items.forEach(() => this.run(urgency, runNext))
  }

  /**
   * Like `run`, but keeps the caller's async context, and resolves with the step's result. The step
   * also waits until `isReady` returns true immediately before the call.
   */
  call<T>(urgency: Urgency, step: () => T | Promise<T>, isReady = () => true): Promise<T> {
    const inContext = captureContext(this.runtime)
    return new Promise((resolve) => {
      const attempt = (): void => {
        if (isReady()) resolve(inContext(async () => step()))
        else this.retryLater(() => this.run(urgency, attempt))
      }
      this.run(urgency, attempt)
    })
  }

  /** Runs all steps without delay, because the process of a closed member may be about to exit. */
  close(): void {
    this.phase = 'closed'
    this.runBatch()
  }

  private get hasQueuedSteps(): boolean {
    return (this.queues.urgent.first ?? this.queues.normal.first) !== undefined
  }

  private admit(): boolean {
    if (this.phase === 'closed') return true
    if (this.phase === 'idle') {
      this.phase = 'pacing'
      this.sliceEndsAt = this.runtime.now() + SLICE_MS
      this.room = BATCH_SIZE
      this.runtime.soon(this.planTurn)
    }
    return this.room-- > 0 && this.runtime.now() < this.sliceEndsAt
  }

  private retryLater(retry: () => void): void {
    if (this.unready.push(retry) > 1) return
    this.runtime.after(POLL_MS, () => this.unready.splice(0).forEach((one) => one()))
  }

  private readonly planTurn = (): void => {
    const { runtime } = this
    if (this.hasQueuedSteps) {
      runtime.soon(this.startTurn)
      for (let count = 1; count < BATCHES_PER_TURN; count++) runtime.soon(this.runBatch)
      runtime.soon(this.planTurn)
    } else if (this.phase === 'pacing') this.phase = 'idle'
  }

  private readonly startTurn = (): void => {
    this.sliceEndsAt = this.runtime.now() + SLICE_MS
    this.runBatch()
  }

  private readonly runBatch = (): void => {
    const { urgent, normal } = this.queues
    this.room = BATCH_SIZE
    while (this.hasQueuedSteps && this.admit()) (urgent.shift() ?? normal.shift())?.()
  }
}
