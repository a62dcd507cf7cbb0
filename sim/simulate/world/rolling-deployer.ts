import { GRACE_MS } from '../processes/entry-supervisor.js'
import type { UserProcessManager } from './user-process-manager.js'

/** The time between the exit of a process and the start of its replacement. */
export const REPLACE_MS = 1_000

/** Replaces processes one at a time, as an orchestrator does in a rolling update. */
export class RollingDeployer {
  /** Whether a process has been asked to stop, and its replacement has not started yet. */
  isReplacing = false
  /** The nodes that a cancelled deploy has not replaced, by the time of its start. */
  readonly cancelled: Map<number, readonly number[]> = new Map()
  private readonly world: UserProcessManager

  constructor(world: UserProcessManager) {
    this.world = world
  }

  /** Returns a function that cancels the replacements that have not started yet. */
  deploy(nodes: readonly number[], gapMs: number): () => void {
    const { world } = this
    const isService = (node: number): boolean =>
      !world.supervisor.finishedScripts.has(world.processAt(node))
    const fromMs = world.now
    let left = [...nodes]
    let isWaiting = true
    const next = (): void => {
      left = left.filter(isService)
      if (left.length === 0) return
      const isDegraded = nodes.some((node) => isService(node) && !world.processAt(node).alive)
      if (this.isReplacing || isDegraded) return world.at(world.now + REPLACE_MS, next)
      if (isWaiting) for (const one of world.observers.deploying) one.deploying(fromMs)
      isWaiting = false
      const [node] = left.splice(0, 1)
      this.replace(node, () => world.at(world.now + gapMs, next))
    }
    next()
    return () => {
      const spared = left.splice(0).filter(isService)
      if (spared.length > 0) this.cancelled.set(fromMs, spared)
    }
  }

  private replace(node: number, done: () => void): void {
    const { world } = this
    const instance = world.processAt(node)
    this.isReplacing = true
    instance.onEnd.add(() => {
      world.at(world.now + REPLACE_MS, () => {
        if (world.processAt(node) === instance) world.boot(node)
        this.isReplacing = false
        done()
      })
    })
    this.stop(node)
  }

  /** Stops a process gracefully, and kills it at the end of its grace period. */
  stop(node: number): void {
    const { world } = this
    const instance = world.processAt(node)
    if (instance.entry !== undefined) return void world.supervisor.stop(instance)
    // A function has no signal handler, so the simulator leaves the cluster on its behalf.
    const exitAfter = (ms: number): void =>
      world.at(world.now + ms, () => instance.alive && instance.kill())
    const exit = (): void => exitAfter(0)
    instance.when(() => void Promise.resolve(instance.cluster?.leave()).then(exit, exit))
    exitAfter(world.graceMs ?? GRACE_MS)
  }
}
