import { GyreError } from '../../base/error.js'
import { checkFunction } from '../../base/option-validation.js'
import { type EventNotifier, type Runtime, waitAtMost } from '../../runtime/index.js'

/**
 * A hook that delays the closing of a ring that this member is leaving. `signal` is aborted when
 * gyre stops waiting for the hook.
 */
export type LeaveHook = (context: { readonly signal: AbortSignal }) => void | PromiseLike<void>

/** The time that the hooks get even if the handoff has used up `leaveMs`. */
const MIN_WAIT_MS = 1_000

/** Runs the `beforeLeave` hooks of one ring. */
export class LeaveHooks {
  private readonly ring: string
  private readonly runtime: Runtime
  private readonly notifier: Pick<EventNotifier, 'fault'>
  private readonly hooks = new Set<LeaveHook>()
  private readonly control = new AbortController()

  constructor(ring: string, runtime: Runtime, notifier: Pick<EventNotifier, 'fault'>) {
    this.ring = ring
    this.runtime = runtime
    this.notifier = notifier
  }

  add(hook: LeaveHook): () => void {
    checkFunction('beforeLeave', hook)
    const own: LeaveHook = (context) => hook(context)
    this.hooks.add(own)
    return () => void this.hooks.delete(own)
  }

  /** Runs all hooks concurrently. Resolves when they have finished, or at `endsAt`. */
  async run(endsAt: number): Promise<void> {
    const { ring, runtime, notifier } = this
    const { signal } = this.control
    if (this.hooks.size === 0 || signal.aborted) return
    const name = `a beforeLeave hook of ring "${ring}"`
    const aborted = new Promise((resolve) => signal.addEventListener('abort', resolve))
    let running = this.hooks.size
    const calls = [...this.hooks].map(async (hook) => {
      try {
        await hook({ signal })
      } catch (error) {
        if (!signal.aborted) notifier.fault(error, name)
      }
      running--
    })
    const waitMs = Math.max(MIN_WAIT_MS, endsAt - runtime.now())
    await waitAtMost(runtime, waitMs, Promise.race([Promise.all(calls), aborted]))
    if (running === 0 || signal.aborted) return
    const message = `${name} did not finish within ${waitMs} ms, so this member left without waiting for it; increase leaveMs if the hook needs more time`
    const error = new GyreError('DEADLINE', message, { ring })
    notifier.fault(error)
    this.control.abort(error)
  }

  /** Stops waiting for the hooks, because the ring has closed. */
  abort(): void {
    this.control.abort(new GyreError('CLOSED', `ring "${this.ring}" is closed`))
  }
}
