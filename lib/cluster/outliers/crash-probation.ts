import type { EventNotifier, Runtime } from '../../runtime/index.js'
import type { Member } from '../members/member.js'
import type { MemberRoster } from '../members/member-roster.js'
import type { OutlierEvidence } from '../members/outlier-report.js'
import type { Messenger } from '../messages/messenger.js'
import {
  type Crash,
  CrashHistory,
  MAX_LIFETIME_MS,
  canReplace,
  mayShareFailure,
} from './crash-history.js'

/** The internal topic on which a new process asks whether it continues a crash loop. */
const CRASHES_TOPIC = 'crashes'
/** The request is the instance id of the new process. */
const REQUEST = /^[\da-f]{16}$/
/** The response has the number of crashes in one byte, and their longest lifetime in four bytes. */
const RESPONSE_BYTES = 5
/** Several hosts receive the request, because a host may be slow. */
const FANOUT = 3
const REQUEST_TIMEOUT_MS = 2_000
const MIN_PROBATION_MS = 30_000

interface CrashProbationDeps {
  readonly instance: string
  /** The value of the `crashProbation` option. */
  readonly isEnabled: boolean
  readonly runtime: Pick<Runtime, 'now' | 'wallMs'>
  readonly roster: Pick<MemberRoster, 'get' | 'live'>
  readonly messenger: Pick<Messenger, 'callInternal' | 'handlers' | 'counters'>
  readonly notifier: Pick<EventNotifier, 'enqueue' | 'log'>
}

interface Probation {
  readonly startedAt: number
  readonly endsAt: number
  readonly evidence: OutlierEvidence
}

/**
 * Connects the `CrashHistory` to the network and the log. Every member responds to new processes, but
 * only a process with the option requests its history, and puts itself on probation.
 */
export class CrashProbation {
  private readonly deps: CrashProbationDeps
  private readonly history = new CrashHistory()
  /** The crashes of the loops that have been logged. */
  private readonly logged = new WeakSet<Crash>()
  private probation: Probation | undefined

  constructor(deps: CrashProbationDeps) {
    this.deps = deps
    deps.messenger.handlers.addInternal(CRASHES_TOPIC, (body, from) => this.respond(body, from))
  }

  /** The evidence to announce, or undefined if this process is not on probation. */
  get evidence(): OutlierEvidence | undefined {
    const { probation } = this
    return probation && this.deps.runtime.now() < probation.endsAt ? probation.evidence : undefined
  }

  /** Starts a probation if this process continues a crash loop. */
  async start(): Promise<void> {
    const { runtime } = this.deps
    const [crashes, lifetimeMs] = await this.requestLoop()
    if (crashes === 0) return
    const durationMs = Math.max(MIN_PROBATION_MS, 2 * lifetimeMs)
    const probationEnd = Math.round((runtime.wallMs() + durationMs) / 1_000)
    const evidence = { lostProbes: 0, outages: 0, peers: 1, crashes, probationEnd }
    const startedAt = runtime.now()
    this.probation = { startedAt, endsAt: startedAt + durationMs, evidence }
  }

  /** Handles a change of a member's record. */
  follow(member: Member, before: Member | undefined): void {
    const { id, instance, isSelf, state } = member
    if (isSelf) return
    const now = this.deps.runtime.now()
    const crash = this.history.follow(now, member, before)
    // The cause may have moved with the slots, and the remaining hosts need this member in any case.
    if (crash && this.probation && !canReplace(this.probation.startedAt, crash))
      this.probation = undefined
    if (state === 'alive' && instance !== undefined && instance !== before?.instance)
      this.warnOnce(this.history.loopBefore(now, id, instance))
  }

  /** Returns the response of the oldest host that responds, because that host has seen the most. */
  private async requestLoop(): Promise<[crashes: number, lifetimeMs: number]> {
    const { instance, messenger, roster } = this.deps
    const responses = roster
      .live()
      .filter(({ state, rings }) => state === 'alive' && rings.length > 0)
      .toSorted((one, other) => one.rings[0].since - other.rings[0].since)
      .slice(0, FANOUT)
      .map(({ id }) =>
        messenger
          .callInternal(id, CRASHES_TOPIC, Buffer.from(instance), REQUEST_TIMEOUT_MS)
          .catch(() => undefined),
      )
    for (const response of responses) {
      const body = await response
      if (body === undefined) continue
      const lifetimeMs = body.length < RESPONSE_BYTES ? Infinity : Buffer.from(body).readUInt32BE(1)
      if (lifetimeMs <= MAX_LIFETIME_MS) return [body[0], lifetimeMs]
      messenger.counters.messagesMalformed++
    }
    return [0, 0]
  }

  private respond(body: Uint8Array, from: string): Uint8Array {
    const { messenger, roster, runtime } = this.deps
    const [instance, response] = [String(Buffer.from(body)), Buffer.alloc(RESPONSE_BYTES)]
    if (!REQUEST.test(instance)) {
      messenger.counters.messagesMalformed++
      return response
    }
    const [now, known] = [runtime.now(), roster.get(from)]
    // The request can arrive before the gossip about the restart.
    if (known !== undefined && known.instance !== instance) this.history.recordLoss(now, known)
    const loop = this.history.claimLoop(now, from, instance)
    const lifetimesMs = loop.slice(1).map(({ at, startedAt }) => at - startedAt)
    response.writeUInt8(loop.length)
    response.writeUInt32BE(Math.ceil(Math.max(0, ...lifetimesMs)), 1)
    return response
  }

  /** Logs a loop that no probation contains. */
  private warnOnce(loop: readonly Crash[]): void {
    const { isEnabled, notifier } = this.deps
    // With the option, only the third process can be on probation.
    if (loop.length < (isEnabled ? 3 : 2) || mayShareFailure(loop)) return
    const { id, wasOnProbation } = loop[loop.length - 1]
    if (wasOnProbation) return
    const isLogged = loop.some((crash) => this.logged.has(crash))
    for (const crash of loop) this.logged.add(crash)
    if (isLogged) return
    const crashes = `${loop.length} crashes${loop[0].id === id ? '' : ', each with a new id'}`
    const advice = isEnabled
      ? 'because crashProbation has not applied to it'
      : 'or set crashProbation'
    const message = `${id} is in a crash loop (${crashes}), and each crash interrupts the work of its slots; stop or repair that member, ${advice}`
    notifier.enqueue(() => notifier.log('warn', { event: 'crash-loop', member: id }, message))
  }
}
