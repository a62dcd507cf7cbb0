import { RingMembers, type Participant } from '../../../ownership/index.js'
import { Ring, diff, type Assignment, type Move } from '../../../ring/index.js'
import { soonOrAfter, type Runtime } from '../../../runtime/index.js'

interface PlacementFollowerDeps {
  readonly ring: Ring
  readonly ringMembers: RingMembers
  readonly runtime: Pick<Runtime, 'after' | 'soon'>
  /** Called when the placement has caught up with the members. */
  readonly followed: (moves: readonly Move[]) => void
  /** Called if the placement cannot be computed: a bug. */
  readonly failed: (error: unknown) => void
  readonly batchMs: number
}

/** Updates the placement when members change: once for all changes within `batchMs`, in slices. */
export class PlacementFollower {
  private readonly deps: PlacementFollowerDeps
  private batchMs: number
  private last: Assignment
  private change: Generator<void, void> | undefined
  private next: readonly Participant[] | undefined
  private cancel: () => void = () => {}

  constructor(deps: PlacementFollowerDeps) {
    const { batchMs } = deps
    this.deps = deps
    this.batchMs = batchMs
    this.last = deps.ring.assignment()
  }

  /** Whether the placement still has to catch up with the members. */
  get busy(): boolean {
    return this.next !== undefined || this.change !== undefined
  }

  /** Takes the list of all members. */
  follow(members: readonly Participant[]): void {
    const waits = this.busy
    this.next = members
    if (!waits) this.scheduleUpdate()
  }

  /** Ends the batching of changes: we are leaving the ring. */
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
    const before = this.last
    this.last = this.deps.ring.assignment()
    if (this.next !== undefined) this.scheduleUpdate()
    this.deps.followed(diff(before, this.last))
  }
}
