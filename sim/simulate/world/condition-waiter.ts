import { inspect } from 'node:util'
import { SimError } from '../../plans/sim-error.js'
import { currentContext } from '../context/process-context.js'

/** The interval between the evaluations of a condition, in virtual milliseconds. */
const POLL_MS = 10

type Condition = () => boolean | Promise<boolean>

interface ConditionWaiterDeps {
  readonly now: number
  sleep(ms: number): Promise<void>
  after(us: number, action: () => void): () => void
  describe(): string
}

/** A promise that knows whether any code awaits it. `await` calls the `then` of a subclass too. */
class ObservedPromise extends Promise<void> {
  isObserved = false

  static override get [Symbol.species](): PromiseConstructor {
    return Promise
  }

  // oxlint-disable-next-line unicorn/no-thenable
  override then<A = void, B = never>(
    onFulfilled?: ((value: void) => A | PromiseLike<A>) | null,
    onRejected?: ((reason: unknown) => B | PromiseLike<B>) | null,
  ): Promise<A | B> {
    this.isObserved = true
    return super.then(onFulfilled, onRejected)
  }
}

/** Implements `world.until`. */
export class ConditionWaiter {
  /** The unfinished waits of the test function. */
  private readonly waits = new Map<ObservedPromise, Condition>()
  private readonly world: ConditionWaiterDeps

  constructor(world: ConditionWaiterDeps) {
    this.world = world
  }

  until(holds: Condition, withinMs: number): Promise<void> {
    const polled = this.poll(holds, withinMs)
    // A process may wait in the background, and may be killed meanwhile.
    if (currentContext()?.onEnd !== undefined) return polled
    const wait = new ObservedPromise((resolve, reject) => void polled.then(resolve, reject))
    const forget = (): void => void this.waits.delete(wait)
    this.waits.set(wait, holds)
    polled.then(forget, forget)
    return wait
  }

  /** Describes an unfinished wait whose result nothing awaits. The loser of a race is still awaited. */
  findForgottenWait(): string | undefined {
    const [, holds] = [...this.waits].find(([{ isObserved }]) => !isObserved) ?? []
    return holds && `the test ended while until was still waiting; await the call: ${String(holds)}`
  }

  private async poll(holds: Condition, withinMs: number): Promise<void> {
    const { world } = this
    if (!(withinMs >= 0)) {
      throw new SimError(
        'USAGE',
        `until: expected a timeout in milliseconds, got ${inspect(withinMs)}`,
      )
    }
    if (typeof holds !== 'function') {
      throw new SimError(
        'USAGE',
        `until: expected a function that returns the condition, got ${inspect(holds)}`,
      )
    }
    const endMs = world.now + Number(withinMs)
    const failure = (note: string = ''): SimError => {
      const what = `until: the condition was still false after ${withinMs} ms${note}: ${String(holds)}`
      return new SimError('USAGE', `${what}\n${world.describe()}`)
    }
    let expire: (() => void) | undefined
    let cancel: (() => void) | undefined
    const beforeDeadline = (held: Promise<boolean>): Promise<boolean> =>
      new Promise((resolve, reject) => {
        const note = ` (the evaluation that began at ${world.now} ms had not finished; if it hangs, give its requests a timeout)`
        expire = () => reject(failure(note))
        // The last evaluation may begin up to one interval after the deadline.
        cancel ??= this.at(endMs + POLL_MS + 1, () => expire?.())
        Promise.resolve(held).then(resolve, reject)
      })
    try {
      // Await the condition only if it is no plain boolean. Awaiting a boolean would let other code
      // run first, and the condition might then no longer hold.
      for (let held = holds(); ; held = holds()) {
        if (typeof held === 'boolean' ? held : await beforeDeadline(held)) return
        if (world.now >= endMs) throw failure()
        await world.sleep(POLL_MS)
      }
    } finally {
      cancel?.()
    }
  }

  /** Uses the timers of the calling process, which must run no code after it has been killed. */
  private at(atMs: number, action: () => void): (() => void) | undefined {
    const { world } = this
    if (atMs === Infinity) return undefined
    const ms = Math.max(0, atMs - world.now)
    return currentContext()?.after(ms, action) ?? world.after(Math.round(1_000 * ms), action)
  }
}
