import { testLateChanges } from '../../../lib/entities/internal.js'
import { currentContext } from '../context/process-context.js'

type Check = () => void

const monitors = new WeakMap<object, LateChangeMonitor>()

/** Fails a simulation in which an entity changes its state after its method has returned. */
export class LateChangeMonitor {
  // oxlint-disable-next-line no-unused-private-class-members -- `attach` reads it
  private readonly fail: (error: unknown) => void
  /** The checks of the entity types that are open in running processes. */
  private readonly checks = new Set<Check>()

  constructor(simulation: object, fail: (error: unknown) => void) {
    this.fail = fail
    monitors.set(simulation, this)
    testLateChanges(LateChangeMonitor.attach)
  }

  /** Finds the changes that the types have had no time to notice. */
  check(): void {
    for (const check of this.checks) check()
  }

  private static readonly attach: Parameters<typeof testLateChanges>[0] = (check) => {
    const context = currentContext()
    const monitor = context && monitors.get(context.simulation)
    if (context === undefined || monitor === undefined) return undefined
    const closed = (): void => {
      monitor.checks.delete(check)
      context.onEnd?.delete(ended)
    }
    const ended = (): void => {
      check()
      closed()
    }
    monitor.checks.add(check)
    context.onEnd?.add(ended)
    return { fail: monitor.fail, closed }
  }
}
