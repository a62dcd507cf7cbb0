import type { EntityStore } from '../../../lib/entities/index.js'
import { namesIn, type Replica, type View } from '../../../lib/entities/stores/replication/index.js'
import { maySplit } from '../../../sim/histories/permitted-split.js'
import { replicaOf } from '../plants/replica-of.js'
import { intercept } from '../../../sim/simulate/faults/interception.js'

/** The true state of the process in which a replica runs. */
export interface ReplicaHost {
  isRunning(): boolean
  /** Returns whether this process knows the other process, or has had the time to find it. */
  canFind(other: this): boolean
}

/**
 * Observes the views that the replicas of a memory store decide. Only the true state of the
 * processes can tell a loss that the guarantees permit from a loss that is a bug.
 */
export class ViewMonitor {
  /** The number of views that have been decided. */
  decisions = 0
  /** Whether survivors have continued without a view that the ended voters had decided. */
  hasForked = false
  /** The slots that restarted empty after all their holders had ended. */
  readonly emptiedSlots: Set<number> = new Set()
  private readonly fail: (violation: string) => void
  private readonly replicas = new Map<string, { replica: Replica; host: ReplicaHost }>()
  /** The ids of each view's successors. The first views succeed the empty string. */
  private readonly successors = new Map<string, Set<string>>()
  /** The founders of the histories that a holder of each slot has given up for another history. */
  private readonly yielded = new Map<number, Set<string>>()

  constructor(fail: (violation: string) => void) {
    this.fail = fail
  }

  /** Whether all running replicas have a view in which every copy is complete and running. */
  get isRepaired(): boolean {
    const running = this.running.map(({ name }) => name).toSorted()
    return this.running.every(({ view }) => {
      if (view === undefined || view.slots.some(({ learners }) => learners.length > 0)) return false
      return String([...namesIn(view)].toSorted()) === String(running)
    })
  }

  /** Whether some running replica knows a history. */
  get hasView(): boolean {
    return this.running.some(({ view }) => view !== undefined)
  }

  /** Whether a running replica's view needs ended processes for a majority or for a copy. */
  get dependsOnEnded(): boolean {
    return this.running.some(({ view }) => {
      const isOrphaned = view?.slots.some(({ holders }) => holders.every(this.hasEnded))
      return view !== undefined && (isOrphaned || maySplit(view, this.hasEnded))
    })
  }

  /** The number of times that an empty store has been started. */
  get histories(): number {
    return this.successors.get('')?.size ?? 0
  }

  /** Returns whether all holders of a slot in some history ended before they met another history. */
  hasVanished(slot: number): boolean {
    return this.histories > 1 + (this.yielded.get(slot)?.size ?? 0)
  }

  /** Returns whether a process knows no history, although another running process does. */
  isOutsider(process: ReplicaHost): boolean {
    const all = [...this.replicas.values()]
    return this.hasView && all.some(({ host, replica }) => host === process && !replica.view)
  }

  /** Returns a store that behaves like `store`, which must be a memory store, and is observed. */
  observe(store: EntityStore, host: ReplicaHost): EntityStore {
    const open: EntityStore['open'] = (context) => {
      const table = store.open(context)
      const replica = replicaOf(table)
      // The table of pages has no replica of its own.
      if (replica === undefined) return table
      this.replicas.set(replica.name, { replica, host })
      intercept(replica, 'adopt', (adopt, view, isDecision) => {
        if (isDecision) this.checkDecision(replica.view, view, host)
        else if (replica.view !== undefined) this.noteYield(replica.name, replica.view, view)
        adopt(view, isDecision)
      })
      return table
    }
    return { ...store, open }
  }

  private get running(): Replica[] {
    const all = [...this.replicas.values()]
    return all.filter(({ host }) => host.isRunning()).map(({ replica }) => replica)
  }

  private checkDecision(old: View | undefined, view: View, decider: ReplicaHost): void {
    const decided = this.successors.get(old?.id ?? '') ?? new Set()
    const rivals = [...decided].filter((id) => id !== view.id)
    this.decisions++
    if (rivals.length > 0) this.checkSplit(old, rivals, view, decider)
    this.successors.set(old?.id ?? '', decided.add(view.id))
    view.slots.forEach(({ emptiedIn }, slot) => {
      if (emptiedIn !== view.number) return
      // After a split, running holders may have dropped their copies on the losing branch.
      if (this.hasForked || (old as View).slots[slot].holders.every(this.hasEnded))
        this.emptiedSlots.add(slot)
      else
        this.fail(`slot ${slot} restarted empty in view ${view.id}, although a holder was running`)
    })
  }

  /** A split is permitted only if no replica of the other side could have been asked. */
  private checkSplit(
    old: View | undefined,
    rivals: readonly string[],
    view: View,
    decider: ReplicaHost,
  ): void {
    const both = `the views ${rivals[0]} and ${view.id} were both decided`
    // A second history needs at least two processes that have replaced others or are out of reach.
    const newcomers = this.replicas.size - 2
    if (old === undefined ? newcomers < 2 : !maySplit(old, this.hasEnded)) return this.fail(both)
    const branch = new Set(rivals)
    for (const id of branch) for (const next of this.successors.get(id) ?? []) branch.add(next)
    const witness = this.running.find(({ name, view: own }) => {
      return own && branch.has(own.id) && decider.canFind(this.replicas.get(name)!.host)
    })
    if (witness) this.fail(`${both}, although "${witness.name}" could have been asked`)
    this.hasForked ||= old !== undefined
  }

  private noteYield(name: string, { history, slots }: View, next: View): void {
    if (history.founder === next.history.founder) return
    slots.forEach(({ holders }, slot) => {
      if (!holders.includes(name)) return
      this.yielded.set(slot, (this.yielded.get(slot) ?? new Set<string>()).add(history.founder))
    })
  }

  private readonly hasEnded = (name: string): boolean => !this.replicas.get(name)!.host.isRunning()
}
