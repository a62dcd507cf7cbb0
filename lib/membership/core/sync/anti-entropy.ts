import { ENDPOINT_BYTES_MAX } from '../../../base/endpoint.js'
import { utf8Bytes, utf8Read } from '../../../base/utf8.js'
import {
  FROM_GOSSIP,
  FROM_SYNC,
  type Membership,
  type UpdateSource,
} from '../membership/membership.js'
import { PROOF_BYTES } from '../membership/member-signature-verifier.js'
import type { EngineOptions } from '../options/protocol-options.js'
import { emptyUpdate, isValidUpdate, type UpdateView } from '../packets/packet-reader.js'
import type { WireVersions } from '../packets/wire-constants.js'
import type { Counters } from '../telemetry/counters.js'
import { MAX_ID_BYTES, type MemberIndex } from '../view/member-directory.js'
import { MAX_META_BYTES, type MemberTable } from '../view/member-table.js'
import {
  FAULTY,
  incarnationOf,
  isLive,
  outranks,
  stateOf,
  wordOf,
  type Word,
} from '../view/status-word.js'
import { bucketHashes, bucketOf, BUCKETS } from '../view/view-hash.js'
import type {
  MemberRecord,
  SyncAnswer,
  SyncClose,
  SyncOffer,
  SyncRefusal,
} from './sync-messages.js'

/**
 * Target size of one sync message. Records, or whole buckets of records, are added until this size
 * is exceeded.
 */
const PAGE_BYTES = 1_048_576
/** Encoded size of the tags, length prefixes and numeric fields of one record. */
const RECORD_BYTES = 24

/**
 * Scratch buffer for the record being merged. All engines in the process share it, which is safe
 * because merging is never re-entered.
 */
const scratch = new Uint8Array(MAX_ID_BYTES + ENDPOINT_BYTES_MAX + MAX_META_BYTES + PROOF_BYTES)
const NO_BYTES = new Uint8Array(0)
const view = emptyUpdate()

interface AntiEntropyDeps {
  readonly options: EngineOptions
  readonly label: number
  readonly cluster: string
  readonly versions: WireVersions
  readonly self: MemberIndex
  readonly table: MemberTable
  readonly membership: Membership
  readonly counters: Counters
}

/**
 * Reconciles the membership lists of two members over TCP. Members are grouped into buckets by id
 * hash, and only the records in buckets with different hashes are exchanged:
 *
 *    initiator                                    responder
 *    offer()   ── bucket hashes ───────────────►  answer()
 *    close()   ◄─ records in differing buckets ─
 *              ── missing records, own record ─►  finish()
 *
 * A new process joins with the same three messages. The responder adds it only after the last
 * message, by which time the new process knows the whole cluster.
 */
export class AntiEntropy {
  /**
   * The cluster id, which is a random number chosen by the member that founded the cluster. The
   * value is 0 until this member has learned the id.
   */
  genesis = 0
  private readonly deps: AntiEntropyDeps

  constructor(deps: AntiEntropyDeps) {
    this.deps = deps
  }

  /** Creates the first message of a sync. `joining` is true if this process is not yet a member. */
  offer(joining: boolean): SyncOffer {
    const { counters, self, table, label, cluster, versions } = this.deps
    counters.syncsOpened++
    return {
      label: label >>> 0,
      version: versions.least,
      versionMost: versions.most,
      cluster,
      from: this.record(self),
      joining,
      genesis: this.genesis,
      // A new process sends all-zero hashes so that it receives every live record, including any
      // older record with its own id.
      buckets: joining && table.size === 1 ? new Uint8Array(8 * BUCKETS) : bucketHashes(table),
    }
  }

  /**
   * Creates the second message of a sync, which either rejects the offer or contains the records in
   * the buckets that differ.
   */
  answer(now: number, offer: SyncOffer): SyncAnswer {
    const refused = this.refusalOf(now, offer)
    const { counters, self, table } = this.deps
    const ours = { from: this.record(self), genesis: this.genesis }
    if (refused !== undefined) {
      const [refusal, reason] = refused
      return { refusal, reason, ...ours, differing: NO_BYTES, records: [], more: false }
    }
    counters.syncsAnswered++
    const differing = differingBuckets(bucketHashes(table), offer.buckets)
    const { records, more } = this.page(differing)
    if (offer.joining) records.push(...this.predecessorOf(offer.from, differing))
    records.push(...this.archivedVerdicts([offer.from]))
    return { refusal: '', reason: '', ...ours, differing, records, more }
  }

  /**
   * Returns the record of an earlier process that a joining process must outrank, unless that record
   * is in one of the `sent` buckets. The hashes do not cover departed members. Without this record,
   * peers would ignore the new process until it had refuted the departure.
   */
  private predecessorOf(joiner: MemberRecord, sent: Uint8Array): MemberRecord[] {
    const { table } = this.deps
    const member = this.find(joiner)
    if (member < 0 || outranks(joiner.word | 0, table.word(member))) return []
    return this.membersIn(sent).includes(member) ? [] : [this.record(member)]
  }

  /**
   * Merges the peer's records and creates the third message of a sync, which contains the records
   * that the peer lacks. Do not call this if the peer rejected the offer.
   */
  close(now: number, answer: SyncAnswer): SyncClose {
    const known = new Map<MemberIndex, Word>()
    for (const record of answer.records) {
      this.merge(now, record, FROM_SYNC)
      known.set(this.find(record), record.word | 0)
    }
    this.merge(now, answer.from, FROM_GOSSIP)
    const { membership, self, table } = this.deps
    // A joining process withholds its own record until it has received the last page of members.
    if (answer.more && !membership.own.announced) return { records: [] }
    const missing = this.membersIn(answer.differing).filter(
      (member) => member !== self && known.get(member) !== table.word(member),
    )
    const records = this.archivedVerdicts(answer.records)
    let bytes = 0
    for (const member of missing) {
      if (bytes > PAGE_BYTES) break
      records.push(this.record(member))
      bytes += bytesOf(records.at(-1) as MemberRecord)
    }
    return { records: [...records, this.record(self)] }
  }

  /**
   * Merges the third message of a sync. The last record in the message describes the initiator
   * itself, and is the only record that we gossip.
   */
  finish(now: number, close: SyncClose): void {
    const last = close.records.length - 1
    close.records.forEach((record, i) =>
      this.merge(now, record, i === last ? FROM_GOSSIP : FROM_SYNC),
    )
  }

  /** Returns a member's record in the format used by syncs. */
  record(member: MemberIndex): MemberRecord {
    const { table } = this.deps
    const endpoint = new Uint8Array(table.endpointLength(member))
    table.copyEndpoint(member, endpoint, 0)
    const id = utf8Bytes(table.id(member))
    const word = table.word(member) >>> 0
    const degraded = table.degraded(member)
    const proof = table.proofs?.of(member, stateOf(word)) ?? NO_BYTES
    return { word, id, endpoint, meta: table.meta(member), accuser: 0, degraded, proof }
  }

  /** Merges one record. An invalid record is counted and ignored. */
  merge(now: number, record: MemberRecord, source: UpdateSource): void {
    const update = viewOf(record)
    if (update === undefined) this.deps.counters.refusedBounds++
    else this.deps.membership.merge(now, update, scratch, source)
  }

  /**
   * Finds members that the peer lists as live but for which we have a newer archived tombstone, and
   * returns a `faulty` record for each. A member that is still running can then refute its record.
   * The records never use the state `left`, because that state requires a signature.
   */
  private archivedVerdicts(records: readonly MemberRecord[]): MemberRecord[] {
    const { tombstones } = this.deps.membership
    if (tombstones.archived === 0) return []
    return records.flatMap((record) => {
      const word = tombstones.findOutranking(utf8Read(record.id, 0, record.id.length), record.word)
      if (word === undefined || !isLive(record.word)) return []
      const verdict = wordOf(incarnationOf(word), FAULTY) >>> 0
      return [{ ...record, word: verdict, endpoint: NO_BYTES, meta: NO_BYTES, proof: NO_BYTES }]
    })
  }

  private isAuthentic(record: MemberRecord): boolean {
    const update = viewOf(record)
    if (update === undefined) return true
    return this.deps.membership.isAuthentic(this.find(record), update, scratch)
  }

  /**
   * Returns true if a peer with this cluster id belongs to another cluster and must be rejected.
   */
  isForeign(genesis: number): boolean {
    const known = genesis !== 0 && this.genesis !== 0
    const { foreignGenesis } = this.deps.options
    return foreignGenesis === 'refuse' && known && genesis !== this.genesis
  }

  /**
   * Validates a sync offer. Returns an error code and a message if the offer must be rejected, and
   * undefined otherwise.
   */
  private refusalOf(now: number, offer: SyncOffer): readonly [SyncRefusal, string] | undefined {
    const { membership, table, label, cluster, versions } = this.deps
    const { least, most } = versions
    const theirMost = Math.max(offer.version, offer.versionMost)
    if (offer.version > most || theirMost < least) {
      const theirs = `${offer.version}…${theirMost}`
      return [
        'VERSION_MISMATCH',
        `no common wire protocol version: the peer supports ${least}…${most} and this member supports ${theirs}; upgrade the older member`,
      ]
    }
    if ((offer.label | 0) !== label) {
      const names = `${JSON.stringify(cluster)}, got ${JSON.stringify(offer.cluster)}`
      return ['CLUSTER_MISMATCH', `expected the cluster ${names}`]
    }
    if (this.isForeign(offer.genesis)) {
      return [
        'FOREIGN_GENESIS',
        `the peer belongs to a different cluster that is also named ${JSON.stringify(cluster)}; check the seeds`,
      ]
    }
    if (!this.isAuthentic(offer.from)) {
      return [
        'BAD_IDENTITY',
        "this member's record is unsigned, or is not signed with the key that the cluster expects for its id",
      ]
    }
    if (offer.buckets.length !== 8 * BUCKETS) {
      return ['BAD_REQUEST', `expected ${8 * BUCKETS} bytes of bucket hashes`]
    }
    const ahead = incarnationOf(offer.from.word) - membership.clock.maxIncarnation(now)
    if (ahead > 0) {
      const days = Math.ceil(1 + ahead / 86_400)
      return [
        'CLOCK_SKEW',
        `this member's time-based incarnation number is ${days} days ahead of the peer's clock; check the clocks of both hosts`,
      ]
    }
    const full = table.full && membership.tombstones.size === 0
    if (offer.joining && full && this.find(offer.from) < 0) {
      return [
        'MEMBERS_MAX',
        `the cluster has reached its limit of ${table.size} members; raise membersMax`,
      ]
    }
    return undefined
  }

  private find(record: MemberRecord): MemberIndex {
    return this.deps.table.find(record.id, 0, record.id.length)
  }

  /**
   * Returns up to one page of records from the buckets that are set in the bitmap, in table order.
   * It clears the bits of any buckets that are deferred to the next page.
   */
  private page(buckets: Uint8Array): { records: MemberRecord[]; more: boolean } {
    const all = this.membersIn(buckets).map((member) => {
      return { bucket: bucketOf(this.deps.table.hash(member)), record: this.record(member) }
    })
    const bytes = new Float64Array(BUCKETS)
    for (const { bucket, record } of all) bytes[bucket] += bytesOf(record)
    let end = 0
    for (let sum = 0; end < BUCKETS && sum <= PAGE_BYTES; end++) sum += bytes[end]
    let more = false
    for (let bucket = end; bucket < BUCKETS; bucket++) {
      more ||= (buckets[bucket >> 3] & (1 << (bucket & 7))) !== 0
      buckets[bucket >> 3] &= ~(1 << (bucket & 7))
    }
    const page = all.filter(({ bucket }) => bucket < end)
    return { records: page.map(({ record }) => record), more }
  }

  /** Returns the members whose buckets are set in the bitmap. */
  private membersIn(buckets: Uint8Array): MemberIndex[] {
    const members: MemberIndex[] = []
    const { table } = this.deps
    for (let member = 0; member < table.bound; member++) {
      if (!table.has(member)) continue
      const bucket = bucketOf(table.hash(member))
      if ((buckets[bucket >> 3] & (1 << (bucket & 7))) !== 0) members.push(member)
    }
    return members
  }
}

/**
 * Copies a record into `scratch` and returns it as an `UpdateView`, so that it can be merged like
 * an update from a datagram. Returns undefined if the record is invalid.
 */
function viewOf(record: MemberRecord): UpdateView | undefined {
  if (!fits(record)) return undefined
  const { id, endpoint, meta, proof } = record
  scratch.set(id, 0)
  scratch.set(endpoint, id.length)
  if (meta.length > 0) scratch.set(meta, id.length + endpoint.length)
  view.word = record.word | 0
  view.idLength = id.length
  view.endpointOffset = id.length
  view.endpointLength = endpoint.length
  view.metaOffset = id.length + endpoint.length
  view.metaLength = meta.length
  view.proofOffset = view.metaOffset + meta.length
  view.proofLength = proof.length
  if (proof.length > 0) scratch.set(proof, view.proofOffset)
  view.accuser = record.accuser | 0
  view.degraded = record.degraded ? 1 : 0
  return isValidUpdate(view, scratch) ? view : undefined
}

/** Returns true if the record fits into `scratch`. */
function fits({ id, endpoint, meta, proof }: MemberRecord): boolean {
  const address = endpoint.length <= ENDPOINT_BYTES_MAX && meta.length <= MAX_META_BYTES
  return address && id.length <= MAX_ID_BYTES && proof.length <= PROOF_BYTES
}

function bytesOf({ id, endpoint, meta, proof }: MemberRecord): number {
  return id.length + endpoint.length + meta.length + proof.length + RECORD_BYTES
}

/** Compares two arrays of 8-byte bucket hashes, and returns a bitmap of the buckets that differ. */
function differingBuckets(ours: Uint8Array, theirs: Uint8Array): Uint8Array {
  const bits = new Uint8Array(BUCKETS >> 3)
  for (let i = 0; i < ours.length; i++) {
    if (ours[i] !== theirs[i]) bits[i >> 6] |= 1 << ((i >> 3) & 7)
  }
  return bits
}
