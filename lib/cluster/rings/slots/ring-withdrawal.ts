import { RUNS_SHARE_OF_LEAVE } from './handler-times.js'
import type { RingDeps } from './ring-deps.js'

const POLL_MS = 100

/** What a withdrawal needs from the current instance of its ring. */
export interface WithdrawingRing {
  /** The number of slots that this member owns. */
  readonly ownedCount: number
  /** Whether the placement has a member that can take slots. */
  readonly hasTaker: boolean
  /** Returns whether this member has a slot or its state, or may receive one in a handoff that began before `since`. */
  hasWorkToHandOff(since: number): boolean
  /** Sets the time at which the slots stop waiting for their runs, their hooks and their retries. */
  setWithdrawalDeadline(endsAt: number): void
  retryHandoffs(): void
}

interface RingWithdrawalDeps extends Pick<RingDeps, 'runtime' | 'leaveMs'> {
  /** Returns undefined if the ring has closed, or has not been used yet. */
  ring(): WithdrawingRing | undefined
  /** Called when `isHandingOff` has become false by itself. */
  handoffsEnded(): void
}

/**
 * Lets a withdrawn member hand off its slots as in a leave. Its peers do not take the slots over until
 * it has nothing left to hand off, or until no slot has moved for `leaveMs` although a host could take it.
 */
export class RingWithdrawal {
  isHandingOff = false
  private readonly deps: RingWithdrawalDeps
  private isActive = false
  private cancelPoll: () => void = () => {}

  constructor(deps: RingWithdrawalDeps) {
    this.deps = deps
  }

  /** Records whether this member is withdrawn for a reason that allows handoffs. */
  follow(isActive: boolean): void {
    if (isActive === this.isActive) return
    const [ring, now] = [this.deps.ring(), this.deps.runtime.now()]
    this.isActive = isActive
    this.cancelPoll()
    ring?.setWithdrawalDeadline(Infinity)
    this.isHandingOff = isActive && ring?.hasWorkToHandOff(now) === true
    if (this.isHandingOff) this.poll({ since: now, movedAt: now, owned: Infinity })
  }

  private poll(before: { since: number; movedAt: number; owned: number }): void {
    const { runtime, leaveMs, handoffsEnded } = this.deps
    this.cancelPoll = runtime.after(POLL_MS, () => {
      const [ring, now] = [this.deps.ring(), runtime.now()]
      if (ring === undefined) return
      const { since } = before
      const movedAt = ring.ownedCount < before.owned || !ring.hasTaker ? now : before.movedAt
      // The slots must move, with their state if possible, before the peers take them over.
      const endsAt = movedAt + RUNS_SHARE_OF_LEAVE * leaveMs()
      ring.setWithdrawalDeadline(endsAt)
      this.isHandingOff = ring.hasWorkToHandOff(since) && now < movedAt + leaveMs()
      if (this.isHandingOff) this.poll({ since, movedAt, owned: ring.ownedCount })
      else handoffsEnded()
      if (before.owned === Infinity || now >= endsAt) ring.retryHandoffs()
    })
  }
}
