import { Backoff } from './backoff.js'

const INITIAL_DELAY_MS = 2
/** The longest delay between two attempts to reach the owner of a key. */
export const MAX_OWNER_RETRY_DELAY_MS = 50
/**
 * Every third attempt is followed by a delay. This prevents a busy loop when two members keep
 * redirecting a request to each other.
 */
const ATTEMPTS_PER_DELAY = 3

/**
 * Decides when to retry a request that has not been accepted by the owner of its key. Redirects to
 * another member are normally followed immediately. Other retries back off, which gives this member
 * time to learn who the new owner is. `ClusterRing.forward` and the HTTP adapter each create one
 * instance per retried request.
 */
export class OwnerRetryPolicy {
  private readonly backoff = new Backoff(INITIAL_DELAY_MS, MAX_OWNER_RETRY_DELAY_MS)
  private attempts = 0

  /** Records a failed attempt. Returns the delay before the next one in milliseconds, or 0 to retry immediately. */
  nextDelayMs(isRedirected: boolean): number {
    const isDelayDue = ++this.attempts % ATTEMPTS_PER_DELAY === 0
    return isRedirected && !isDelayDue ? 0 : this.backoff.next()
  }
}
