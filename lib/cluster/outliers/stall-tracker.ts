import type { EventNotifier, Runtime } from '../../runtime/index.js'
import type { MemberRoster } from '../members/member-roster.js'
import { MTU_ADVICE, describeStalls } from '../members/outlier-report.js'
import type { Messenger } from '../messages/messenger.js'
import type { ComplaintSender } from './complaint-sender.js'
import { ECHO_BYTES, ECHO_TOPIC, type EchoResult, testEcho } from './echo-test.js'

/** The stalls of a series have short gaps, and must last longer than the retries of a single request. */
const SERIES = { minMs: 10_000, maxGapMs: 30_000 }
/** The time between two tests of a peer, unless a yield is waiting for the result. */
const RETEST_MS = 10_000
const LOSSY_DELAY_MS = 15_000
const MAX_PEERS = 4

export interface StallTrackerDeps {
  readonly id: string
  readonly runtime: Runtime
  readonly roster: Pick<MemberRoster, 'get' | 'isLive' | 'live'>
  readonly messenger: Pick<Messenger, 'channels' | 'handlers'>
  readonly notifier: Pick<EventNotifier, 'log'>
}

interface Series {
  firstAt: number
  latestAt: number
  /** When the next test starts. Infinity while a test is running. */
  testAt: number
  /** Whether probes were being lost at the first stall. */
  readonly isLossy: boolean
  /** The latest result. An unknown result does not replace `stalled`. */
  result?: EchoResult
}

/**
 * Turns stalled connections into complaints, because probes are too small to reveal a wrong MTU. It does
 * no work until a connection stalls.
 *
 *     a connection stalls ─► an echo stalls too ─► the stalls continue, and ─► complaint
 *                            (log and status)      an echo to a witness passes
 *
 * The echo to the witness shows that this member's own link works. It also names the peer, which the
 * witness then tests, because a yield needs two peers even if all requests come from one.
 */
export class StallTracker {
  private readonly deps: StallTrackerDeps
  private readonly sender: ComplaintSender
  private readonly series = new Map<string, Series>()
  private witnessTurn = 0
  private isWitnessing = false

  constructor(deps: StallTrackerDeps, sender: ComplaintSender) {
    this.deps = deps
    this.sender = sender
    deps.messenger.channels.onStall = (id) => this.record(id)
    deps.messenger.handlers.addInternal(ECHO_TOPIC, (body) => {
      void this.witness(Buffer.from(body.subarray(1, 1 + body[0])).toString())
      return body
    })
  }

  /** The peers with which this member cannot exchange large messages. */
  get stalled(): string[] {
    return [...this.series].filter(([, { result }]) => result === 'stalled').map(([id]) => id)
  }

  /** Starts the tests that are due. They continue until a repair, because a yield ends the traffic. */
  poll(): void {
    if (this.series.size === 0) return
    const { roster, runtime } = this.deps
    for (const [id, series] of this.series) {
      if (runtime.now() < series.testAt) continue
      const isExplained = series.isLossy && series.latestAt - series.firstAt < SERIES.minMs
      const isUnresolved = series.result === undefined ? !isExplained : series.result === 'stalled'
      if (isUnresolved && roster.isLive(id)) void this.examine(id, series)
      else this.series.delete(id)
    }
  }

  /** Lost probes suggest packet loss or an outage, so the MTU is then tested only if the stalls continue. */
  private record(id: string): void {
    const now = this.deps.runtime.now()
    const series = this.series.get(id)
    if (series !== undefined) {
      if (now - series.latestAt > SERIES.maxGapMs) series.firstAt = now
      series.latestAt = now
    } else if (this.series.size < MAX_PEERS) {
      const isLossy = !this.sender.hasCleanProbes
      const testAt = now + (isLossy ? LOSSY_DELAY_MS : 0)
      this.series.set(id, { firstAt: now, latestAt: now, testAt, isLossy })
    }
  }

  private async examine(id: string, series: Series): Promise<void> {
    const { notifier, roster, runtime } = this.deps
    series.testAt = Infinity
    const result = await this.test(id)
    if (result === 'stalled' && series.result !== result) {
      const message = `${describeStalls(this.deps.id, id)}; ${MTU_ADVICE}`
      notifier.log('warn', { event: 'connections-stall', member: id }, message)
    }
    if (result !== 'unknown' || series.result === undefined) series.result = result
    const isOutlier = roster.get(id)?.outlier !== undefined
    const isCurrent = runtime.now() - series.latestAt <= SERIES.maxGapMs
    const isHarmful = isCurrent && series.latestAt - series.firstAt >= SERIES.minMs
    if (result === 'stalled' && (isHarmful || isOutlier)) await this.judge(id, true)
    const isUrgent = result === 'stalled' && isCurrent && !isOutlier
    series.testAt = runtime.now() + (isUrgent ? 0 : RETEST_MS)
  }

  private async witness(id: string): Promise<void> {
    if (this.isWitnessing || id === this.deps.id || !this.deps.roster.isLive(id)) return
    this.isWitnessing = true
    if ((await this.test(id)) === 'stalled') await this.judge(id, false)
    this.isWitnessing = false
  }

  /** Complains about a peer, unless large messages to another member stall too. */
  private async judge(id: string, needsWitness: boolean): Promise<void> {
    const others = this.deps.roster.live().filter((one) => !one.isSelf && one.id !== id)
    if (others.length === 0 || this.stalled.some((peer) => peer !== id)) return
    const witness = others[this.witnessTurn++ % others.length]
    if ((await this.test(witness.id, needsWitness ? id : '')) === 'passed')
      this.sender.reportStalls(id)
  }

  /** The body starts with the length and the id of the member that the receiver should test, if any. */
  private test(id: string, accused: string = ''): Promise<EchoResult> {
    const { messenger, runtime } = this.deps
    const body = Buffer.alloc(ECHO_BYTES)
    body[0] = body.write(accused, 1)
    return testEcho(runtime, () => messenger.channels.openPrivate(id), body)
  }
}
