import type { Fault, FaultKind } from '../../plans/plan.js'
import { activityListeners } from '../context/activity-listener.js'

/** A fault of a plan, or the custom network rule of a test. */
export type DescribedFault = Omit<Fault, 'kind'> & {
  readonly kind: FaultKind | 'rule'
  /** The other node of the write that has triggered the fault. */
  readonly peer?: number | undefined
  /** The fault as it was planned, before its trigger determined the time and the nodes. */
  readonly planned?: Fault
}

/** A fault that a test has injected by calling a method of its world, rather than through its plan. */
export interface InjectedFault {
  readonly fault: DescribedFault
  /** The target nodes that were running just before the fault. */
  readonly up: readonly number[]
  untilMs: number
}

interface InjectedFaultsDeps {
  readonly now: number
  processAt(index: number): { readonly alive: boolean }
}

/** Records the faults that a test injects, for the summary and the report of its run. */
export class InjectedFaults {
  readonly all: InjectedFault[] = []
  private readonly world: InjectedFaultsDeps

  constructor(world: InjectedFaultsDeps) {
    this.world = world
  }

  /** Records a fault that is about to start. Returns a function that ends a fault without `forMs`. */
  add(given: Omit<DescribedFault, 'atMs'>): () => void {
    const { world } = this
    // The test may change its arrays of nodes later.
    const fault = { ...structuredClone(given), atMs: world.now }
    const { atMs, forMs = Infinity, nodes = [] } = fault
    const up = nodes.filter((node) => world.processAt(node).alive)
    const injected = { fault, up, untilMs: atMs + forMs }
    this.all.push(injected)
    activityListeners.get(world)?.injected(fault)
    return () => void (injected.untilMs = Math.min(injected.untilMs, world.now))
  }
}
