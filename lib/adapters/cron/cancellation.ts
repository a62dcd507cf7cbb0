import { createRequire } from 'node:module'

/** The part of a node-cron task that this file uses. */
interface CronTask {
  readonly name?: string
  getStatus(): unknown
  on(event: string, listener: (context: CronContext) => void): void
  off(event: string, listener: (context: CronContext) => void): void
}

interface CronContext {
  readonly date: Date
  /** node-cron sets `startedAt` after the random delay, when it calls the user's function. */
  readonly execution?: { readonly reason: string; readonly startedAt?: Date }
}

interface NodeCron {
  getTasks(): ReadonlyMap<string, CronTask>
}

/**
 * Loads both builds of node-cron, because each build has its own list of tasks. The result is empty if
 * the package cannot be found, as in a bundled program.
 */
function loadBuilds(): NodeCron[] {
  try {
    const load = createRequire(import.meta.url)
    const path = load.resolve('node-cron')
    const loaded: Partial<NodeCron>[] = [load(path), load(path.replace(/\.cjs$/, '.js'))]
    return loaded.filter((build): build is NodeCron => typeof build.getTasks === 'function')
  } catch {
    return []
  }
}

function tasksNamed(name: string): CronTask[] {
  const tasks: CronTask[] = []
  // The builds are not cached here, because each simulated process has its own.
  for (const build of loadBuilds())
    for (const task of build.getTasks().values()) if (task.name === name) tasks.push(task)
  return tasks
}

/** Returns a function that reports whether the node-cron task `name` is stopped or destroyed. */
export function stopDetector(name: string): () => boolean {
  // node-cron removes a destroyed task from its list, so the tasks are looked up in advance.
  const tasks = tasksNamed(name)
  const isStopped = (task: CronTask): boolean => /stopped|destroyed/.test(String(task.getStatus()))
  return () => tasks.length > 0 && tasks.every(isStopped)
}

/**
 * Calls `cancelled` if the node-cron task `name` is stopped before it has started the run that is
 * due at `dueMs`. node-cron then drops the run, but does not notify its coordinator. Returns a
 * function that stops watching.
 */
export function watchCancellation(name: string, dueMs: number, cancelled: () => void): () => void {
  const stops = tasksNamed(name)
    // A task that runs in a child process does not reveal when its delay has ended.
    .filter((task) => !('forkProcess' in task))
    .map((task) => {
      let execution: CronContext['execution']
      const scheduled = (context: CronContext): void => {
        const isThisRun = context.execution?.reason === 'scheduled' && +context.date === dueMs
        if (isThisRun) execution = context.execution
      }
      const stopped = (): void => {
        if (execution !== undefined && execution.startedAt === undefined) cancelled()
      }
      task.on('execution:started', scheduled)
      task.on('task:stopped', stopped)
      return () => {
        task.off('execution:started', scheduled)
        task.off('task:stopped', stopped)
      }
    })
  return () => stops.forEach((stop) => stop())
}
