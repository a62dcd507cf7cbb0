import { GyreError } from '../../base/error.js'
import { utf8Read } from '../../base/utf8.js'
import {
  EVIDENCE,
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
  INITIATOR_TIMEOUT_MS,
  MESSAGE_TIMEOUT_MS,
  type Connection,
  type Conversation,
  type Initiator,
} from './conversation.js'
import type { StreamMessage } from './messages.js'
import type { SeedCluster, StrangerCheck } from './stranger-check.js'

/**
 * Maximum number of pages in one sync. Each page holds about 1 MiB of member records, and any
 * remaining records are transferred by the next sync.
 */
const MAX_PAGES = 256

/** Determines how a sync with a seed treats an unknown cluster. */
export interface SyncPolicy {
  /** True if the user has requested the sync, in which case it is never refused. */
  readonly isExplicit?: boolean | undefined
  /** Called if this process has no peers yet. If it returns true, the sync ends without a change. */
  readonly postpone?: ((cluster: SeedCluster) => boolean) | undefined
  /** Returns whether a cluster with these addresses is the one that this process's seeds describe. */
  readonly isExpected?: ((addresses: ReadonlySet<Endpoint>) => boolean) | undefined
  /** Called when the peer has accepted the connection. */
  readonly onConnected?: (() => void) | undefined
}

/**
 * How a sync has finished:
 *
 * - `accepted`: All pages have been exchanged, or the page limit has been reached.
 * - `closed`: The host has refused the connection, so no process listens on the port.
 * - `late`: A process has accepted the connection, but has not responded in time.
 * - `self`: The address leads to this process.
 * - `failed`: The sync has failed in any other way.
 */
export type SyncOutcome = 'accepted' | 'closed' | 'late' | 'self' | 'failed'

interface SyncOptions extends SyncPolicy {
  readonly strangers?: StrangerCheck | undefined
  readonly to: Endpoint
  /** True if this process is not yet a member and is using the sync to join. */
  readonly joining: boolean
  readonly connectTimeoutMs: number
  /**
   * The ids of the members that are expected at the address `to`. Set this when connecting to a
   * remembered address rather than a configured seed, because another cluster may have reused the
   * address. The sync then continues only if the peer has one of these ids or belongs to this
   * cluster.
   */
  readonly expectedIds?: readonly string[] | undefined
  /** Whether a verified peer receives this member's cluster id even if it has an id already. */
  readonly offersId?: boolean | undefined
  /** Called just before this cluster merges with a separate cluster of the same name. */
  readonly onOtherCluster?: ((at: Endpoint, oldest: string) => void) | undefined
}

/**
 * Compares our membership list with another member's and exchanges the differences, one page at a
 * time. A new process also joins the cluster this way. `AntiEntropy` in lib/membership/core describes the
 * three messages of each page.
 */
export class SyncInitiator implements Initiator {
  readonly connectTimeoutMs: number
  readonly receiveTimeoutMs: number = MESSAGE_TIMEOUT_MS
  /** True once the sync has succeeded or failed. */
  isDone = false
  outcome: SyncOutcome = 'failed'
  /** A `JOIN_REFUSED` or `CLOCK_SKEW` error if either side rejected the sync. */
  refusal: GyreError | undefined
  private readonly node: SwimNode
  private readonly to: Endpoint
  private readonly joining: boolean
  private readonly options: SyncOptions
  /**
   * The member ids that the peer is allowed to have. This field is undefined if the peer is a seed
   * or has already been verified.
   */
  private expectedIds: readonly string[] | undefined
  private pages = 0
  private sentAt = 0

  constructor(node: SwimNode, options: SyncOptions) {
    this.node = node
    this.to = options.to
    this.joining = options.joining
    this.connectTimeoutMs = options.connectTimeoutMs
    this.expectedIds = options.expectedIds
    this.options = options
  }

  begin(now: number, connection: Connection): void {
    this.sentAt = now
    this.options.onConnected?.()
    const offer = this.node.syncOffer(this.joining)
    // Withhold our cluster id (`genesis`) until the peer is verified. Otherwise an unrelated
    // process without a cluster id would adopt our id, and would appear to belong to our cluster in
    // the next sync.
    connection.send({ offer: this.expectedIds === undefined ? offer : { ...offer, genesis: 0 } })
  }

  receive(now: number, message: StreamMessage | undefined, connection: Connection): void {
    const answer = message && 'answer' in message ? message.answer : undefined
    this.refusal = answer && this.refusalOf(now, answer)
    const { node } = this
    // A connection that a proxy closes for lack of a backend ends much sooner than the timeout.
    if (message === undefined && now - this.sentAt >= MESSAGE_TIMEOUT_MS / 2) this.outcome = 'late'
    if (answer === undefined || this.refusal !== undefined) return this.end(connection)
    // A seed address may turn out to be another address of this process, so check whether we have
    // connected to ourselves.
    if (node.isOwn(answer.from)) this.outcome = 'self'
    if (this.outcome === 'self' || this.isStranger(answer)) return this.end(connection)
    const lacksGenesis = this.options.offersId ? answer.genesis !== node.genesis : !answer.genesis
    const owesGenesis = this.expectedIds !== undefined && lacksGenesis && node.genesis !== 0
    this.expectedIds = undefined
    const { strangers, postpone, isExplicit, isExpected } = this.options
    const cluster = postpone && strangers?.seedCluster(now, answer)
    if (cluster && postpone(cluster)) return this.end(connection)
    const meeting = strangers?.judge(now, answer, this.to, !isExplicit, isExpected)
    if (meeting && meeting.conflict.length > 0) {
      connection.send({ close: { records: [], meeting } })
      return this.end(connection)
    }
    if (meeting === undefined) this.detectOtherCluster(answer)
    node.adoptGenesis(answer.genesis)
    strangers?.agree(now, answer.from, answer.genesis, answer)
    const close = {
      ...node.syncClose(now, answer),
      ...(strangers && { ...strangers.origin(now), meeting }),
    }
    const isLast = !(answer.more || owesGenesis) || ++this.pages === MAX_PAGES
    // A joining process announces itself only after it has received the full membership list. It
    // does so before the last message, which would make the peer gossip the record.
    if (isLast && !node.started) node.start(now)
    connection.send({ close })
    if (!isLast) return this.begin(now, connection)
    node.streamResponded(now, node.table.findId(idOf(answer.from)), this.sentAt)
    this.outcome = 'accepted'
    this.end(connection)
  }

  failed(_now: number, evidence: Evidence | undefined): void {
    this.isDone = true
    if (evidence === EVIDENCE.refused) this.outcome = 'closed'
  }

  /**
   * Returns true if we connected to the last known address of a member, but a process from another
   * cluster responded.
   */
  private isStranger({ from, genesis, records }: SyncAnswer): boolean {
    const { node, expectedIds, joining } = this
    if (expectedIds === undefined || expectedIds.includes(idOf(from))) return false
    if (genesis !== 0 && genesis === node.genesis) return false
    // After a restart, we also trust any peer that still has a record with our member id.
    const ownId = node.table.id(node.self)
    return !(joining && records.some((record) => idOf(record) === ownId))
  }

  /**
   * Calls `onOtherCluster` if the peer may belong to a separate cluster that `StrangerCheck` does not
   * recognise, because the peer has moved between the clusters. A
   * different cluster id (`genesis`) is not sufficient proof, because members of the same cluster can
   * disagree on that id. The clusters count as separate only if their membership lists also have no
   * member in common, apart from the peer and this member.
   */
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
    if (oldest !== undefined) this.options.onOtherCluster?.(this.to, idOf(oldest))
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
      return new GyreError(code, `${to} rejected this member (${refusal}): ${reason}`, {
        endpoint: to,
      })
    }
    if (node.isForeign(genesis)) {
      const sentence = 'it belongs to a different cluster with the same name; check the seeds'
      return new GyreError(
        'JOIN_REFUSED',
        `refusing to sync with ${to} (FOREIGN_GENESIS): ${sentence}`,
        {
          endpoint: to,
        },
      )
    }
    const aheadSeconds = node.secondsAhead(now, from)
    if (aheadSeconds <= 0) return undefined
    const days = Math.ceil(1 + aheadSeconds / 86_400)
    return new GyreError(
      'CLOCK_SKEW',
      `the clock of ${to} is ${days} days ahead of this member's; synchronise the clocks, preferably with NTP`,
    )
  }
}

function idOf({ id }: MemberRecord): string {
  return utf8Read(id, 0, id.length)
}

/** Responds to each sync offer with one page of member records. */
export class SyncResponder implements Conversation {
  readonly receiveTimeoutMs: number = INITIATOR_TIMEOUT_MS
  private readonly node: SwimNode
  private readonly strangers: StrangerCheck | undefined
  private pages = 0
  /** The initiator, and the time at which the last page was sent to it. */
  private peer: MemberRecord | undefined
  private sentAt = 0
  /** The initiator's cluster id, which applies only once the initiator has accepted the sync. */
  private peerGenesis = 0

  constructor(node: SwimNode, strangers?: StrangerCheck) {
    this.node = node
    this.strangers = strangers
  }

  receive(now: number, message: StreamMessage | undefined, connection: Connection): void {
    if (message && 'offer' in message && this.pages++ < MAX_PAGES) {
      const answer = this.node.syncAnswer(now, message.offer)
      this.peer = message.offer.from
      this.peerGenesis = message.offer.genesis
      this.sentAt = now
      const isAccepted = answer.refusal === ''
      const extras = isAccepted && this.strangers?.describe(now, message.offer, answer)
      connection.send({ answer: { ...answer, ...extras } })
      if (!isAccepted) connection.close()
    } else if (message && 'close' in message) {
      const { node, strangers } = this
      const peer = this.peer as MemberRecord
      const { meeting } = message.close
      if (meeting) strangers?.accept(meeting, peer)
      if (meeting && meeting.conflict.length > 0) return connection.close()
      strangers?.agree(now, peer, this.peerGenesis, message.close)
      node.syncFinish(now, message.close)
      node.streamResponded(now, node.table.find(peer.id, 0, peer.id.length), this.sentAt)
    } else connection.close()
  }
}
