import { waitAtMost, sleep, type Runtime, type EventNotifier } from '../../runtime/index.js'
import type { Driver } from '../driver/network-driver.js'
import type { RingLists } from '../members/traits.js'
import type { Roster } from '../members/member-roster.js'
import type { Messenger } from '../messages/messenger.js'

/** The topic of the calls. */
const RINGS = 'rings'
/** Pause between two calls to one member: at first, and at most. */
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

/** Asks members for the lists of their rings, where these do not fit into their traits. */
export class RingInquiry {
  private readonly parts: RingInquiryParts
  /** Members that are being asked. */
  private readonly asking = new Map<string, Promise<void>>()
  private stopped = false

  constructor(parts: RingInquiryParts) {
    this.parts = parts
    const { messenger, lists, id } = parts
    messenger.handlers.addInternal(RINGS, () => lists.bytesOf(id))
  }

  /** Asks a member for its list, if that is not here. */
  follow(id: string): void {
    if (this.asking.has(id) || !this.lacks(id)) return
    const asked = this.ask(id).finally(() => this.asking.delete(id))
    this.asking.set(id, asked)
  }

  /** Resolves once no list is missing, or after `atMostMs`. */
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
    for (let pauseMs = AGAIN_MS; this.lacks(id); pauseMs = Math.min(2 * pauseMs, AGAIN_MS_MAX)) {
      const bytes = await messenger.callInternal(id, RINGS, NO_BYTES).catch(() => undefined)
      // It may have gone meanwhile.
      if (bytes !== undefined && this.lacks(id) && lists.take(id, bytes)) this.came(id)
      // The hash and the list may come in any order.
      if (this.lacks(id)) await sleep(runtime, pauseMs)
    }
  }

  /** Users and rings are told as of any change of a member. */
  private came(id: string): void {
    const { roster, notifier, driver } = this.parts
    const member = roster.updateRings(id)
    notifier.enqueue(() => notifier.emit('member', member, member.state))
    driver.loop.input(() => Infinity)
  }
}
