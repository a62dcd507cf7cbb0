/** The number of owners that may die or hang during one request before the request fails. */
export const MAX_CRASHES = 2

/** Identifies one process of a member. */
export interface Process {
  readonly id: string
  readonly instance?: string | undefined
}

/** Whether a process has responded since a given time, has provably ended, or has done neither. */
export type Survival = 'survived' | 'ended' | 'unknown'

interface Peers {
  hasLeft(id: string): boolean
}

/** Distinguishes the failure of an owner from the isolation of this member. */
export interface IsolationCheck {
  isIsolated(ignored?: readonly string[]): boolean
  /** Returns a function that reports whether a process has outlived the present moment. */
  watchSurvival(owner: Process): () => Survival
}

interface Suspect extends Process {
  /** Undefined unless this member was isolated when it lost the attempt. */
  readonly survival?: (() => Survival) | undefined
}

/**
 * Stops the retries of a request that may be ending the processes that receive it. Without a limit,
 * the request would follow its key from owner to owner until no member is left.
 *
 * A lost attempt does not prove that its owner has died. The limit therefore applies only once the
 * key has moved on to yet another process.
 *
 * An isolated member loses an attempt on every owner that it tries. Such a loss is excused once the
 * owner has responded again. Both conditions are needed, because an owner can die just before an
 * interruption, and because an owner that a request has blocked for a while also responds again.
 */
export class CrashLimit {
  private readonly earlier: number
  /** An excused suspect stays in this list, because a delayed attempt can still end its process. */
  private suspects: Suspect[] = []

  /** `earlier` is the number of crashes that the request may already have caused. */
  constructor(earlier: number = 0) {
    this.earlier = earlier
  }

  /** The number of processes that may have died or hung during the request. */
  get count(): number {
    return this.earlier + this.unexcused.length
  }

  /** The ids of those processes, as far as they are known, for an error message. */
  get names(): string {
    return this.unexcused.map(({ id }) => `"${id}"`).join(' and ')
  }

  /** Explains why a request is waiting while `isUndecided` is true. */
  get doubt(): string {
    return `this member has lost contact with most hosts, and cannot confirm that ${this.names} survived the earlier attempts; check this member's network`
  }

  /**
   * Records that an attempt may have reached a process, which then stopped responding. Without
   * `isolation`, the loss is never excused.
   */
  lost(owner: Process, isolation?: IsolationCheck): void {
    this.responded(owner)
    // The hosts that the request may have stopped must not make this member appear isolated.
    const isIsolated = isolation?.isIsolated(this.inexcusable.map(({ id }) => id))
    const survival = isIsolated ? isolation?.watchSurvival(owner) : undefined
    this.suspects.push({ id: owner.id, instance: owner.instance, survival })
  }

  /** Returns a copy in which an attempt that is still in flight on `owner` has been lost. */
  including(owner: Process): CrashLimit {
    const copy = new CrashLimit(this.earlier)
    copy.suspects = this.suspects
    copy.lost(owner)
    return copy
  }

  /** Records that a process has responded, and has therefore survived the earlier attempts. */
  responded(owner: Process): void {
    this.suspects = this.suspects.filter((suspect) => !isSame(suspect, owner))
  }

  /** Returns whether too many processes are suspected. A member that has left did not crash. */
  isReached(peers: Peers): boolean {
    this.suspects = this.suspects.filter(({ id }) => !peers.hasLeft(id))
    return this.count >= MAX_CRASHES
  }

  /** Returns whether the limit is reached only because of losses that may still be excused. */
  isUndecided(peers: Peers): boolean {
    return this.isReached(peers) && this.earlier + this.inexcusable.length < MAX_CRASHES
  }

  /** Returns whether an attempt may be sent to `next`. */
  allows(next: Process, peers: Peers): boolean {
    return !this.isReached(peers) || this.unexcused.some((suspect) => isSame(suspect, next))
  }

  /** Returns the suspect from which the key has moved on to `next`, if there is one. */
  predecessorOf(next: Process): Process | undefined {
    const { unexcused } = this
    return unexcused.some((suspect) => isSame(suspect, next)) ? undefined : unexcused[0]
  }

  private get unexcused(): Suspect[] {
    return this.suspects.filter(({ survival }) => survival?.() !== 'survived')
  }

  private get inexcusable(): Suspect[] {
    return this.suspects.filter(({ survival }) => survival === undefined || survival() === 'ended')
  }
}

function isSame(one: Process, other: Process): boolean {
  return one.id === other.id && one.instance === other.instance
}
