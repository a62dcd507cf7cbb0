import { type Runtime, sleep } from '../../runtime/index.js'
import * as codec from '../../wire/index.js'
import { type Member, isLiveMember } from '../members/member.js'
import type { MemberRoster } from '../members/member-roster.js'
import type { Messenger } from '../messages/messenger.js'
import type { BroadcastBuffer, SequenceDeduplicator } from './broadcast-buffer.js'

/** The internal topic on which a member that has returned learns which broadcasts it should have. */
const SENT_TOPIC = 'sent-broadcasts'
/** The time that gossip and repairs get to fill a gap. The report of an ordered broadcast comes earlier. */
const GAP_TIMEOUT_MS = 12_000
/** Retries are needed because the member that has returned may still treat this member as faulty. */
const MAX_ATTEMPTS = 10
const RETRY_DELAY_MS = 1_000
const NO_BYTES = new Uint8Array(0)

/** The broadcasts of one process whose numbers are above `after`, up to and including `sequence`. */
type Range = Required<Pick<codec.Broadcast, 'origin' | 'run' | 'after' | 'sequence'>>

/** The latest broadcast of another member. */
interface Latest extends Pick<Range, 'run' | 'sequence'> {
  readonly arrivedAt: number
}

/** The numbers of one process that must have arrived when its timer fires, and when it fires again. */
interface Check {
  readonly origin: string
  after: number
  due: number
  next: number
  cancel: () => void
}

interface BroadcastLossDetectorDeps {
  readonly id: string
  readonly runtime: Runtime
  readonly roster: Pick<MemberRoster, 'get' | 'isKnown' | 'isLive' | 'seen'>
  readonly messenger: Pick<Messenger, 'callInternal' | 'handlers'>
  readonly broadcasts: Pick<BroadcastBuffer, 'arrivedFrom' | 'latest'>
  readonly isPlausibleRun: (run: number) => boolean
  /** Fetches the broadcasts that a peer still retains. */
  readonly fetchMissed: (from: string) => void
  readonly lost: (origin: string) => void
}

/**
 * Reports the broadcasts that this member should have received, and that no repair has delivered. A later
 * broadcast of the same sender reveals most gaps. It cannot reveal the loss of a sender's first or last
 * broadcasts, so a member also tells a process what was sent to it if that process returns from an outage, or
 * if a delivery to it has failed.
 */
export class BroadcastLossDetector {
  private readonly deps: BroadcastLossDetectorDeps
  /** The position of this member's own broadcasts when it first saw the process of each peer. */
  private readonly starts = new Map<string, Pick<Range, 'run' | 'sequence'>>()
  private readonly latest = new Map<string, Latest>()
  private readonly checks = new Map<SequenceDeduplicator, Check>()
  /** The number up to which the losses of each process have been reported. */
  private readonly reported = new WeakMap<SequenceDeduplicator, number>()
  /** For each live process, the undelivered broadcasts of each sender that it has yet to be told about. */
  private readonly untold = new Map<string, Map<string, Range>>()
  private isStopped = false

  constructor(deps: BroadcastLossDetectorDeps) {
    this.deps = deps
    deps.messenger.handlers.addInternal(SENT_TOPIC, (body, from) => {
      const ranges = codec.decodeBroadcasts(body) as Range[]
      if (ranges.filter((range) => this.expect(range)).length > 0) deps.fetchMissed(from)
      return NO_BYTES
    })
  }

  /** Records a new broadcast of another member. */
  arrived({ origin, run, sequence }: codec.Broadcast): void {
    const before = this.latest.get(origin)
    const isSameRun = before?.run === run
    if (isSameRun && sequence < before.sequence) return
    this.latest.set(origin, { run, sequence, arrivedAt: this.deps.runtime.now() })
    // The broadcasts before the first one of a member may be older than this process.
    const after = isSameRun ? before.sequence : before && 0
    if (after !== undefined && sequence > after + 1) this.expect({ origin, run, after, sequence })
  }

  /** Follows a change of a peer's record. `before` is undefined if the peer is new. */
  follow(member: Member, before: Member | undefined): void {
    const isNewProcess = before?.instance !== member.instance || before?.state === 'left'
    if (before === undefined || isNewProcess)
      this.starts.set(member.id, this.deps.broadcasts.latest)
    else if (before.state === 'faulty' && isLiveMember(member))
      void this.tell(member, this.rangesFor(member.id), MAX_ATTEMPTS)
  }

  /** Tells a live member about a broadcast that could not be sent to it, as soon as it is reachable. */
  undelivered({ origin, run, sequence }: codec.Broadcast, to: string): void {
    const member = this.deps.roster.get(to)
    if (member === undefined) return
    const [receiver, sender] = [`${member.instance} ${to}`, `${run} ${origin}`]
    const ranges = this.untold.get(receiver) ?? new Map<string, Range>()
    const { after = Infinity, sequence: last = 0 } = ranges.get(sender) ?? {}
    const bounds = { after: Math.min(after, sequence - 1), sequence: Math.max(last, sequence) }
    ranges.set(sender, { origin, run, ...bounds })
    if (this.untold.has(receiver)) return
    this.untold.set(receiver, ranges)
    const tellAll = async (): Promise<void> => {
      while (ranges.size > 0) {
        const next = [...ranges.values()]
        ranges.clear()
        await this.tell(member, next, Infinity)
      }
      this.untold.delete(receiver)
    }
    void tellAll()
  }

  /** Records that the losses of a member's broadcasts so far have been reported. */
  noteReported(origin: string): void {
    const latest = this.latest.get(origin)
    const arrived = latest && this.deps.broadcasts.arrivedFrom(origin, latest.run)
    if (latest === undefined || arrived === undefined) return
    this.reported.set(arrived, Math.max(latest.sequence, this.checks.get(arrived)?.next ?? 0))
  }

  forget(id: string): void {
    this.starts.delete(id)
    this.latest.delete(id)
  }

  stop(): void {
    this.isStopped = true
    for (const { cancel } of this.checks.values()) cancel()
  }

  private async tell({ id, instance }: Member, sent: Range[], maxAttempts: number): Promise<void> {
    const { messenger, roster, runtime } = this.deps
    const ranges = sent.map((range) => Object.assign(range, { topic: '', body: NO_BYTES }))
    for (let attempt = 0; attempt < maxAttempts && ranges.length > 0; attempt++) {
      // The first delay lets the repairs that are in flight finish.
      await sleep(runtime, RETRY_DELAY_MS)
      if (this.isStopped || !roster.isLive(id) || roster.get(id)?.instance !== instance) return
      const call = messenger.callInternal(id, SENT_TOPIC, codec.encodeBroadcasts(ranges))
      if (await call.then(Boolean, () => false)) return
    }
  }

  /** Returns this member's broadcasts to a process, and the last broadcast of each sender that has gone. */
  private rangesFor(id: string): Range[] {
    const { broadcasts, roster } = this.deps
    const [{ run, sequence }, start] = [broadcasts.latest, this.starts.get(id)]
    const after = start?.run === run ? start.sequence : 0
    const ranges = sequence > after ? [{ origin: this.deps.id, run, after, sequence }] : []
    for (const [origin, { arrivedAt, ...last }] of this.latest) {
      const hasGone = !roster.isLive(origin) || roster.seen(origin).runAt > arrivedAt
      if (hasGone && origin !== id && roster.seen(id).runAt < arrivedAt)
        ranges.push({ origin, ...last, after: last.sequence - 1 })
    }
    return ranges
  }

  /** Reports a loss unless the range arrives in time. Returns whether anything is missing now. */
  private expect({ origin, run, after, sequence }: Range): boolean {
    const { id, broadcasts, isPlausibleRun, roster } = this.deps
    const isOther = origin !== id && roster.isKnown(origin) && isPlausibleRun(run)
    const arrived = isOther ? broadcasts.arrivedFrom(origin, run) : undefined
    if (this.isStopped || !arrived?.lacks(after, sequence)) return false
    const check = this.checks.get(arrived)
    if (check === undefined) {
      this.watch(arrived, { origin, after, due: sequence, next: sequence, cancel: () => {} })
    } else {
      check.after = Math.min(check.after, after)
      check.next = Math.max(check.next, sequence)
    }
    return true
  }

  private watch(arrived: SequenceDeduplicator, check: Check): void {
    this.checks.set(arrived, check)
    check.cancel = this.deps.runtime.after(GAP_TIMEOUT_MS, () => {
      const { origin, after, due, next } = check
      const isLost = arrived.lacks(Math.max(after, this.reported.get(arrived) ?? 0), due)
      this.checks.delete(arrived)
      if (next > due) this.watch(arrived, { ...check, after: due, due: next })
      if (!isLost) return
      this.reported.set(arrived, due)
      this.deps.lost(origin)
    })
  }
}
