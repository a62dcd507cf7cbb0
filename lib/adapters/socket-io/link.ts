import type { OrderedSender } from '../../index.js'

/** States that the first `sent` messages of a link account for all events up to `position`. */
interface Mark {
  readonly sent: number
  readonly position: number
}

/**
 * The ordered sender to one member. It tracks the position in the `AudienceLog` up to which each event
 * has been either sent or reported as part of a gap.
 */
export class Link {
  readonly sender: OrderedSender
  /** Whether the member has announced its server since this link was created. */
  wasAnnounced = false
  /** Whether the sender has rejected a message. Events for clients are dropped until its queue drains. */
  isFull = false
  private sent = 0
  /** The value of `sent` after the last message whose loss must be reported. */
  private lastEvent = 0
  private latest: Mark
  /** An earlier mark. It stays until it is confirmed, because a steady flow never confirms the latest mark. */
  private awaited: Mark
  private confirmed: Mark

  constructor(sender: OrderedSender, position: number) {
    this.sender = sender
    this.latest = this.awaited = this.confirmed = { sent: 0, position }
  }

  /** The position up to which the queued and the handled messages account for all events. */
  get position(): number {
    return this.latest.position
  }

  /** Like `position`, but counts only the messages that the member is known to have handled. */
  get confirmedPosition(): number {
    const { handled } = this.sender
    if (handled >= this.latest.sent) return this.latest.position
    return (handled >= this.awaited.sent ? this.awaited : this.confirmed).position
  }

  get hasUnconfirmedEvents(): boolean {
    return this.lastEvent > this.sender.handled
  }

  /** @throws GyreError the errors of `OrderedSender.send` */
  send(parts: readonly Uint8Array[], isEvent: boolean): void {
    for (const part of parts) {
      void this.sender.send(part)
      this.sent++
    }
    if (isEvent) this.lastEvent = this.sent
  }

  /** Records that the messages so far account for all events up to a position. */
  reach(position: number): void {
    const { latest } = this
    this.latest = { sent: this.sent, position }
    const { handled } = this.sender
    if (handled < this.awaited.sent) return
    this.confirmed = handled >= latest.sent ? latest : this.awaited
    this.awaited = this.latest
  }
}
