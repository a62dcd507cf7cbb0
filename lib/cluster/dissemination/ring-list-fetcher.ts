import { waitAtMost, sleep, type Runtime, type EventNotifier } from '../../runtime/index.js'
import type { SwimNetworkAdapter } from '../driver/swim-network-adapter.js'
import type { RingListCache } from '../members/ring-list-cache.js'
import type { MemberRoster } from '../members/member-roster.js'
import type { Messenger } from '../messages/messenger.js'
import { Backoff } from '../../base/backoff.js'

/** The internal topic on which a member requests a peer's ring list. */
const RINGS_TOPIC = 'rings'
/** The initial and maximum delay between requests to one member. */
const RETRY_DELAY_MS = 100
const MAX_RETRY_DELAY_MS = 5_000
const NO_BYTES = new Uint8Array(0)

interface RingListFetcherDeps {
  readonly id: string
  readonly runtime: Runtime
  readonly messenger: Messenger
  readonly roster: MemberRoster
  readonly lists: RingListCache
  readonly driver: Pick<SwimNetworkAdapter, 'loop'>
  readonly notifier: EventNotifier
}

/**
 * Fetches the list of rings that a member has joined. A fetch is needed only if the list is too
 * long to be gossiped in the member's metadata.
 */
export class RingListFetcher {
  private readonly deps: RingListFetcherDeps
  /** The fetches in progress, by member id. */
  private readonly fetches = new Map<string, Promise<void>>()
  private stopped = false

  constructor(deps: RingListFetcherDeps) {
    this.deps = deps
    const { messenger, lists, id } = deps
    messenger.handlers.addInternal(RINGS_TOPIC, () => lists.bytesOf(id))
  }

  /** Starts fetching a member's ring list if the local copy is missing or outdated. */
  follow(id: string): void {
    if (this.fetches.has(id) || !this.lacks(id)) return
    const asked = this.fetch(id).finally(() => this.fetches.delete(id))
    this.fetches.set(id, asked)
  }

  /** Resolves when the fetches in progress have finished or the timeout has elapsed. */
  async waitForAll(timeoutMs: number): Promise<void> {
    if (this.fetches.size === 0) return
    await waitAtMost(this.deps.runtime, timeoutMs, Promise.all(this.fetches.values()))
  }

  stop(): void {
    this.stopped = true
  }

  /** Returns whether a live member's ring list is missing or outdated. */
  lacks(id: string): boolean {
    const { roster, lists } = this.deps
    return !this.stopped && roster.isLive(id) && lists.lacks(id)
  }

  private async fetch(id: string): Promise<void> {
    const { messenger, lists, runtime } = this.deps
    const backoff = new Backoff(RETRY_DELAY_MS, MAX_RETRY_DELAY_MS)
    while (this.lacks(id)) {
      const bytes = await messenger.callInternal(id, RINGS_TOPIC, NO_BYTES).catch(() => undefined)
      // The member may have left while the request was in flight.
      if (bytes !== undefined && this.lacks(id) && lists.take(id, bytes)) this.notifyChange(id)
      // The fetched list may be newer or older than the gossiped hash, so retry until they match.
      if (this.lacks(id)) await sleep(runtime, backoff.next())
    }
  }

  /**
   * Notifies listeners and rings of a new ring list in the same way as for any other change to a
   * member.
   */
  private notifyChange(id: string): void {
    const { roster, notifier, driver } = this.deps
    const member = roster.updateRings(id)
    notifier.enqueue(() => notifier.emit('member', member, member.state))
    driver.loop.input(() => Infinity)
  }
}
