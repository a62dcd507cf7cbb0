import type { Endpoint } from '../base/endpoint.js'
import { utf8Bytes } from '../base/utf8.js'
import type { MemberIndex, ProtocolOptions, SwimNode } from '../core/index.js'
import { isAddressedToUs, type Conversation, type Dialer } from './conversation.js'
import { CrashWatches, WatchResponder } from './crash-watches.js'
import { KeyChangeResponder, type ChangeKeys } from './key-change.js'
import type { StreamMessage } from './messages.js'
import { PingInitiator, PingResponder } from './ping.js'
import { SyncInitiator, SyncResponder } from './sync.js'

/** Maximum of stream pings at a time. Further ones are not sent: relays probe the target as well. */
const MAX_PINGS = 8
/** Members that may watch us at one time; further ones are turned away. */
const MAX_WATCHERS = 64

/** Collaborators of all conversations of a member. */
interface ConversationDeps {
  readonly node: SwimNode
  readonly dialer: Dialer
  /** Called before a sync merges a view with another founder and no common member, with its oldest id. */
  readonly onOtherCluster?: ((at: Endpoint, oldest: string) => void) | undefined
}

/**
 * The protocol's conversations with other members over streams, with a limit for each kind:
 *
 *     Outbox.streamPing ──► ping   ┐
 *     Outbox.sync ────────► repair ├──► Dialler: opens a stream, drives the conversation
 *     members change ─────► watches┘
 *     a stream has come in, and its first message ──► answerer ──► its driver does the same
 */
export class ConversationManager {
  readonly watches: CrashWatches
  private readonly protocol: ProtocolOptions
  private pings: PingInitiator[] = []
  private repairing: SyncInitiator | undefined
  private watchers = 0
  private readonly deps: ConversationDeps

  constructor(deps: ConversationDeps, protocol: ProtocolOptions) {
    this.deps = deps
    this.protocol = protocol
    this.watches = new CrashWatches(deps.node, deps.dialer, protocol)
  }

  /** Implements `Outbox.streamPing`: pings a member over a stream. */
  ping(member: MemberIndex, sequence: number): void {
    this.pings = this.pings.filter(({ isDone: over }) => !over)
    if (this.pings.length === MAX_PINGS) return
    const { node, dialer } = this.deps
    const { table } = node
    const { relayBudgetMs } = this.protocol
    const target = utf8Bytes(table.id(member))
    const initiator = new PingInitiator(node, dialer, member, { sequence, target }, relayBudgetMs)
    this.pings.push(initiator)
    dialer.dial(table.endpoint(member), initiator, table.id(member))
  }

  /** Implements `Outbox.sync`: repairs what differs between our view and a member's, one sync at a time. */
  repair(member: MemberIndex): void {
    if (this.repairing?.isDone === false) return
    const { table } = this.deps.node
    const to = table.endpoint(member)
    const connectTimeoutMs = 2 * this.protocol.periodMs
    const id = table.id(member)
    this.repairing = new SyncInitiator(this.deps.node, {
      onOtherCluster: this.deps.onOtherCluster,
      to,
      joining: false,
      connectTimeoutMs,
      expectedIds: [id],
    })
    this.deps.dialer.dial(to, this.repairing, id)
  }

  /**
   * The conversation that answers a stream opened by another process, chosen by its first message. The
   * caller then passes that message to it. Undefined: there is no answer to this message, it is meant
   * for another member, or too many members watch us.
   */
  createResponder(first: StreamMessage, changeKeys: ChangeKeys): Conversation | undefined {
    const { node } = this.deps
    if (!node.started) return undefined
    if ('offer' in first) return new SyncResponder(node)
    if ('ping' in first && isAddressedToUs(node, first.ping.target)) return new PingResponder(node)
    if (
      'watch' in first &&
      isAddressedToUs(node, first.watch.target) &&
      this.watchers < MAX_WATCHERS
    ) {
      this.watchers++
      return new WatchResponder(() => void this.watchers--)
    }
    return 'keyChange' in first ? new KeyChangeResponder(node, changeKeys) : undefined
  }
}
