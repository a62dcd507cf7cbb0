import { utf8Bytes } from '../base/utf8.js'
import {
  isLive,
  LEFT,
  NO_SLOT,
  watchedBy,
  type Endpoint,
  type ProtocolOptions,
  type SwimNode,
  type MemberIndex,
} from '../core/index.js'
import {
  type Conversation,
  type Dialler,
  type Line,
  MESSAGE_MS,
  type Opener,
  type StreamMessage,
} from './messages.js'

/**
 * Keeps an idle stream open to a member. When the member's process is killed, its operating system ends
 * the stream, long before a probe would notice.
 */
class WatchOpener implements Opener {
  readonly openMs: number = MESSAGE_MS
  waitMs: number = MESSAGE_MS
  /** Whether the member has accepted the watch. */
  open = false
  over = false
  private wanted = true
  private line: Line | undefined
  private readonly node: SwimNode
  private readonly id: string

  constructor({ node }: { readonly node: SwimNode }, { id }: { readonly id: string }) {
    this.node = node
    this.id = id
  }

  begin(_now: number, line: Line): void {
    this.line = line
    if (!this.wanted) return line.close()
    line.say({ watch: { target: utf8Bytes(this.id) } })
  }

  receive(now: number, message: StreamMessage | undefined, line: Line): void {
    if (!this.open && this.wanted && message && 'watching' in message) {
      this.open = true
      this.waitMs = Infinity
      return
    }
    // Only a stream that the other side has ended is evidence, not one that we closed, or that carried
    // an unexpected message.
    const hasEnded = this.open && this.wanted && message === undefined
    const member = hasEnded ? liveSlot(this.node, this.id) : NO_SLOT
    if (member !== NO_SLOT) this.node.streamReset(now, member, line.isFinished)
    this.end()
    line.close()
  }

  failed(): void {
    this.end()
  }

  /** Stops watching: the member is no longer ours to watch. */
  drop(): void {
    this.wanted = false
    this.end()
    this.line?.close()
  }

  private end(): void {
    this.open = false
    this.over = true
  }
}

/** Collaborators of all conversations of a member. */
export interface ConversationParts {
  readonly node: SwimNode
  readonly dialler: Dialler
  /** Called before a sync merges a view with another founder and no common member, with its oldest id. */
  readonly metOtherCluster?: ((at: Endpoint, oldest: string) => void) | undefined
}

/**
 * The streams to the members that we watch: see `watchedBy`. One that has ended is opened again within a
 * protocol period.
 */
export class Watches {
  private readonly parts: ConversationParts
  private readonly protocol: ProtocolOptions
  /** Watches by the member's id. */
  private readonly openers = new Map<string, WatchOpener>()
  /** Time at which the members to watch are chosen anew; Infinity: they have not changed. */
  private chooseAt = Infinity
  /** Time at which streams that have ended are opened again. */
  private retryAt = Infinity

  constructor(parts: ConversationParts, protocol: ProtocolOptions) {
    this.parts = parts
    this.protocol = protocol
  }

  /** Members that are watched now. */
  get open(): number {
    return [...this.openers.values()].filter(({ open }) => open).length
  }

  /**
   * Call this when the members have changed: those to watch are then chosen anew within a gossip
   * interval, since a new member may be killed at once.
   */
  changed(now: number): void {
    const { watches, gossipIntervalMs } = this.protocol
    if (watches > 0) this.chooseAt = Math.min(this.chooseAt, now + gossipIntervalMs)
  }

  /** Opens the streams that are due. Call it after each tick of the engine. */
  tick(now: number): void {
    if (this.parts.node.state === LEFT) return this.stop()
    if (now < this.chooseAt && now < this.retryAt) return
    if (now >= this.chooseAt) this.choose()
    this.retryAt = now + this.protocol.periodMs
    for (const [id, opener] of this.openers) if (opener.over) this.dial(id)
  }

  stop(): void {
    this.chooseAt = this.retryAt = Infinity
    for (const opener of this.openers.values()) opener.drop()
    this.openers.clear()
  }

  private choose(): void {
    const { node } = this.parts
    this.chooseAt = Infinity
    const chosen = watchedBy(node.table, node.self, this.protocol.watches)
    const ids = new Set(chosen.map((member) => node.table.id(member)))
    for (const [id, opener] of this.openers) {
      if (ids.has(id)) continue
      opener.drop()
      this.openers.delete(id)
    }
    for (const id of ids) if (!this.openers.has(id)) this.dial(id)
  }

  private dial(id: string): void {
    const { node, dialler } = this.parts
    const member = liveSlot(node, id)
    if (member === NO_SLOT) return
    const opener = new WatchOpener({ node }, { id })
    this.openers.set(id, opener)
    dialler.dial(node.table.endpoint(member), opener)
  }
}

/** The other side: another member watches us, until one of the two processes ends. */
export class WatchAnswerer implements Conversation {
  readonly waitMs: number = Infinity
  /** Called when the watch has ended. */
  private readonly ended: () => void

  constructor({ ended }: { readonly ended: () => void }) {
    this.ended = ended
  }

  receive(_now: number, message: StreamMessage | undefined, line: Line): void {
    if (message && 'watch' in message) return line.say({ watching: {} })
    this.ended()
    line.close()
  }
}

/** A live member's slot in the member table; `NO_SLOT` if there is none. */
function liveSlot({ table }: SwimNode, id: string): MemberIndex {
  const member = table.findId(id)
  return member !== NO_SLOT && isLive(table.word(member)) ? member : NO_SLOT
}
