import { isLoopback } from '../../base/endpoint.js'
import { GyreError } from '../../base/error.js'
import { type Endpoint, endpointOf, splitEndpoint } from '../../membership/core/index.js'
import type { EventNotifier, Runtime } from '../../runtime/index.js'
import type { SwimNetworkAdapter } from '../driver/swim-network-adapter.js'
import { isClockSkewed, type ReachabilityMonitor } from '../connectivity/reachability-monitor.js'
import type { Member } from '../members/member.js'
import type { ClusterJoiner } from '../joining/cluster-joiner.js'
import type { MemberRoster } from '../members/member-roster.js'
import type { RingRegistry } from '../rings/ring-registry.js'
import { MIN_MISSES_FOR_TCP, type Messenger } from '../messages/messenger.js'
import type { PeerDialer, Reached } from '../connectivity/peer-dialer.js'

/**
 * A network fault as seen by one member, such as a peer that is unreachable or reachable only over
 * a fallback path.
 */
export interface NetworkFault {
  /**
   * The kind of fault. With `NO_DATAGRAMS` and `NO_STREAMS`, the member keeps working over a
   * fallback path. The other codes require action. See docs/reference/errors.md.
   */
  readonly code:
    | 'ADDRESS_LOST'
    | 'ADDRESS_SHARED'
    | 'CLOCK_SKEW'
    | 'NOT_REACHED'
    | 'NO_DATAGRAMS'
    | 'NO_STREAMS'
  /** The id of the affected member. */
  readonly member: string
  /** A description of the fault and how to fix it. */
  readonly sentence: string
}

/** The interval between evaluations of the network faults. */
const POLL_INTERVAL_MS = 2_000
/**
 * The interval between evaluations while there is no sign of a fault. An evaluation inspects every
 * member's record and lists the network interfaces. Running it every 2 s would account for a tenth
 * of an idle member's CPU use.
 */
const IDLE_POLL_INTERVAL_MS = 15_000
/**
 * How long two members must share an address before the conflict is reported. A short overlap is
 * normal when one member replaces another.
 */
const SHARED_ADDRESS_GRACE_MS = 10_000
/**
 * How long the result of a path test remains valid, and how many members are tested concurrently.
 */
const PATH_TEST_TTL_MS = 30_000
const MAX_CONCURRENCY = 8
/**
 * The clock difference above which members drop each other's encrypted datagrams. See
 * lib/network/encryption.
 */
const MAX_ENCRYPTED_SKEW_SECONDS = 43_200
export const DESCRIPTOR_SHORTAGE: string =
  'this member has run out of file descriptors, so it cannot open or accept connections;' +
  ' find the leak, or raise the limit with ulimit -n'

interface NetworkDiagnosisDeps {
  readonly id: string
  readonly runtime: Runtime
  readonly driver: Pick<SwimNetworkAdapter, 'node'>
  readonly roster: Pick<MemberRoster, 'live' | 'since' | 'version'>
  readonly messenger: Pick<Messenger, 'detoured'>
  readonly dialer: Pick<
    PeerDialer,
    'budget' | 'detours' | 'examine' | 'hasStandby' | 'isDoubtful' | 'relayTo'
  >
  readonly reachability: Pick<
    ReachabilityMonitor,
    | 'reached'
    | 'clocks'
    | 'lacksTcp'
    | 'lacksDescriptors'
    | 'isSure'
    | 'questions'
    | 'doubt'
    | 'clockWasSet'
  >
  readonly rings: Pick<RingRegistry, 'refusers'>
  readonly joiner?: Pick<ClusterJoiner, 'remoteSeed' | 'foreignSeed'> | undefined
  readonly notifier: Pick<EventNotifier, 'fault' | 'hasFaultListener' | 'log'>
}

/**
 * The result of testing the paths to a member. `times` counts consecutive failures, because a
 * single failure may be due to packet loss.
 */
interface PathTestResult extends Reached {
  readonly at: number
  readonly times: number
}

/**
 * Diagnoses network faults between this member and its peers. Events, logs, metrics, the status,
 * `/healthz` and the CLI all report the list that this class maintains. It combines these sources:
 *
 * - `ReachabilityMonitor` shows whether peers can reach this member and whether their clocks agree.
 * - The failure detector and `PeerDialer` show which peers need fallback paths. Those peers are
 *   then tested.
 * - The roster and the network interfaces reveal duplicate and lost addresses.
 * - The HTTP adapter adds the peer ports that it cannot reach.
 */
export class NetworkDiagnosis {
  private diagnosed: readonly NetworkFault[] = []
  private readonly portFaults = new Set<NetworkFault>()
  private readonly deps: NetworkDiagnosisDeps
  /** The test results for members that appeared to be reachable only over a fallback path. */
  private readonly pathTests = new Map<string, PathTestResult>()
  private examining = false
  private dueAt = 0
  private evaluatedAt = 0
  /**
   * The sum of the activity counters at the last poll, and the time at which that sum last changed.
   */
  private signsSeen = -1
  private signsAt = 0
  /**
   * The offset of the wall clock from the monotonic clock, in seconds. A change means that the
   * system time was set.
   */
  private wallSeconds: number
  /** The advertised address, and the addresses that this machine had at startup. */
  private readonly endpoint: Endpoint
  private readonly addresses: readonly string[]

  constructor(deps: NetworkDiagnosisDeps) {
    const { node } = deps.driver
    this.deps = deps
    this.wallSeconds = this.wallSecondsNow()
    this.endpoint = node.table.endpoint(node.self)
    this.addresses = this.addressesNow()
  }

  /** The current faults, with the most serious first. The port faults of a member share one entry. */
  get present(): readonly NetworkFault[] {
    if (this.portFaults.size === 0) return this.diagnosed
    const all = [...this.diagnosed]
    for (const fault of this.portFaults) {
      const at = all.findIndex(({ code, member }) => code === fault.code && member === fault.member)
      if (at < 0) all.push(fault)
      else all[at] = { ...fault, sentence: `${all[at].sentence}; also, ${fault.sentence}` }
    }
    return all
  }

  /** Reports that an adapter cannot reach its own port on a member. Returns a function that ends the fault. */
  addPortFault(member: string, sentence: string): () => void {
    const fault = { code: 'NO_STREAMS', member, sentence } as const
    this.portFaults.add(fault)
    this.reportStart(fault)
    return () => void (this.portFaults.delete(fault) && this.reportEnd(fault))
  }

  /** Re-evaluates the faults if an evaluation is due. Call this after each engine input. */
  poll(now: number): void {
    if (now < this.dueAt) return
    this.dueAt = now + POLL_INTERVAL_MS
    const wallSeconds = this.wallSecondsNow()
    if (isClockSkewed(wallSeconds - this.wallSeconds)) {
      this.wallSeconds = wallSeconds
      this.deps.reachability.clockWasSet()
    }
    if (this.isCalm(now) && now < this.evaluatedAt + IDLE_POLL_INTERVAL_MS) return
    this.evaluatedAt = now
    if (!this.examining) void this.examine(now)
    // Do not report unreachable peers until this member has checked its own reachability, because
    // the cause may be local.
    if (this.deps.reachability.isSure) this.updateFaults()
  }

  /**
   * Returns true if there are no faults and no recent signs of one. A sign counts as recent for as
   * long as it takes to detect a fault.
   */
  private isCalm(now: number): boolean {
    const { driver, dialer, reachability, rings, roster } = this.deps
    const { probesRelayed, probesFailed } = driver.node.counters
    // Each counter only increases, so the sum changes whenever any of them does.
    const signs =
      roster.version + probesRelayed + probesFailed + dialer.detours + reachability.questions
    if (signs !== this.signsSeen) this.signsAt = now
    this.signsSeen = signs
    const isClear = this.diagnosed.length + this.pathTests.size + rings.refusers.length === 0
    return (
      isClear &&
      reachability.isSure &&
      !reachability.lacksTcp &&
      !reachability.lacksDescriptors &&
      now > this.signsAt + SHARED_ADDRESS_GRACE_MS + POLL_INTERVAL_MS
    )
  }

  /** Updates the list of faults, and reports the faults that have appeared or cleared. */
  private updateFaults(): void {
    // A shortage can come and go every few seconds, and has a rate-limited fault of its own.
    const isReported = ({ sentence }: NetworkFault): boolean => sentence !== DESCRIPTOR_SHORTAGE
    const before = this.diagnosed.filter(isReported)
    this.diagnosed = this.diagnose()
    const after = this.diagnosed.filter(isReported)
    for (const fault of without(after, before)) this.reportStart(fault)
    for (const fault of without(before, after)) this.reportEnd(fault)
  }

  private reportStart({ code, member, sentence }: NetworkFault): void {
    const { notifier } = this.deps
    notifier.fault(new GyreError(code, sentence))
    if (notifier.hasFaultListener)
      notifier.log('info', { event: 'network', code, member }, sentence)
  }

  private reportEnd({ code, member, sentence }: NetworkFault): void {
    this.deps.notifier.log('info', { event: 'network', code, member }, `resolved: ${sentence}`)
  }

  private diagnose(): NetworkFault[] {
    const others = this.deps.roster.live().filter(({ isSelf }) => !isSelf)
    const unusable = [...this.lostAddressFaults(), ...this.loopbackFaults()]
    if (unusable.length === 0) unusable.push(...this.familyFaults())
    if (others.length === 0) return unusable
    // An unusable address also makes this member unreachable, so report only the root cause.
    const own = unusable.length > 0 ? unusable : this.localPortFaults(others)
    const clocks = [...this.clockFaults(others), ...this.rejectedHandoffFaults()]
    const all = [...own, ...clocks, ...this.sharedAddressFaults(), ...this.peerFaults(others)]
    return all.filter(
      ({ code, member }) => code !== 'NO_DATAGRAMS' || !this.hasExcessiveSkew(member),
    )
  }

  /**
   * Returns a clock skew fault for each peer that rejects slot handoffs from this member. The terms
   * (fencing tokens) of the slots are based on this member's clock, and a peer rejects terms that
   * are a day ahead of its own clock.
   */
  private rejectedHandoffFaults(): NetworkFault[] {
    return [...new Set(this.deps.rings.refusers)].map((member) => {
      const sentence = `${member} rejects slots from this member because their ownership timestamps are a day ahead of the receiver's clock; synchronise the clocks`
      return { code: 'CLOCK_SKEW', member, sentence }
    })
  }

  /**
   * Returns whether a member's encrypted datagrams are being dropped because of clock skew. If so,
   * it would be wrong to advise the operator to open a UDP port.
   */
  private hasExcessiveSkew(member: string): boolean {
    const { id, reachability } = this.deps
    const { clocks } = reachability
    const seconds = member === id ? [...clocks.values()][0] : clocks.get(member)
    return Math.abs(seconds ?? 0) > MAX_ENCRYPTED_SKEW_SECONDS
  }

  private wallSecondsNow(): number {
    const { runtime } = this.deps
    return runtime.epochSeconds() - Math.floor(runtime.now() / 1_000)
  }

  /**
   * Reports clock skew if the local clock differs from the clock of every peer that was checked.
   */
  private clockFaults(others: readonly Member[]): NetworkFault[] {
    const { id: member, reachability } = this.deps
    const clocks = [...reachability.clocks]
    if (clocks.length === 0 || !clocks.every(([, seconds]) => isClockSkewed(seconds))) return []
    // A single peer is not enough to tell whose clock is wrong, so keep the previous result. If the
    // peer's clock is wrong, the peer reports the skew itself.
    if (clocks.length < Math.min(2, others.length)) return this.diagnosed.filter(isSkew)
    const names = clocks.map(([id]) => id).join(' and ')
    const [[, seconds]] = clocks
    const apart = `${formatDuration(seconds)} ${seconds > 0 ? 'behind' : 'ahead of'} the clock`
    const help =
      clocks.length > 1
        ? `s of ${names}; correct this member's clock`
        : ` of ${names}; check both clocks`
    return [{ code: 'CLOCK_SKEW', member, sentence: `the clock of this member is ${apart}${help}` }]
  }

  /** Reports that this machine has lost its advertised address and acquired a different one. */
  private lostAddressFaults(): NetworkFault[] {
    const { id: member } = this.deps
    const { ip } = splitEndpoint(this.endpoint)
    if (!this.addresses.includes(ip)) return []
    const now = this.addressesNow()
    // If there is no new address, a cable may just be unplugged, and restarting would not help.
    const isNew = (one: string): boolean =>
      isIpv6(one) === isIpv6(ip) && !this.addresses.includes(one)
    if (now.includes(ip) || !now.some(isNew)) return []
    const sentence = `this machine no longer has its advertised address ${ip}; restart this member`
    return [{ code: 'ADDRESS_LOST', member, sentence }]
  }

  /** Reports that this member advertises a loopback address although a seed is on another host. */
  private loopbackFaults(): NetworkFault[] {
    const seed = this.deps.joiner?.remoteSeed
    if (seed === undefined || !isLoopback(this.endpoint)) return []
    const { ip, port } = splitEndpoint(seed)
    const wildcard = endpointOf(isIpv6(ip) ? '::' : '0.0.0.0', port)
    const sentence =
      `this member is on the loopback address ${this.endpoint}, but its seed ${seed} is on another host,` +
      ` which cannot reach that address; set bind (or --bind) to ${wildcard} or to a network address of this machine`
    return [{ code: 'NOT_REACHED', member: this.deps.id, sentence }]
  }

  private familyFaults(): NetworkFault[] {
    const seed = this.deps.joiner?.foreignSeed
    if (seed === undefined) return []
    const sentence =
      `this member is on ${this.endpoint}, but the seed ${seed} uses the other address family;` +
      ' set bind (or --bind) and the seeds so that all members use either IPv4 or IPv6'
    return [{ code: 'NOT_REACHED', member: this.deps.id, sentence }]
  }

  private addressesNow(): readonly string[] {
    return this.deps.runtime.addresses?.() ?? []
  }

  private sharedAddressFaults(): NetworkFault[] {
    const { roster, runtime } = this.deps
    const settled = runtime.now() - SHARED_ADDRESS_GRACE_MS
    const holders = new Map<Endpoint, string>()
    const faults: NetworkFault[] = []
    for (const { id, endpoint, state } of roster.live()) {
      if (state !== 'alive' || roster.since(id) > settled) continue
      const holder = holders.get(endpoint)
      if (holder === undefined) holders.set(endpoint, id)
      else {
        const sentence = `two members advertise the same address ${endpoint} (${holder} and ${id}); give each member its own advertised address`
        faults.push({ code: 'ADDRESS_SHARED', member: id, sentence })
      }
    }
    return faults
  }

  /** Returns the faults that concern this member's own address and ports. */
  private localPortFaults(others: readonly Member[]): NetworkFault[] {
    const { id: member, reachability } = this.deps
    if (reachability.lacksDescriptors)
      return [{ code: 'NO_STREAMS', member, sentence: DESCRIPTOR_SHORTAGE }]
    const { endpoint } = this
    const { datagrams, streams } = reachability.reached ?? { datagrams: true, streams: true }
    if (datagrams && streams) return []
    const { port } = splitEndpoint(endpoint)
    const other = others.every((one) => isIpv6(one.endpoint) !== isIpv6(endpoint))
    const version = `IPv${isIpv6(endpoint) ? 4 : 6}`
    const fault = (code: NetworkFault['code'], what: string, help: string): NetworkFault[] => {
      const versions = `, because they use ${version}; bind this member to an ${version} address`
      return [{ code, member, sentence: `${what}${other ? versions : `; ${help}`}` }]
    }
    if (streams) {
      const what = 'other members can reach this member over TCP only'
      return fault('NO_DATAGRAMS', what, `open its port ${port} for UDP`)
    }
    if (reachability.lacksTcp) {
      const what = 'this member cannot open or accept TCP connections, so no requests reach it'
      return fault('NO_STREAMS', what, `open its port ${port} for TCP`)
    }
    if (datagrams) {
      const what = 'other members can reach this member over UDP only'
      return fault('NO_STREAMS', what, `open its port ${port} for TCP`)
    }
    const what = `other members cannot reach this member at ${endpoint}`
    return fault(
      'NOT_REACHED',
      what,
      `correct the advertised address, or open port ${port} for UDP and TCP`,
    )
  }

  /** Returns the faults for peers that are reachable only over a fallback path. */
  private peerFaults(others: readonly Member[]): NetworkFault[] {
    const { dialer, reachability } = this.deps
    // If this member's own ports are blocked, every peer would appear to be affected, so those
    // faults are not reported.
    const own = reachability.reached
    return others.flatMap(({ id: member, state, endpoint, rings }): NetworkFault[] => {
      // Keep a suspect member's existing faults until it refutes the suspicion or is declared
      // faulty.
      if (state === 'suspect') return this.diagnosed.filter((fault) => fault.member === member)
      const { port } = splitEndpoint(endpoint)
      if (dialer.hasStandby(member)) {
        const help = `correct that member's advertised address, or open its port ${port}`
        const sentence = `no member can reach ${member} at ${endpoint}; ${help}`
        return [{ code: 'NOT_REACHED', member, sentence }]
      }
      const last = this.pathTests.get(member)
      const ways = last && last.times > 1 ? last : undefined
      if (ways?.streams === false && own?.streams) {
        const relay = dialer.relayTo(member)
        const isAside = rings.some(({ hanging }) => hanging)
        const way = isAside
          ? 'other members have taken over its slots'
          : `requests are relayed through ${relay ?? 'other members'}`
        // If UDP fails as well, the link is down and opening a port would not help.
        const help = ways.datagrams
          ? `; open its port ${port} for TCP`
          : '; check the network between the two members'
        const sentence = `${member} does not accept TCP connections from this member, so ${way}${help}`
        return [{ code: 'NO_STREAMS', member, sentence }]
      }
      // The UDP test relies on the peer connecting back, so it is valid only if this member is
      // fully reachable.
      if (ways?.datagrams !== false || !own?.datagrams || !own.streams) return []
      const [theirs, ours] = [endpoint, this.endpoint].map((one) => (isIpv6(one) ? 'IPv6' : 'IPv4'))
      const help =
        theirs === ours
          ? `open its port ${port} for UDP`
          : `it uses ${theirs} and this member uses ${ours}, so bind both to the same IP version`
      return [
        { code: 'NO_DATAGRAMS', member, sentence: `${member} responds over TCP only; ${help}` },
      ]
    })
  }

  /** Tests the UDP and TCP paths to members that appear to need a fallback path. */
  private async examine(now: number): Promise<void> {
    const { dialer, messenger, reachability, roster } = this.deps
    // Without file descriptors, every test would fail, and the results would blame the peers.
    if (reachability.lacksDescriptors) return this.pathTests.clear()
    const isDoubtful = ({ id, state, isSelf }: Member): boolean => {
      // Skip suspect members, because they have usually exited.
      if (state !== 'alive' || isSelf || dialer.hasStandby(id)) return false
      return (
        messenger.detoured(id) >= MIN_MISSES_FOR_TCP ||
        dialer.isDoubtful(id) ||
        this.pathTests.has(id)
      )
    }
    const live = roster.live()
    const ids = new Set(live.map(({ id }) => id))
    for (const id of this.pathTests.keys()) if (!ids.has(id)) this.pathTests.delete(id)
    const due = live.filter(isDoubtful).filter(({ id }) => {
      const last = this.pathTests.get(id)
      if (last === undefined || last.times === 1 || now >= last.at + PATH_TEST_TTL_MS) return true
      return !last.datagrams && messenger.detoured(id) === 0
    })
    const allowed = due
      .slice(0, MAX_CONCURRENCY)
      .filter(({ id }) => dialer.budget.take('check', id))
    if (allowed.length === 0) return
    this.examining = true
    // The cause may be local, so check this member's own reachability too.
    reachability.doubt()
    await Promise.all(
      allowed.map(async ({ id }) => {
        const ways = await dialer.examine(id)
        const datagrams = ways.datagrams || messenger.detoured(id) === 0
        if (datagrams && ways.streams) this.pathTests.delete(id)
        else {
          const times = (this.pathTests.get(id)?.times ?? 0) + 1
          this.pathTests.set(id, { datagrams, streams: ways.streams, at: now, times })
        }
      }),
    )
    this.examining = false
  }
}

function isSkew({ code }: NetworkFault): boolean {
  return code === 'CLOCK_SKEW'
}

const UNITS = [
  [86_400, 'days'],
  [3_600, 'hours'],
  [60, 'minutes'],
] as const

/** Formats a duration in the largest unit that gives a value of at least 2. */
function formatDuration(seconds: number): string {
  const [length, unit] = UNITS.find(([one]) => Math.abs(seconds) >= 2 * one) ?? [1, 'seconds']
  return `${Math.round(Math.abs(seconds) / length)} ${unit}`
}

function isIpv6(address: string): boolean {
  return address.split(':').length > 2
}

/**
 * Returns the faults in `all` that are not in `others`. Messages are not compared, because they can
 * change while a fault lasts.
 */
function without(all: readonly NetworkFault[], others: readonly NetworkFault[]): NetworkFault[] {
  return all.filter(({ code, member }) => {
    return !others.some((one) => one.code === code && one.member === member)
  })
}
