import { Backoff } from '../backoff.js'

const INITIAL_DELAY_MS = 2
/** The longest delay between two attempts to reach the owner of a key. */
export const MAX_OWNER_RETRY_DELAY_MS = 50
/**
 * Every third attempt is followed by a delay. This prevents a busy loop when two members keep
 * redirecting a request to each other.
 */
const ATTEMPTS_PER_DELAY = 3

/** The longest mean delay after a refusal for lack of room. */
const MAX_BUSY_DELAY_MS = 2_000
/** While nobody accepts a request, the time between two attempts is this share of the time since the first. */
const UNOWNED_SHARE = 1 / 4
const MAX_UNOWNED_DELAY_MS = 1_000

/** The owner of a key in this member's view. A change of the member's state replaces its object. */
type KnownOwner = { readonly member: object; readonly term: unknown } | undefined

/**
 * Decides when to retry a request that has not been accepted by the owner of its key. Redirects to
 * another member are normally followed immediately. Other retries back off, which gives this member
 * time to learn who the new owner is. `ClusterRing.forward` and the HTTP adapter each create one
 * instance per retried request.
 */
export class OwnerRetryPolicy {
  private readonly backoff = new Backoff(INITIAL_DELAY_MS, MAX_OWNER_RETRY_DELAY_MS)
  private attempts = 0
  private refusals: { readonly owner: KnownOwner; readonly since: number } | undefined
  private dueAt = -Infinity

  /** Records a failed attempt. Returns the delay before the next one in milliseconds, or 0 to retry immediately. */
  nextDelayMs(isRedirected: boolean): number {
    const isDelayDue = ++this.attempts % ATTEMPTS_PER_DELAY === 0
    return isRedirected && !isDelayDue ? 0 : this.backoff.next()
  }

  /** Records that another member has refused the request, because it does not own the key. */
  recordRefusal(owner: KnownOwner, now: number, leftMs: number): void {
    if (this.refusals === undefined || this.hasChanged(owner)) this.refusals = { owner, since: now }
    const delayMs = UNOWNED_SHARE * (now - this.refusals.since)
    this.dueAt = now + Math.min(delayMs, leftMs / 2, MAX_UNOWNED_DELAY_MS)
  }

  /**
   * Returns whether to skip an attempt, because it would probably be refused again. A slot can wait a long
   * time for a silent owner. A failover is not delayed, because it changes this member's view of the owner.
   */
  isTooEarly(owner: KnownOwner, now: number): boolean {
    return now < this.dueAt && !this.hasChanged(owner)
  }

  private hasChanged(owner: KnownOwner): boolean {
    const known = this.refusals?.owner
    return owner?.member !== known?.member || owner?.term !== known?.term
  }

  /**
   * Records a refusal for lack of room, and returns the delay. The delay grows with the request's age,
   * so that the attempts of a backlog do not multiply the load. It shrinks before the deadline, so that
   * no request expires beside an idle owner. `jitter`, from 0 to 1, keeps a burst from returning in step.
   */
  nextBusyDelayMs(ageMs: number, leftMs: number, jitter: number): number {
    const meanMs = Math.min(ageMs / 2, leftMs / 4, MAX_BUSY_DELAY_MS)
    return Math.max(this.nextDelayMs(false), Math.floor(meanMs * (0.5 + jitter)))
  }
}
