import { RingMembers, type Participant } from '../../../rings/ownership/index.js'
import { Ring, diff, type Assignment, type Move } from '../../../rings/placement/index.js'
import { soonOrAfter, type Runtime } from '../../../runtime/index.js'

interface PlacementUpdaterDeps {
  readonly ring: Ring
  readonly ringMembers: RingMembers
  readonly runtime: Pick<Runtime, 'after' | 'soon'>
  /** Called after each update of the placement, with the slots that were reassigned. */
  readonly followed: (moves: readonly Move[]) => void
  /** Called if computing the placement throws, which indicates a bug. */
  readonly failed: (error: unknown) => void
  readonly batchMs: number
}

/**
 * Recomputes the placement of slots when the member list changes. Changes within `batchMs` are
 * applied together, and the computation is split into steps so that it does not block the event
 * loop.
 */
export class PlacementUpdater {
  /** Whether the member list has changed, but has not been passed to `follow` yet. */
  isOutdated = false
  private readonly deps: PlacementUpdaterDeps
  private batchMs: number
  private last: Assignment
  private change: Generator<void, void> | undefined
  private next: readonly Participant[] | undefined
  private cancel: () => void = () => {}

  constructor(deps: PlacementUpdaterDeps) {
    const { batchMs } = deps
    this.deps = deps
    this.batchMs = batchMs
    this.last = deps.ring.assignment()
  }

  /** Whether an update of the placement is due, scheduled or in progress. */
  get busy(): boolean {
    return this.isOutdated || this.next !== undefined || this.change !== undefined
  }

  /** Schedules an update for a new member list, which replaces any list that is still waiting. */
  follow(members: readonly Participant[]): void {
    const waits = this.next !== undefined || this.change !== undefined
    this.next = members
    if (!waits) this.scheduleUpdate()
  }

  /**
   * Applies this and all later changes without waiting for `batchMs`. Called when this member
   * leaves the ring.
   */
  stopBatching(): void {
    this.batchMs = 0
    if (this.next === undefined || this.change !== undefined) return
    this.cancel()
    this.scheduleUpdate()
  }

  stop(): void {
    this.cancel()
  }

  private scheduleUpdate(): void {
    this.cancel = soonOrAfter(this.deps.runtime, this.batchMs, () => {
      this.change = this.deps.ringMembers.change(this.next as readonly Participant[])
      this.next = undefined
      this.step()
    })
  }

  private step(): void {
    try {
      if (this.change?.next().done !== true) {
        this.cancel = soonOrAfter(this.deps.runtime, 0, () => this.step())
        return
      }
    } catch (error) {
      return this.deps.failed(error)
    }
    this.change = undefined
    const assignment = this.deps.ring.assignment()
    const moves = diff(this.last, assignment)
    if (moves.length > 0) this.last = assignment
    if (this.next !== undefined) this.scheduleUpdate()
    this.deps.followed(moves)
  }
}
