import { GyreError } from '../base/error.js'
import { utf8Read } from '../base/utf8.js'
import {
  incarnationOf,
  isLive,
  NO_MEMBER,
  type Endpoint,
  type Evidence,
  type MemberRecord,
  type SwimNode,
  type SyncAnswer,
} from '../core/index.js'
import {
  MESSAGE_TIMEOUT_MS,
  type Connection,
  type Conversation,
  type Initiator,
} from './conversation.js'
import type { StreamMessage } from './messages.js'

/** Maximum of pages in one sync, about 1 MiB each; the rest comes with the next sync. */
const MAX_PAGES = 256

interface SyncOptions {
  readonly to: Endpoint
  /** Whether we are no member yet, and want to be let in. */
  readonly joining: boolean
  readonly connectTimeoutMs: number
  /**
   * Set if the address is remembered rather than a seed, so that another cluster may have reused it.
   * The sync continues only with one of these members, or with another peer of this cluster.
   */
  readonly expectedIds?: readonly string[] | undefined
  /** Called before two clusters merge. */
  readonly onOtherCluster?: ((at: Endpoint, oldest: string) => void) | undefined
}

/**
 * Compares our view with another member's and repairs what differs, page by page. A process also joins
 * the cluster this way. For the three messages of each page see `Sync` in lib/core.
 */
export class SyncInitiator implements Initiator {
  readonly connectTimeoutMs: number
  readonly receiveTimeoutMs: number = MESSAGE_TIMEOUT_MS
  /** Whether it has ended, well or not. */
  isDone = false
  /** Whether it has succeeded: with all pages, or the first `PAGES_MAX` of them. */
  hasSucceeded = false
  /** Error of the side that refused the sync: `JOIN_REFUSED` or `CLOCK_SKEW`. */
  refusal: GyreError | undefined
  private readonly node: SwimNode
  private readonly to: Endpoint
  private readonly joining: boolean
  private readonly onOtherCluster: SyncOptions['onOtherCluster']
  /** Undefined for a seed, and once the peer has been verified. */
  private expectedIds: readonly string[] | undefined
  private pages = 0

  constructor(node: SwimNode, options: SyncOptions) {
    this.node = node
    this.to = options.to
    this.joining = options.joining
    this.connectTimeoutMs = options.connectTimeoutMs
    this.expectedIds = options.expectedIds
    this.onOtherCluster = options.onOtherCluster
  }

  begin(_now: number, connection: Connection): void {
    const offer = this.node.syncOffer(this.joining)
    // A stranger without a genesis would adopt ours, and then pass the next verification.
    connection.send({ offer: this.expectedIds === undefined ? offer : { ...offer, genesis: 0 } })
  }

  receive(now: number, message: StreamMessage | undefined, connection: Connection): void {
    const answer = message && 'answer' in message ? message.answer : undefined
    this.refusal = answer && this.refusalOf(now, answer)
    const { node } = this
    const isOver = answer === undefined || this.refusal !== undefined
    // A seed may lead back to ourselves, by another address than we know.
    if (isOver || node.isOwn(answer.from) || this.isStranger(answer)) return this.end(connection)
    const owesGenesis = this.expectedIds !== undefined && answer.genesis === 0 && node.genesis !== 0
    this.expectedIds = undefined
    this.detectOtherCluster(answer)
    node.adoptGenesis(answer.genesis)
    connection.send({ close: node.syncClose(now, answer) })
    const isLast = !(answer.more || owesGenesis) || ++this.pages === MAX_PAGES
    if (!isLast) return this.begin(now, connection)
    // A joiner announces itself only now, when it knows the other members.
    if (!node.started) node.start(now)
    this.hasSucceeded = true
    this.end(connection)
  }

  failed(_now: number, _evidence: Evidence | undefined): void {
    this.isDone = true
  }

  /** Whether a process of another cluster has answered at a remembered address. */
  private isStranger({ from, genesis, records }: SyncAnswer): boolean {
    const { node, expectedIds, joining } = this
    if (expectedIds === undefined || expectedIds.includes(idOf(from))) return false
    if (genesis !== 0 && genesis === node.genesis) return false
    // A restarted member is also recognised by the peers that remember its previous process.
    const ownId = node.table.id(node.self)
    return !(joining && records.some((record) => idOf(record) === ownId))
  }

  /** Founders also differ within one cluster, so a third member that both sides know rules out a merger. */
  private detectOtherCluster({ from, genesis, records }: SyncAnswer): void {
    const { node } = this
    const { table, self } = node
    if (node.liveCount === 1 || genesis === node.genesis) return
    const answerer = table.find(from.id, 0, from.id.length)
    let oldest: MemberRecord | undefined
    for (const record of records) {
      const { id, endpoint, word } = record
      const member = table.find(id, 0, id.length)
      if (member === NO_MEMBER) {
        const isOlder = oldest === undefined || incarnationOf(word) < incarnationOf(oldest.word)
        if (isLive(word) && isOlder) oldest = record
      } else if (
        member !== self &&
        member !== answerer &&
        table.sameEndpoint(member, endpoint, 0, endpoint.length)
      )
        return
    }
    if (oldest !== undefined) this.onOtherCluster?.(this.to, idOf(oldest))
  }

  private end(connection: Connection): void {
    this.isDone = true
    connection.close()
  }

  private refusalOf(now: number, answer: SyncAnswer): GyreError | undefined {
    const { node, to } = this
    const { refusal, reason, from, genesis } = answer
    if (refusal !== '') {
      const code = refusal === 'CLOCK_SKEW' ? 'CLOCK_SKEW' : 'JOIN_REFUSED'
      return new GyreError(code, `${to} refused us (${refusal}): ${reason}`, { endpoint: to })
    }
    if (node.isForeign(genesis)) {
      const sentence = 'it belongs to another cluster of the same name'
      return new GyreError('JOIN_REFUSED', `${to} is refused (FOREIGN_GENESIS): ${sentence}`, {
        endpoint: to,
      })
    }
    const aheadSeconds = node.secondsAhead(now, from)
    if (aheadSeconds <= 0) return undefined
    const days = Math.ceil(1 + aheadSeconds / 86_400)
    return new GyreError('CLOCK_SKEW', `the clock of ${to} is ${days} days ahead of this member's`)
  }
}

function idOf({ id }: MemberRecord): string {
  return utf8Read(id, 0, id.length)
}

/** Answers the offers of a sync, each with a page. */
export class SyncResponder implements Conversation {
  readonly receiveTimeoutMs: number = MESSAGE_TIMEOUT_MS
  private readonly node: SwimNode
  private pages = 0

  constructor(node: SwimNode) {
    this.node = node
  }

  receive(now: number, message: StreamMessage | undefined, connection: Connection): void {
    if (message && 'offer' in message && this.pages++ < MAX_PAGES) {
      const answer = this.node.syncAnswer(now, message.offer)
      connection.send({ answer })
      if (answer.refusal !== '') connection.close()
    } else if (message && 'close' in message) this.node.syncFinish(now, message.close)
    else connection.close()
  }
}
