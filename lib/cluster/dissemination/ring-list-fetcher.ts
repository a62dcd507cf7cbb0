import { waitAtMost, sleep, type Runtime, type EventNotifier } from '../../runtime/index.js'
import type { Driver } from '../driver/network-driver.js'
import type { RingLists } from '../members/ring-list-cache.js'
import type { Roster } from '../members/member-roster.js'
import type { Messenger } from '../messages/messenger.js'
import { Backoff } from '../../base/backoff.js'

/** The internal topic on which a member requests a peer's ring list. */
const RINGS = 'rings'
/** The initial and maximum delay between requests to one member. */
const AGAIN_MS = 100
const AGAIN_MS_MAX = 5_000
const NO_BYTES = new Uint8Array(0)

interface RingInquiryParts {
  readonly id: string
  readonly runtime: Runtime
  readonly messenger: Messenger
  readonly roster: Roster
  readonly lists: RingLists
  readonly driver: Pick<Driver, 'loop'>
  readonly notifier: EventNotifier
}

/**
 * Fetches the list of rings that a member has joined when that list is too long to be gossiped in
 * the member's metadata.
 */
export class RingInquiry {
  private readonly parts: RingInquiryParts
  /** The fetches in progress, by member id. */
  private readonly asking = new Map<string, Promise<void>>()
  private stopped = false

  constructor(parts: RingInquiryParts) {
    this.parts = parts
    const { messenger, lists, id } = parts
    messenger.handlers.addInternal(RINGS, () => lists.bytesOf(id))
  }

  /** Starts fetching a member's ring list if the local copy is missing or outdated. */
  follow(id: string): void {
    if (this.asking.has(id) || !this.lacks(id)) return
    const asked = this.ask(id).finally(() => this.asking.delete(id))
    this.asking.set(id, asked)
  }

  /** Resolves when the fetches in progress have finished or the timeout has elapsed. */
  async whole(atMostMs: number): Promise<void> {
    if (this.asking.size === 0) return
    await waitAtMost(this.parts.runtime, atMostMs, Promise.all(this.asking.values()))
  }

  stop(): void {
    this.stopped = true
  }

  private lacks(id: string): boolean {
    const { roster, lists } = this.parts
    return !this.stopped && roster.isLive(id) && lists.lacks(id)
  }

  private async ask(id: string): Promise<void> {
    const { messenger, lists, runtime } = this.parts
    const backoff = new Backoff(AGAIN_MS, AGAIN_MS_MAX)
    while (this.lacks(id)) {
      const bytes = await messenger.callInternal(id, RINGS, NO_BYTES).catch(() => undefined)
      // The member may have left while the request was in flight.
      if (bytes !== undefined && this.lacks(id) && lists.take(id, bytes)) this.came(id)
      // The fetched list may be newer or older than the gossiped hash, so retry until they match.
      if (this.lacks(id)) await sleep(runtime, backoff.next())
    }
  }

  /**
   * Notifies listeners and rings of a new ring list in the same way as for any other change to a
   * member.
   */
  private came(id: string): void {
    const { roster, notifier, driver } = this.parts
    const member = roster.updateRings(id)
    notifier.enqueue(() => notifier.emit('member', member, member.state))
    driver.loop.input(() => Infinity)
  }
}
