import asyncHooks, { AsyncResource, createHook } from 'node:async_hooks'
import { finishes } from './background-jobs.js'
import { captureFrames } from '../context/call-site.js'
import { enterContext, type ProcessContext, type ProcessJobs } from '../context/process-context.js'
import { warnOfRealWork } from './real-work-warning.js'

/** An addon that polls in a loop may hold one virtual instant for this many real milliseconds. */
const MAX_HOLD_MS = 20_000
const BUILT_IN_TYPES = new Set([
  ...Object.keys(asyncHooks.asyncWrapProviders ?? {}),
  'Immediate',
  'TickObject',
  'Timeout',
])

/**
 * Whether a type of resource has turned out to be a job. An addon's event listener looks like a job
 * at first, and only the first run pays for the wait that reveals the difference.
 */
const isJobByType = new Map<string, boolean>()

export function belongsToAddon(type: string, resource: object): boolean {
  return !BUILT_IN_TYPES.has(type) && !(resource instanceof AsyncResource)
}

/**
 * Holds virtual time during the jobs of addons, such as a hash of bcrypt. Native code calls their
 * callbacks, so the simulator can neither postpone nor order them.
 */
export class AddonJobs {
  private readonly running = new Map<number, { context: ProcessContext; resolve(): void }>()
  /** This hook slows down every promise, so it is enabled only while a job is running. */
  private readonly hook = createHook({
    before: (id) => {
      const job = this.running.get(id)
      // Node.js calls an addon's callback without the async context.
      if (job !== undefined) enterContext(job.context)
      this.finish(id)
    },
    destroy: (id) => this.finish(id),
  })
  private readonly pollingTypes = new Set<string>()
  private hold = { virtualMs: -1, sinceRealMs: 0 }

  add(id: number, type: string, context: ProcessContext, jobs: ProcessJobs): void {
    const frames = captureFrames()
    const warn = (): void => warnOfRealWork('work', context, frames())
    if (isJobByType.get(type) === false || this.pollingTypes.has(type)) return queueMicrotask(warn)
    const { simulation } = context
    const overlaps = [...this.running.values()].some((one) => one.context.simulation === simulation)
    const work = new Promise<void>((resolve) => this.running.set(id, { context, resolve }))
    this.hook.enable()
    jobs.holdTime(async () => {
      if (this.heldMs(context.now()) > MAX_HOLD_MS) this.pollingTypes.add(type)
      const hasFinished = isJobByType.get(type) !== false && (await finishes(work))
      isJobByType.set(type, isJobByType.get(type) ?? hasFinished)
      this.finish(id)
      if (!hasFinished) warn()
      else if (overlaps) warnOfRealWork('order', context, frames())
    })
  }

  dispose(): void {
    this.hook.disable()
  }

  private heldMs(virtualMs: number): number {
    if (virtualMs !== this.hold.virtualMs) this.hold = { virtualMs, sinceRealMs: performance.now() }
    return performance.now() - this.hold.sinceRealMs
  }

  private finish(id: number): void {
    this.running.get(id)?.resolve()
    if (this.running.delete(id) && this.running.size === 0) this.hook.disable()
  }
}
