import { GyreError } from '../../base/error.js'
import { type Endpoint, splitEndpoint } from '../../core/index.js'
import type { EventNotifier, Runtime } from '../../runtime/index.js'
import type { Driver } from '../driver/network-driver.js'
import { areApart, type Reachability } from '../connectivity/reachability-monitor.js'
import type { Member } from '../members/member.js'
import type { Roster } from '../members/member-roster.js'
import type { Rings } from '../rings/ring-registry.js'
import { DETOURED_MIN, type Messenger } from '../messages/messenger.js'
import type { Reached } from '../connectivity/peer-dialer.js'

/** Fault of the network, as one member sees it: nothing gets through to a member, or only by a detour. */
export interface NetworkFault {
  /**
   * `NO_DATAGRAMS` and `NO_STREAMS`: the member works, by a detour. The other codes: somebody must act. See
   * docs/reference/errors.md.
   */
  readonly code:
    'ADDRESS_LOST' | 'ADDRESS_SHARED' | 'CLOCK_SKEW' | 'NOT_REACHED' | 'NO_DATAGRAMS' | 'NO_STREAMS'
  /** Id of the member that it concerns. */
  readonly member: string
  /** The fault, and what to do about it. */
  readonly sentence: string
}

/** Interval at which the faults are judged. */
const LOOK_MS = 2_000
/**
 * Interval of judging while there is no sign of a fault. Judging reads all members and asks the system for
 * its addresses: every 2 s, that is a tenth of what an idle member costs.
 */
const CALM_LOOK_MS = 15_000
/** Two members share an address for this long before it is a fault: one may just have replaced the other. */
const SHARED_MS = 10_000
/** How long the result of such an examination holds, and how many members are examined at a time. */
const EXAMINED_MS = 30_000
const AT_ONCE = 8
/** With keys, members drop datagrams that are older than this by their clock, or newer: see lib/encryption. */
const SEALED_SECONDS_MAX = 43_200

interface FaultsParts {
  readonly id: string
  readonly runtime: Runtime
  readonly driver: Pick<Driver, 'node'>
  readonly roster: Pick<Roster, 'live' | 'since' | 'version'>
  readonly messenger: Pick<Messenger, 'paths' | 'detoured'>
  readonly reachability: Pick<
    Reachability,
    'reached' | 'clocks' | 'isCutOff' | 'isSure' | 'questions' | 'doubt' | 'clockWasSet'
  >
  readonly rings: Pick<Rings, 'refusers'>
  readonly notifier: Pick<EventNotifier, 'fault' | 'hasFaultListener' | 'log'>
}

/** Result of an examination, and how many in a row have been bad: a single one may be due to lost packets. */
interface Examined extends Reached {
  readonly at: number
  readonly times: number
}

/**
 * Judges what is wrong between this member and the others. Events, log, metrics, status, `/healthz` and
 * commands all tell what is `present` here.
 *
 *     Reachability    do others reach us, and do clocks agree?       ─┐
 *     Detector        who answers by a detour only?  ─┐               ├─► present
 *     Paths           who takes no streams from us?  ─┴─► examined   ─┤
 *     Roster, system  whose are the addresses?                       ─┘
 */
export class NetworkFaults {
  /** Faults of now, the most serious first. */
  present: readonly NetworkFault[] = []
  private readonly parts: FaultsParts
  /** Which ways lead to members that seemed to be reached by a detour only. */
  private readonly examined = new Map<string, Examined>()
  private examining = false
  private dueAt = 0
  private judgedAt = 0
  /** `signs` at the last look, and when it last changed. */
  private signsSeen = -1
  private signsAt = 0
  /** Seconds of the wall clock at the time 0 of the monotonic one. */
  private wallSeconds: number
  /** Our address, and those of this machine at the start. */
  private readonly endpoint: Endpoint
  private readonly addresses: readonly string[]

  constructor(parts: FaultsParts) {
    const { node } = parts.driver
    this.parts = parts
    this.wallSeconds = this.wallSecondsNow()
    this.endpoint = node.table.endpoint(node.self)
    this.addresses = this.addressesNow()
  }

  /** Judges again if it is time. Call it after each input. */
  look(now: number): void {
    if (now < this.dueAt) return
    this.dueAt = now + LOOK_MS
    const wallSeconds = this.wallSecondsNow()
    if (areApart(wallSeconds - this.wallSeconds)) {
      this.wallSeconds = wallSeconds
      this.parts.reachability.clockWasSet()
    }
    if (this.isCalm(now) && now < this.judgedAt + CALM_LOOK_MS) return
    this.judgedAt = now
    if (!this.examining) void this.examine(now)
    // Where others seem unreachable we may be the reason: that is found out first.
    if (this.parts.reachability.isSure) this.conclude()
  }

  /** Whether nothing is wrong, and nothing has happened for longer than a fault takes to show. */
  private isCalm(now: number): boolean {
    const { driver, messenger, reachability, rings, roster } = this.parts
    const { probesRelayed, probesFailed } = driver.node.counters
    // Each of these only rises.
    const signs =
      roster.version +
      probesRelayed +
      probesFailed +
      messenger.paths.detours +
      reachability.questions
    if (signs !== this.signsSeen) this.signsAt = now
    this.signsSeen = signs
    const isClear = this.present.length + this.examined.size + rings.refusers.length === 0
    return (
      isClear &&
      reachability.isSure &&
      !reachability.isCutOff &&
      now > this.signsAt + SHARED_MS + LOOK_MS
    )
  }

  /** Reports what has begun and what has ended since the last time. */
  private conclude(): void {
    const { notifier } = this.parts
    const before = this.present
    this.present = this.judge()
    for (const { code, member, sentence } of without(this.present, before)) {
      notifier.fault(new GyreError(code, sentence))
      if (notifier.hasFaultListener)
        notifier.log('info', { event: 'network', code, member }, sentence)
    }
    for (const { code, member, sentence } of without(before, this.present)) {
      notifier.log('info', { event: 'network', code, member }, `no longer: ${sentence}`)
    }
  }

  private judge(): NetworkFault[] {
    const others = this.parts.roster.live().filter(({ isSelf }) => !isSelf)
    const lost = this.ofAddress()
    if (others.length === 0) return lost
    // Nobody reaches an address that is gone: one cause, one fault.
    const own = lost.length > 0 ? lost : this.ofSelf(others)
    const clocks = [...this.ofClock(others), ...this.ofRefusers()]
    const all = [...own, ...clocks, ...this.shared(), ...this.ofOthers(others)]
    return all.filter(({ code, member }) => code !== 'NO_DATAGRAMS' || !this.isFarOff(member))
  }

  /** Members that refuse our slots: when we made their terms, our clock was a day ahead. */
  private ofRefusers(): NetworkFault[] {
    return [...new Set(this.parts.rings.refusers)].map((member) => {
      const sentence = `${member} takes no slots from us: their terms are a day ahead of its clock`
      return { code: 'CLOCK_SKEW', member, sentence }
    })
  }

  /** Whether a member gets no sealed datagrams through because of its clock: no port is to be opened. */
  private isFarOff(member: string): boolean {
    const { id, reachability } = this.parts
    const { clocks } = reachability
    const seconds = member === id ? [...clocks.values()][0] : clocks.get(member)
    return Math.abs(seconds ?? 0) > SEALED_SECONDS_MAX
  }

  private wallSecondsNow(): number {
    const { runtime } = this.parts
    return runtime.epochSeconds() - Math.floor(runtime.now() / 1_000)
  }

  /** Our clock differs from those of all members that were asked: it is the one to set. */
  private ofClock(others: readonly Member[]): NetworkFault[] {
    const { id: member, reachability } = this.parts
    const clocks = [...reachability.clocks]
    if (clocks.length === 0 || !clocks.every(([, seconds]) => areApart(seconds))) return []
    // One of several may be the wrong one, and says so itself.
    if (clocks.length < Math.min(2, others.length)) return this.present.filter(isSkew)
    const names = clocks.map(([id]) => id).join(' and ')
    const [[, seconds]] = clocks
    const apart = `${durationOf(seconds)} ${seconds > 0 ? 'behind' : 'ahead of'} the clock`
    const help = clocks.length > 1 ? `s of ${names}: set it` : ` of ${names}: set the wrong one`
    return [{ code: 'CLOCK_SKEW', member, sentence: `the clock of this member is ${apart}${help}` }]
  }

  /** This machine has got another address in place of the one that we advertise. */
  private ofAddress(): NetworkFault[] {
    const { id: member } = this.parts
    const { ip } = splitEndpoint(this.endpoint)
    if (!this.addresses.includes(ip)) return []
    const now = this.addressesNow()
    // Without a new one a cable may be unplugged, which a restart does not mend.
    const isNew = (one: string): boolean =>
      isIpv6(one) === isIpv6(ip) && !this.addresses.includes(one)
    if (now.includes(ip) || !now.some(isNew)) return []
    const sentence = `this machine no longer has the address that it advertises, ${ip}: restart this member`
    return [{ code: 'ADDRESS_LOST', member, sentence }]
  }

  private addressesNow(): readonly string[] {
    return this.parts.runtime.addresses?.() ?? []
  }

  private shared(): NetworkFault[] {
    const { roster, runtime } = this.parts
    const settled = runtime.now() - SHARED_MS
    const holders = new Map<Endpoint, string>()
    const faults: NetworkFault[] = []
    for (const { id, endpoint, state } of roster.live()) {
      if (state !== 'alive' || roster.since(id) > settled) continue
      const holder = holders.get(endpoint)
      if (holder === undefined) holders.set(endpoint, id)
      else {
        const sentence = `two members advertise one address, ${endpoint}: ${holder} and ${id}: set advertise`
        faults.push({ code: 'ADDRESS_SHARED', member: id, sentence })
      }
    }
    return faults
  }

  /** Faults of this member's own address and ports. */
  private ofSelf(others: readonly Member[]): NetworkFault[] {
    const { id: member, reachability } = this.parts
    const { endpoint } = this
    const { datagrams, streams } = reachability.reached ?? { datagrams: true, streams: true }
    if (datagrams && streams) return []
    const { port } = splitEndpoint(endpoint)
    const other = others.every((one) => isIpv6(one.endpoint) !== isIpv6(endpoint))
    const version = `IPv${isIpv6(endpoint) ? 4 : 6}`
    const fault = (code: NetworkFault['code'], what: string, help: string): NetworkFault[] => {
      const versions = `, since they speak ${version}: bind it to an ${version} address`
      return [{ code, member, sentence: `${what}${other ? versions : `: ${help}`}` }]
    }
    if (streams) {
      const what = 'others reach this member over TCP only'
      return fault('NO_DATAGRAMS', what, `open its port ${port} for UDP`)
    }
    if (reachability.isCutOff) {
      const what = 'no stream opens between this member and any other, and no request reaches it'
      return fault('NO_STREAMS', what, `open its port ${port} for TCP`)
    }
    if (datagrams) {
      const what = 'others reach this member over UDP only'
      return fault('NO_STREAMS', what, `open its port ${port} for TCP`)
    }
    const what = `others do not reach this member at ${endpoint}`
    return fault('NOT_REACHED', what, `set advertise, or open port ${port} for UDP and TCP`)
  }

  /** Members that we reach by a detour only. */
  private ofOthers(others: readonly Member[]): NetworkFault[] {
    const { messenger, reachability } = this.parts
    // What is wrong with us would be said of each of them.
    const own = reachability.reached
    return others.flatMap(({ id: member, state, endpoint, rings }): NetworkFault[] => {
      // Until it has refuted, or is gone.
      if (state === 'suspect') return this.present.filter((fault) => fault.member === member)
      const { port } = splitEndpoint(endpoint)
      if (messenger.paths.hasStandby(member)) {
        const help = `set its advertise, or open its port ${port}`
        const sentence = `${member} is reached by no other member at ${endpoint}: ${help}`
        return [{ code: 'NOT_REACHED', member, sentence }]
      }
      const last = this.examined.get(member)
      const ways = last && last.times > 1 ? last : undefined
      if (ways?.streams === false && own?.streams) {
        const relay = messenger.paths.relayTo(member)
        const isAside = rings.some(({ hanging }) => hanging)
        const way = isAside ? 'others have its slots' : `calls go over ${relay ?? 'others'}`
        // Without datagrams either, the link is broken.
        const help = ways.datagrams ? `, open its port ${port} for TCP` : ''
        const sentence = `${member} takes no streams from us: ${way}${help}`
        return [{ code: 'NO_STREAMS', member, sentence }]
      }
      // Whether datagrams reach it we learn by the streams that it opens to us.
      if (ways?.datagrams !== false || !own?.datagrams || !own.streams) return []
      const [theirs, ours] = [endpoint, this.endpoint].map((one) => (isIpv6(one) ? 'IPv6' : 'IPv4'))
      const help =
        theirs === ours
          ? `open its port ${port} for UDP`
          : `it speaks ${theirs}, and this member ${ours}`
      return [
        { code: 'NO_DATAGRAMS', member, sentence: `${member} answers over TCP only: ${help}` },
      ]
    })
  }

  /** Tries which ways lead to members that seem to be reached by a detour only. */
  private async examine(now: number): Promise<void> {
    const { messenger, reachability, roster } = this.parts
    const { paths } = messenger
    const isDoubtful = ({ id, state, isSelf, relays }: Member): boolean => {
      // A suspect has most often ended.
      if (state !== 'alive' || isSelf || !relays || paths.hasStandby(id)) return false
      return messenger.detoured(id) >= DETOURED_MIN || paths.isDoubtful(id) || this.examined.has(id)
    }
    const live = roster.live()
    const ids = new Set(live.map(({ id }) => id))
    for (const id of this.examined.keys()) if (!ids.has(id)) this.examined.delete(id)
    const due = live.filter(isDoubtful).filter(({ id }) => {
      const last = this.examined.get(id)
      if (last === undefined || last.times === 1 || now >= last.at + EXAMINED_MS) return true
      return !last.datagrams && messenger.detoured(id) === 0
    })
    const allowed = due.slice(0, AT_ONCE).filter(({ id }) => paths.budget.take('check', id))
    if (allowed.length === 0) return
    this.examining = true
    // If we are the reason, the others know.
    reachability.doubt()
    await Promise.all(
      allowed.map(async ({ id }) => {
        const ways = await paths.examine(id)
        const datagrams = ways.datagrams || messenger.detoured(id) === 0
        if (datagrams && ways.streams) this.examined.delete(id)
        else {
          const times = (this.examined.get(id)?.times ?? 0) + 1
          this.examined.set(id, { datagrams, streams: ways.streams, at: now, times })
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

/** A duration in the largest unit of which it has two. */
function durationOf(seconds: number): string {
  const [length, unit] = UNITS.find(([one]) => Math.abs(seconds) >= 2 * one) ?? [1, 'seconds']
  return `${Math.round(Math.abs(seconds) / length)} ${unit}`
}

function isIpv6(address: string): boolean {
  return address.split(':').length > 2
}

/** Faults of `all` that are not among `others`. The sentence may change while a fault lasts. */
function without(all: readonly NetworkFault[], others: readonly NetworkFault[]): NetworkFault[] {
  return all.filter(({ code, member }) => {
    return !others.some((one) => one.code === code && one.member === member)
  })
}
