/** The number of owners that may die or hang during one request before the request fails. */
export const MAX_CRASHES = 2

/** Identifies one process of a member. */
export interface Process {
  readonly id: string
  readonly instance?: string | undefined
}

interface Peers {
  hasLeft(id: string): boolean
}

/**
 * Stops the retries of a request that may be ending the processes that receive it. Without a limit,
 * the request would follow its key from owner to owner until no member is left.
 *
 * A lost attempt does not prove that its owner has died. The limit therefore applies only once the
 * key has moved on to yet another process.
 */
export class CrashLimit {
  private readonly earlier: number
  private suspects: Process[] = []

  /** `earlier` is the number of crashes that the request may already have caused. */
  constructor(earlier: number = 0) {
    this.earlier = earlier
  }

  /** The number of processes that may have died or hung during the request. */
  get count(): number {
    return this.earlier + this.suspects.length
  }

  /** The ids of those processes, as far as they are known, for an error message. */
  get names(): string {
    return this.suspects.map(({ id }) => `"${id}"`).join(' and ')
  }

  /** Records that an attempt may have reached a process, which then stopped responding. */
  lost(owner: Process): void {
    this.responded(owner)
    this.suspects.push(owner)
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

  /** Returns whether an attempt may be sent to `next`. */
  allows(next: Process, peers: Peers): boolean {
    return !this.isReached(peers) || this.suspects.some((suspect) => isSame(suspect, next))
  }

  /** Returns the suspect from which the key has moved on to `next`, if there is one. */
  predecessorOf(next: Process): Process | undefined {
    return this.suspects.some((suspect) => isSame(suspect, next)) ? undefined : this.suspects[0]
  }
}

function isSame(one: Process, other: Process): boolean {
  return one.id === other.id && one.instance === other.instance
}
