import { Backoff } from './backoff.js'

const INITIAL_DELAY_MS = 2
/** The longest delay between two attempts to reach the owner of a key. */
export const MAX_OWNER_RETRY_DELAY_MS = 50
/** Every third attempt is followed by a delay, so that two members that redirect to each other cause no busy loop. */
const ATTEMPTS_PER_DELAY = 3

/**
 * Decides when a request that no owner has accepted is retried. A redirect to another member is followed
 * immediately. Other retries back off, which gives gossip time to deliver the new owner. `ClusterRing.forward`
 * and the HTTP adapter each create one instance per retried request.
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
