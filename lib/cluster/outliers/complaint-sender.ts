import { encodeUserPacket } from '../../wire/index.js'
import type { SwimNetworkAdapter } from '../driver/swim-network-adapter.js'
import type { Member } from '../members/member.js'
import type { MemberRoster } from '../members/member-roster.js'
import { OUTAGE, complaintAbout, reachesAllBut } from './outlier-rule.js'

/** A complaint is repeated, because its receiver may lose most of its input. */
const REPEAT_PERIODS = 4
/** A longer gap between two polls shows that this member has been paused. */
const MAX_POLL_GAP = { periods: 2, extraMs: 250 }
/** The complaints about a lost link arrive before this member has sent this many further probes. */
const RECENT_PROBES = 8

export interface ComplaintSenderDeps {
  readonly periodMs: number
  readonly driver: Pick<SwimNetworkAdapter, 'journal' | 'loop' | 'node' | 'post'>
  readonly roster: Pick<MemberRoster, 'get'>
}

/** Complains to a host that has failed a probe. It does no work while all probes succeed. */
export class ComplaintSender {
  private readonly deps: ComplaintSenderDeps
  private polledAt = 0
  private probesFailed = 0
  /** The number of probes that this member had sent when a probe last failed. */
  private probesAtFailure = -Infinity
  /** The latest failed probe. One is enough, because a member that misses two peers does not complain. */
  private failure: { readonly peer: Member; readonly at: number } | undefined
  private sending:
    | { readonly to: string; readonly packet: Uint8Array; readonly until: number }
    | undefined

  constructor(deps: ComplaintSenderDeps) {
    this.deps = deps
  }

  /** Whether a recent probe has failed. Probes are counted, because an isolated member stops probing. */
  get hasRecentFailure(): boolean {
    return this.deps.driver.node.counters.probes - this.probesAtFailure < RECENT_PROBES
  }

  /** Whether the latest probes have all succeeded directly, as they do despite a wrong MTU. */
  get hasCleanProbes(): boolean {
    const { driver, periodMs } = this.deps
    return reachesAllBut(undefined, { nowMs: driver.loop.now(), periodMs, journal: driver.journal })
  }

  poll(now: number): void {
    const { driver, periodMs } = this.deps
    const { probesFailed } = driver.node.counters
    if (probesFailed !== this.probesFailed) this.readFailure()
    // After a pause, the complaint would arrive long after those of other peers, and count as a new incident.
    if (now - this.polledAt > MAX_POLL_GAP.periods * periodMs + MAX_POLL_GAP.extraMs)
      this.failure = undefined
    this.probesFailed = probesFailed
    this.polledAt = now
    if (this.failure) this.judge(now, this.failure.peer, this.failure.at)
    if (this.sending && now <= this.sending.until) driver.post(this.sending.to, this.sending.packet)
  }

  /** Complains to a host whose connections keep stalling. See `StallTracker`. */
  reportStalls(id: string): void {
    const { driver, periodMs, roster } = this.deps
    const { journal, loop, node } = driver
    const [peer, nowMs] = [roster.get(id), loop.now()]
    if (peer && isHost(peer) && reachesAllBut(node.table.findId(id), { nowMs, periodMs, journal }))
      this.send(nowMs, id, { complaint: OUTAGE, isStall: true })
  }

  private readFailure(): void {
    const { driver, roster } = this.deps
    const { counters, table } = driver.node
    this.probesAtFailure = counters.probes
    const note = driver.journal
      .since(this.polledAt)
      .findLast(({ what }) => what === 'gave no answer')
    const peer = note && table.has(note.member) && roster.get(table.id(note.member))
    if (peer && isHost(peer)) this.failure = { peer, at: note.at }
  }

  private judge(nowMs: number, { id, instance }: Member, failedAtMs: number): void {
    const { driver, periodMs, roster } = this.deps
    const { node, journal } = driver
    const peer = roster.get(id)
    // An absent peer could not receive the complaint.
    if (peer?.state === 'suspect' || peer?.state === 'faulty') return
    this.failure = undefined
    if (peer?.state !== 'alive' || peer.instance !== instance) return
    const index = node.table.findId(id)
    const hasLostPing = (from: number, to: number): boolean => node.hasLostPing(index, from, to)
    const complaint = complaintAbout(index, { nowMs, failedAtMs, periodMs, journal, hasLostPing })
    if (complaint !== undefined) this.send(nowMs, id, { complaint })
  }

  private send(nowMs: number, to: string, packet: Parameters<typeof encodeUserPacket>[0]): void {
    const until = nowMs + REPEAT_PERIODS * this.deps.periodMs
    this.sending = { to, packet: encodeUserPacket(packet), until }
  }
}

function isHost({ weight, rings }: Member): boolean {
  return weight > 0 && rings.length > 0
}
