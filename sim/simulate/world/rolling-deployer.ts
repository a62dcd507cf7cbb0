import { GRACE_MS } from '../processes/entry-supervisor.js'
import type { UserProcessManager } from './user-process-manager.js'

/** The time between the exit of a process and the start of its replacement. */
export const REPLACE_MS = 1_000

/** Replaces processes one at a time, as an orchestrator does in a rolling update. */
export class RollingDeployer {
  /** Whether a process has been asked to stop, and its replacement has not started yet. */
  isReplacing = false
  /** For each deploy that must finish, the nodes that it has yet to stop. */
  private readonly queues: { left: readonly number[] }[] = []
  private readonly world: UserProcessManager

  constructor(world: UserProcessManager) {
    this.world = world
  }

  /** The nodes that the deploys without a time limit have yet to stop. */
  get unreplaced(): number[] {
    return this.queues.flatMap(({ left }) => left).filter((node) => this.isService(node))
  }

  /** Returns a function that cancels the replacements that have not started yet, unless `mustFinish`. */
  deploy(nodes: readonly number[], gapMs: number, mustFinish: boolean): () => void {
    const { world } = this
    const fromMs = world.now
    const queue = { left: nodes }
    let isWaiting = true
    const next = (): void => {
      const [node, ...rest] = queue.left.filter((one) => this.isService(one))
      if (node === undefined) return void (queue.left = [])
      const isDegraded = nodes.some((one) => this.isService(one) && !world.processAt(one).alive)
      if (this.isReplacing || isDegraded) return world.at(world.now + REPLACE_MS, next)
      if (isWaiting) for (const one of world.observers.deploying) one.deploying(fromMs)
      isWaiting = false
      queue.left = rest
      this.replace(node, () => world.at(world.now + gapMs, next))
    }
    if (mustFinish) this.queues.push(queue)
    next()
    return () => {
      if (!mustFinish) queue.left = []
    }
  }

  private isService(node: number): boolean {
    const { world } = this
    return !world.supervisor.finishedScripts.has(world.processAt(node))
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
