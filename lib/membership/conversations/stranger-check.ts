import { parseEndpoint, readEndpoint } from '../../base/endpoint.js'
import { utf8Bytes, utf8Read } from '../../base/utf8.js'
import {
  isLive,
  NO_MEMBER,
  type Endpoint,
  type MemberIndex,
  type MemberRecord,
  type SwimNode,
  type SyncAnswer,
  type SyncOffer,
} from '../core/index.js'
import { ClusterIdAgreement } from './cluster-id-agreement.js'
import { NO_BYTES } from './conversation.js'
import type { AnswerExtras, ClusterOrigin, Meeting } from './messages.js'

/** A cluster is established at this age. */
const ESTABLISHED_MS = 30_000
/** Reports shorten a longer id, which only a malformed message can contain. */
const MAX_ID_BYTES = 128

/** Describes a sync between two established clusters that have no member in common. */
export interface StrangerMeeting {
  /** The id of the member that has started the sync, and the address that this member has used. */
  readonly by: string
  readonly address: Endpoint
  /** The number of live members in the other cluster. */
  readonly members: number
  /** The id that is live in both clusters, if the sync was refused. */
  readonly conflict: string | undefined
}

export interface StrangerObserver {
  /** Whether this member has had other seeds since it started. */
  expectsPeers(): boolean
  met(meeting: StrangerMeeting): void
}

/** The established cluster of a seed, as seen by a process that has no peers yet. */
export interface SeedCluster {
  /** The addresses of the cluster's members, including the departed members. */
  readonly addresses: ReadonlySet<Endpoint>
  /** The address of the live member that has this process's id, if there is such a member. */
  readonly predecessor: Endpoint | undefined
}

/**
 * Recognises a sync between two established clusters of the same name, which a reused address can
 * cause. A merge would end one of each two members that have the same id, so it is refused if an id
 * is live in both clusters.
 *
 * The two sides of a partition must always merge. They still list each other's members at the same
 * addresses, if only as departed, or they have the same cluster id. Different cluster ids prove
 * nothing, because members that meet late keep different ids.
 */
export class StrangerCheck {
  /** When the cluster started, on the engine's clock, which starts with this member. */
  private foundedAt = 0
  readonly ids: ClusterIdAgreement
  private readonly node: SwimNode
  private readonly observer: StrangerObserver

  constructor(node: SwimNode, observer: StrangerObserver) {
    this.node = node
    this.observer = observer
    this.ids = new ClusterIdAgreement(node)
  }

  /** Returns the cluster's age, up to the age at which a cluster is established. */
  ageMs(now: number): number {
    return Math.min(ESTABLISHED_MS, Math.floor(now - this.foundedAt))
  }

  origin(now: number): ClusterOrigin {
    return { ageMs: this.ageMs(now), isIdRestored: this.ids.isRestored }
  }

  /**
   * Agrees with a peer on the cluster's id and age after a sync. An established cluster keeps its id,
   * and a young cluster ignores an id from a snapshot, because a visitor's snapshot can contain the id
   * of another cluster.
   *
   * Incarnations would not show the age, because they depend on the peer's clock, and rise with each
   * change of the metadata.
   */
  agree(now: number, peer: MemberRecord, genesis: number, origin: ClusterOrigin): void {
    const { ageMs = 0, isIdRestored } = origin
    if (this.ageMs(now) < ESTABLISHED_MS)
      this.ids.synced(now, textOf(peer.id), isIdRestored ? 0 : genesis, ageMs >= ESTABLISHED_MS)
    this.foundedAt = Math.min(this.foundedAt, now - ageMs)
  }

  /** Returns what the responder adds to its answer, so that the initiator can compare the lists. */
  describe(now: number, offer: SyncOffer, answer: SyncAnswer): AnswerExtras {
    const { node } = this
    const origin = this.origin(now)
    if (this.ageMs(now) < ESTABLISHED_MS || this.isRelated(offer.genesis, [offer.from]))
      return origin
    // An answer omits the buckets with equal hashes, and the hashes cover neither addresses nor
    // departed members.
    const sent = new Set(answer.records.map((record) => this.find(record)))
    const omitted = Array.from({ length: node.table.bound }, (_, member) => member as MemberIndex)
      .filter((member) => node.table.has(member) && !sent.has(member))
      .map((member) => Object.assign(node.recordOf(member), { meta: NO_BYTES, proof: NO_BYTES }))
    return { ...origin, list: { omitted, isWaiting: this.isWaiting } }
  }

  /** Returns the responder's cluster if it is established, and if this process belongs to none. */
  seedCluster(now: number, answer: SyncAnswer & AnswerExtras): SeedCluster | undefined {
    const { node } = this
    if (!answer.list || node.liveCount > 1 || this.ageMs(now) === ESTABLISHED_MS) return undefined
    const records = recordsOf(answer, answer.list.omitted)
    const own = records.find((record) => this.find(record) === node.self && isLive(record.word))
    return { addresses: new Set(records.map(addressOf)), predecessor: own && addressOf(own) }
  }

  /**
   * Compares the two lists on the initiator. If they belong to strangers, reports the meeting, and
   * returns it for the responder. The sync must end if the result has a `conflict`.
   */
  judge(
    now: number,
    answer: SyncAnswer & AnswerExtras,
    address: Endpoint,
    mayRefuse: boolean,
    isExpected?: (addresses: ReadonlySet<Endpoint>) => boolean,
  ): Meeting | undefined {
    const { table, self, liveCount } = this.node
    if (!answer.list || this.ageMs(now) < ESTABLISHED_MS) return undefined
    const records = recordsOf(answer, answer.list.omitted)
    if (this.isRelated(answer.genesis, records)) return undefined
    // A replacement that has been cut off since its start has no list in common with its cluster.
    if (this.isWaiting && isExpected?.(new Set(records.map(addressOf)))) return undefined
    const live = records.filter(({ word }) => isLive(word))
    const isLiveHere = (member: MemberIndex): boolean =>
      member !== NO_MEMBER && isLive(table.word(member))
    const rival = mayRefuse ? live.map((record) => this.find(record)).find(isLiveHere) : undefined
    // A member that has only been waiting for its seeds joins late, which is not a merge of clusters.
    if (rival === undefined && (answer.list.isWaiting || this.isWaiting)) return undefined
    const conflict = rival === undefined ? undefined : table.id(rival)
    this.observer.met({ by: table.id(self), address, members: live.length, conflict })
    return { address, members: liveCount, conflict: utf8Bytes(conflict ?? '') }
  }

  /** Reports on the responder what the initiator `from` has found. */
  accept({ address, members, conflict }: Meeting, from: MemberRecord): void {
    let parsed: Endpoint
    try {
      parsed = parseEndpoint(address)
    } catch {
      return void this.node.counters.refusedBounds++
    }
    const by = textOf(from.id)
    this.observer.met({ by, address: parsed, members, conflict: textOf(conflict) || undefined })
  }

  private get isWaiting(): boolean {
    return this.node.table.size === 1 && this.observer.expectsPeers()
  }

  private isRelated(genesis: number, records: readonly MemberRecord[]): boolean {
    const { table } = this.node
    if (genesis !== 0 && genesis === this.node.genesis) return true
    return records.some((record) => {
      const [member, { endpoint }] = [this.find(record), record]
      return member !== NO_MEMBER && table.sameEndpoint(member, endpoint, 0, endpoint.length)
    })
  }

  private find({ id }: MemberRecord): MemberIndex {
    return this.node.table.find(id, 0, id.length)
  }
}

/** Returns the responder's whole list. A record without an address comes from its archive. */
function recordsOf({ records }: SyncAnswer, omitted: readonly MemberRecord[]): MemberRecord[] {
  return [...records, ...omitted].filter(({ endpoint }) => endpoint.length > 0)
}

function addressOf({ endpoint }: MemberRecord): Endpoint {
  return readEndpoint(endpoint, 0, endpoint.length)
}

function textOf(bytes: Uint8Array): string {
  return utf8Read(bytes, 0, Math.min(bytes.length, MAX_ID_BYTES))
}
