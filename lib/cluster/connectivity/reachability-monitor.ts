import type { Endpoint } from '../../membership/core/index.js'
import { CoalescingTimer, type Runtime, sleep } from '../../runtime/index.js'
import type { Stream, Transport } from '../../network/transport/index.js'
import { decodeStream, encodeStream } from '../../wire/index.js'
import { MAX_TURNS } from '../driver/peer-timeouts.js'
import type { SwimNetworkAdapter } from '../driver/swim-network-adapter.js'
import type { MemberRoster } from '../members/member-roster.js'
import type { Links, PeerDialer, Reached } from './peer-dialer.js'
import type { RelayServer } from './relay-server.js'

/**
 * The number of peers that are asked to connect back to this member when its reachability is in
 * doubt. A routine check asks only one peer.
 */
const PEERS_PER_CHECK = 2
/**
 * The timeout for connecting to a peer in order to request a reachability test. The timeout for the
 * peer's report is twice as long.
 */
const CONNECT_TIMEOUT_MS = 3_000
/** The minimum interval between checks while this member is being suspected or is unreachable. */
const MIN_CHECK_INTERVAL_MS = 5_000
/**
 * The interval between routine checks. These checks detect a blocked port even if no other traffic
 * is using the port.
 */
const ROUTINE_CHECK_INTERVAL_MS = 120_000
/** The longest time for which a check is postponed while this process is short of CPU time. */
const MAX_POSTPONE_MS = 30_000
/**
 * The delay before a failed check is repeated. A new failure must be confirmed, because the problem
 * may lie with the peers that took part in the check.
 */
const CONFIRM_DELAY_MS = 1_000
/**
 * The number of consecutive checks that must fail in the same way before a fault is reported. The
 * higher limit applies if only the TCP test fails and probes are being lost at the same time.
 * Without it, one cluster in ten would wrongly report a closed port within a minute at 30 % packet
 * loss.
 */
const FAILURES_TO_CONFIRM = 2
const LOSSY_FAILURES_TO_CONFIRM = 6
/** The interval at which closed standby connections are reopened. */
const STANDBY_MS = 1_000
/**
 * The interval at which a member of a ring opens a test connection. If the test fails, the member
 * checks its links to more peers.
 */
const TCP_CHECK_INTERVAL_MS = 10_000
/**
 * How much earlier the next TCP check runs after a connection has failed. The earlier check ensures
 * that a member gives up its slots within 10 seconds if its TCP port is blocked.
 */
const TCP_CHECK_ADVANCE_MS = 7_000
const TCP_CHECK_TIMEOUT_MS = 500
/** The routine test skips a peer whose blocks can delay a connection by this time. */
const BUSY_DELAY_MS = 30_000
const MAX_LINKS_CHECKED = 16
/**
 * How long a member keeps its slots while it cannot open new connections and only some peers are
 * still connected to it. The member waits out a short outage, because moving the slots can lose
 * their state.
 */
const BLOCKED_GRACE_MS = 60_000
const CONNECTED: Links = { opens: true, hasWorking: true, isCalledByAll: true }

interface ReachabilityMonitorDeps {
  readonly id: string
  readonly label: number
  readonly runtime: Runtime
  readonly driver: Pick<SwimNetworkAdapter, 'node' | 'timeouts'>
  readonly roster: Pick<MemberRoster, 'endpointOf' | 'get' | 'isLive' | 'live' | 'sample'>
  readonly transport: Pick<Transport, 'connect' | 'failures'>
  readonly dialer: PeerDialer
  readonly relayServer: Pick<RelayServer, 'answerReverse'>
}

/** The largest clock difference between two members that is not reported as clock skew. */
const MAX_CLOCK_SKEW_SECONDS = 60

/** Returns whether a clock difference is large enough to be reported as clock skew. */
export function isClockSkewed(seconds: number): boolean {
  return Math.abs(seconds) > MAX_CLOCK_SKEW_SECONDS
}

interface DialBackResult extends Reached {
  /** The id of the member that dialled back. */
  readonly id: string
  /**
   * How far the member's wall clock is ahead of the local clock. Undefined if the member has not
   * reported its time.
   */
  readonly aheadSeconds: number | undefined
}

/**
 * Checks whether other members can reach this member at its advertised address. Outgoing requests
 * cannot test this, because they get responses even if `advertise` is wrong, the port is blocked or
 * the address has changed. The monitor therefore asks two peers to dial back.
 *
 * If no inbound traffic arrives at all, the monitor keeps a standby connection open to each peer. A
 * peer uses the standby connection to ask this member to open a new connection.
 */
export class ReachabilityMonitor {
  /** The result of the last check, or undefined if no peer has responded yet. */
  reached: Reached | undefined
  /** How far each peer's wall clock was ahead of the local clock in the last check, in seconds. */
  clocks: ReadonlyMap<string, number> = new Map()
  /**
   * Whether the result of the last check is reliable. After a sign of failure, this flag is false
   * until a check succeeds or enough checks fail in the same way.
   */
  isSure = true
  /** The number of completed checks. */
  questions = 0
  /**
   * Whether requests from other members cannot reach this member. If so, this member must give up
   * its slots.
   */
  lacksTcp = false
  /**
   * The time at which new connections started to fail in both directions, or Infinity if they work.
   */
  private blockedAt = Infinity
  private readonly deps: ReachabilityMonitorDeps
  private readonly standbys = new Map<string, Stream>()
  private checking = false
  private dueAt = 0
  /** When a check that is still postponed became due, or Infinity if there is no such check. */
  private postponedAt = Infinity
  /** Whether the last check found no problem. */
  private isFine = false
  /**
   * The number of consecutive checks with the same result. `lostBefore` is the count of lost probes
   * before the first of these checks, and `lost` is the current count.
   */
  private sameResultCount = 0
  private lostBefore = 0
  private lost = 0
  private tryAt = 0
  /** The dialer's count of failed connections at the time of the last TCP check. */
  private failures = 0
  /** The value of `streamsUnopened` at the last TCP check that did not lack a file descriptor. */
  private unopened = 0
  /** The number of suspicions that this member had refuted when the last check started. */
  private refuted = 0
  private stopped = false
  private readonly standbyTimer: CoalescingTimer

  constructor(deps: ReachabilityMonitorDeps) {
    this.deps = deps
    this.standbyTimer = new CoalescingTimer(deps.runtime, () => this.keepStandbys())
  }

  /**
   * Whether this process has run out of file descriptors. The shortage starts when any connection
   * attempt fails for that reason, and lasts until a TCP check has run without such a failure.
   */
  get lacksDescriptors(): boolean {
    return this.deps.transport.failures.streamsUnopened > this.unopened
  }

  /**
   * Starts a check if one is due, for example after this member has met its first peers or has been
   * suspected. Call this method after each input to the protocol engine.
   */
  poll(now: number): void {
    const { driver, dialer } = this.deps
    const soonerMs = dialer.failures > this.failures ? TCP_CHECK_ADVANCE_MS : 0
    if (now >= this.tryAt - soonerMs && !this.stopped) void this.checkTcp()
    if (this.checking || this.stopped || now < this.dueAt) return
    const { refutations } = driver.node.counters
    const isCalm = this.isFine && this.isSure && refutations === this.refuted
    if ((isCalm && now < this.dueAt + ROUTINE_CHECK_INTERVAL_MS) || driver.node.liveCount === 1)
      return
    // A check costs several connections, so a process that is short of CPU time postpones it.
    this.postponedAt = Math.min(this.postponedAt, now)
    if (driver.node.backoffMs > 0 && now < this.postponedAt + MAX_POSTPONE_MS) return
    this.postponedAt = Infinity
    // Limit the rate of checks. Every suspicion triggers a check, and an overloaded member is
    // suspected often.
    if (!dialer.budget.take('check', this.deps.id)) {
      this.dueAt = now + CONFIRM_DELAY_MS
      return
    }
    this.refuted = refutations
    void this.check(isCalm ? 1 : PEERS_PER_CHECK)
  }

  /** Schedules an immediate check, because the local wall clock has jumped. */
  clockWasSet(): void {
    this.dueAt = -ROUTINE_CHECK_INTERVAL_MS
  }

  /**
   * Requests a new check. Called when some peers are reachable only over fallback paths, because
   * the cause may be on this member's side.
   */
  doubt(): void {
    if (this.reached?.datagrams && this.reached.streams) this.isSure = false
  }

  /**
   * Tests whether TCP connections can be opened. The routine test runs only on members that have
   * joined a ring, because other members do not need to detect a blocked port in advance.
   */
  private async checkTcp(): Promise<void> {
    const { id: self, dialer, driver, roster, runtime, transport } = this.deps
    const isRoutine = this.blockedAt === Infinity && dialer.failures === this.failures
    this.tryAt = Infinity
    this.failures = dialer.failures
    const [startedAt, { streamsUnopened }] = [runtime.now(), transport.failures]
    const isNeeded = this.lacksTcp || this.lacksDescriptors || roster.get(self)?.rings.length !== 0
    const others = isNeeded ? this.sampleFastFirst().slice(0, MAX_LINKS_CHECKED) : []
    // A blocked peer accepts only one connection per block, so routine tests would fill its backlog.
    const isBusy = (id: string): boolean =>
      dialer.budget.isSlow(id) && driver.timeouts.isBlocked(roster.endpointOf(id), BUSY_DELAY_MS)
    let links = CONNECTED
    if (others.length > 0 && !(isRoutine && isBusy(others[0]))) {
      const timeoutMs = dialer.timeoutFor(others[0], TCP_CHECK_TIMEOUT_MS)
      const one = transport.connect(roster.endpointOf(others[0]) as Endpoint, timeoutMs)
      const isOpened = await one.then((stream) => (stream.close(), true)).catch(() => false)
      const rest = others.filter((id) => roster.isLive(id))
      links = isOpened ? CONNECTED : await dialer.checkLinks(rest)
    }
    if (transport.failures.streamsUnopened === streamsUnopened) {
      this.unopened = streamsUnopened
      this.recordLinks(links, runtime.now())
    } else {
      // The kernel still accepts the peers' connections, so no peer reports a failure. A shortage gets
      // the grace period even without a working connection, because idle connections close.
      this.recordLinks({ ...links, opens: links.opens ?? false, hasWorking: true }, startedAt)
    }
    const delayMs = TCP_CHECK_INTERVAL_MS - (this.blockedAt < Infinity ? TCP_CHECK_ADVANCE_MS : 0)
    // Without jitter, the checks could coincide with brief periodic shortages and see one long shortage.
    const jitter = this.lacksDescriptors ? 0.5 + (runtime.random() >>> 0) / 2 ** 32 : 1
    this.tryAt = runtime.now() + delayMs * jitter
  }

  /** Decides whether this member lacks TCP, and whether slot state can still be transferred. */
  private recordLinks({ opens, hasWorking, isCalledByAll }: Links, now: number): void {
    if (opens === undefined) return
    const { dialer } = this.deps
    if (opens && this.blockedAt < Infinity) this.dueAt = 0
    if (!opens && !this.lacksDescriptors) {
      this.reached = { datagrams: true, streams: false }
      this.isSure = true
      this.isFine = false
    }
    this.blockedAt = opens ? Infinity : Math.min(this.blockedAt, now)
    dialer.tcpLostAt = opens || hasWorking ? Infinity : Math.min(dialer.tcpLostAt, now)
    const isOverdue = !isCalledByAll && now - this.blockedAt >= BLOCKED_GRACE_MS
    this.lacksTcp = !opens && (this.lacksTcp || !hasWorking || isOverdue)
  }

  /** Returns the other live members in random order, with the slow ones last. */
  private sampleFastFirst(): string[] {
    const { budget } = this.deps.dialer
    const others = this.deps.roster.sample(Infinity)
    return [
      ...others.filter((id) => !budget.isSlow(id)),
      ...others.filter((id) => budget.isSlow(id)),
    ]
  }

  /** Asks `count` peers to dial back, and records the result. */
  private async check(count: number): Promise<void> {
    const { runtime, roster } = this.deps
    const before = this.reached
    this.checking = true
    const asked = this.sampleFastFirst()
    let all = await Promise.all(asked.slice(0, count).map((id) => this.requestDialBack(id)))
    const isGood = typeof all[0] === 'object' && all[0].datagrams && all[0].streams
    if (count < PEERS_PER_CHECK && !isGood) return this.check(PEERS_PER_CHECK)
    // The failures may be due to packet loss or to the links to these particular peers, so try more
    // peers.
    if (all.every((one) => one === 'closed')) {
      all = await Promise.all(
        asked.slice(0, 2 * PEERS_PER_CHECK).map((id) => this.requestDialBack(id)),
      )
    }
    // Without file descriptors, the failures reveal nothing about this member's ports.
    if (this.lacksDescriptors) all = []
    const answers = all.filter((one) => typeof one === 'object')
    const clocks = answers.flatMap(({ id, aheadSeconds }): [string, number][] => {
      return aheadSeconds === undefined ? [] : [[id, aheadSeconds]]
    })
    if (clocks.length > 0) this.clocks = new Map(clocks)
    const closed = asked.filter((id, i) => all[i] === 'closed' && roster.get(id)?.state === 'alive')
    if (all.length > 1 && closed.length === all.length) {
      // The peers respond to UDP probes and are therefore alive, so outbound TCP must be blocked on
      // this host.
      this.reached = { datagrams: true, streams: false }
    } else if (answers.length > 0) {
      const datagrams = answers.some((one) => one.datagrams)
      this.reached = { datagrams, streams: answers.some((one) => one.streams) }
    }
    const { datagrams, streams } = this.reached ?? { datagrams: true, streams: true }
    const isSame = before?.datagrams === datagrams && before.streams === streams
    this.isSure = this.recordResult(isSame, { datagrams, streams })
    const isSkewed = [...this.clocks.values()].some(isClockSkewed)
    this.isFine = this.reached !== undefined && datagrams && streams && !isSkewed
    this.questions++
    this.dueAt = runtime.now() + (this.isSure ? MIN_CHECK_INTERVAL_MS : CONFIRM_DELAY_MS)
    this.checking = false
    if (!datagrams && !streams) this.standbyTimer.schedule(0)
  }

  /**
   * Records the result of a check. Returns true if the check succeeded, or if the same failure has
   * occurred often enough to be confirmed.
   */
  private recordResult(isSame: boolean, { datagrams, streams }: Reached): boolean {
    const { probesRelayed, probesFailed } = this.deps.driver.node.counters
    if (!isSame) this.lostBefore = this.lost
    this.lost = probesRelayed + probesFailed
    this.sameResultCount = isSame ? this.sameResultCount + 1 : 1
    const isLossy = datagrams && this.lost > this.lostBefore
    return (
      (datagrams && streams) ||
      this.sameResultCount >= (isLossy ? LOSSY_FAILURES_TO_CONFIRM : FAILURES_TO_CONFIRM)
    )
  }

  stop(): void {
    this.stopped = true
    this.standbyTimer.stop()
    for (const stream of this.standbys.values()) stream.close()
  }

  /**
   * Asks one peer to dial back. Returns `closed` if no connection to the peer opens, and undefined
   * if the peer does not respond.
   */
  private async requestDialBack(id: string): Promise<DialBackResult | 'closed' | undefined> {
    const { label, roster, runtime, transport, dialer } = this.deps
    const endpoint = roster.endpointOf(id)
    // The peer may have left since it was selected.
    if (endpoint === undefined || !dialer.budget.take('check', id)) return undefined
    const stream = await transport.connect(endpoint, CONNECT_TIMEOUT_MS).catch(() => undefined)
    if (stream === undefined) return 'closed'
    const reached = { datagrams: false, streams: false }
    const { number, stopExpecting } = dialer.expect(id, (back) => {
      if (back === undefined) reached.datagrams = true
      else reached.streams = true
      back?.close()
    })
    const from = Buffer.from(this.deps.id)
    stream.send(encodeStream({ dialBack: { label: label >>> 0, from, number } }))
    const bytes = await dialer.receive(stream, 2 * CONNECT_TIMEOUT_MS, [id])
    const message = bytes && decodeStream(bytes)
    stream.close()
    // If this process is busy, the peer's connection may still be waiting to be accepted.
    const hasConnected = message && 'dialedBack' in message && message.dialedBack.streams
    for (let turns = hasConnected ? MAX_TURNS : 0; turns > 0 && !reached.streams; turns--)
      await sleep(runtime, 0)
    stopExpecting()
    if (message === undefined || !('dialedBack' in message)) return undefined
    const { seconds = 0 } = message.dialedBack
    return {
      id,
      ...reached,
      aheadSeconds: seconds > 0 ? seconds - runtime.epochSeconds() : undefined,
    }
  }

  /**
   * Keeps a standby connection open to every peer for as long as no inbound traffic reaches this
   * member.
   */
  private keepStandbys(): void {
    if (this.reached?.datagrams || this.reached?.streams) {
      for (const stream of this.standbys.values()) stream.close()
      return
    }
    let intervalMs = STANDBY_MS
    for (const { id, isSelf } of this.deps.roster.live()) {
      if (isSelf || this.standbys.has(id)) continue
      intervalMs = Math.max(intervalMs, this.deps.dialer.timeoutFor(id, STANDBY_MS))
      void this.openStandby(id)
    }
    this.standbyTimer.schedule(intervalMs)
  }

  private async openStandby(id: string): Promise<void> {
    const { label, roster, transport, dialer } = this.deps
    const endpoint = roster.endpointOf(id) as Endpoint
    // The timeout is short so that this attempt finishes before the next one starts.
    const opening = transport.connect(endpoint, dialer.timeoutFor(id, STANDBY_MS / 2))
    const stream = await opening.catch(() => undefined)
    if (stream === undefined) return
    this.standbys.set(id, stream)
    stream.send(encodeStream({ standby: { label: label >>> 0, from: Buffer.from(this.deps.id) } }))
    void this.serve(id, stream).then(() => this.standbys.delete(id))
  }

  /**
   * Reads a peer's requests from a standby connection, and opens a new connection to the peer for
   * each request.
   */
  private async serve(id: string, stream: Stream): Promise<void> {
    for (;;) {
      const bytes = await stream.receive(Infinity)
      const message = bytes && decodeStream(bytes)
      if (message === undefined || !('reverse' in message)) return stream.close()
      void this.deps.relayServer.answerReverse(id, message.reverse, true)
    }
  }
}
