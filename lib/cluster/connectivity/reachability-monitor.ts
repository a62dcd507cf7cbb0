import type { Endpoint } from '../../core/index.js'
import { CoalescingTimer, type Runtime } from '../../runtime/index.js'
import type { Stream, Transport } from '../../transport/index.js'
import { decodeStream, encodeStream } from '../../wire/index.js'
import type { Driver } from '../driver/network-driver.js'
import type { Roster } from '../members/member-roster.js'
import type { Links, Paths, Reached } from './peer-dialer.js'

/** Members that are asked at a time whether they reach us; without any reason to ask, one is. */
const ASKED = 2
/** How long they try, and how long we wait for them to say that they have. */
const TRIES_MS = 3_000
/** The next question comes after this time if we are accused meanwhile, and while others do not reach us. */
const AGAIN_MS = 5_000
/** The next question in any case: a port may be closed while nobody needs it. */
const REGULAR_MS = 120_000
/** Pause before the question is repeated whose answer was new and bad: those asked may be the reason. */
const CONFIRM_MS = 1_000
/**
 * Equal bad answers in a row after which they count; more where streams alone fail while probes are lost,
 * too. With 30 % loss, two would call an open port closed in one of ten clusters within a minute.
 */
const ANSWERS = 2
const LOSSY_ANSWERS = 6
/** Interval at which lost standby streams are opened again. */
const STANDBY_MS = 1_000
/**
 * Interval at which a member of a ring tries one stream, and time-out for it. If it does not open, it tries
 * this many more.
 */
const TRIED_EVERY_MS = 10_000
/**
 * The next one comes by this much sooner where one that was needed has not opened: the slots of a member
 * without streams shall have other owners within ten seconds.
 */
const SOONER_MS = 7_000
const TRIED_MS = 500
const LINKS_MAX = 16
/**
 * How long a member keeps its slots while no new connection opens and only some members have an open one.
 * Moving the slots can lose their state, so a short outage is waited out.
 */
const BLOCKED_GRACE_MS = 60_000
const CONNECTED: Links = { opens: true, hasWorking: true, isCalledByAll: true }

interface ReachabilityParts {
  readonly id: string
  readonly label: number
  readonly runtime: Runtime
  readonly driver: Pick<Driver, 'node'>
  readonly roster: Pick<Roster, 'endpointOf' | 'get' | 'isLive' | 'live' | 'sample'>
  readonly transport: Pick<Transport, 'connect'>
  readonly messenger: { readonly paths: Paths }
}

/** Clocks that differ by more are a fault: one of them was set wrongly, or not at all. */
const APART_SECONDS_MAX = 60

/** Whether two clocks that differ by so many seconds are apart. */
export function areApart(seconds: number): boolean {
  return Math.abs(seconds) > APART_SECONDS_MAX
}

interface DialBackResult extends Reached {
  /** The member that answers. */
  readonly id: string
  /** How far the member's wall clock is ahead of ours; undefined: an older version does not say. */
  readonly aheadSeconds: number | undefined
}

/**
 * Whether the others reach this member at the address that it advertises. It cannot know by itself: its own
 * messages go out, and are answered, also where no other member could begin to talk to it (a wrong
 * `advertise`, a port that is not open, an address that has changed). So it asks two members to dial back.
 *
 * Where nothing gets through, it keeps streams open to the others, over which they can ask it for more.
 */
export class Reachability {
  /** Result of the last question; undefined: no member has been asked, or has answered. */
  reached: Reached | undefined
  /** How far ahead of ours the wall clocks of the members are that have answered last, in seconds. */
  clocks: ReadonlyMap<string, number> = new Map()
  /** False from a doubt until others reach us, or enough questions have had the same bad answer. */
  isSure = true
  /** Questions that have come to an end. */
  questions = 0
  /** Whether this member must give up its slots, because requests from other members cannot reach it. */
  isCutOff = false
  /** The time since which no new connection has opened in either direction, or Infinity. */
  private blockedAt = Infinity
  private readonly parts: ReachabilityParts
  private readonly standbys = new Map<string, Stream>()
  private checking = false
  private dueAt = 0
  /** Whether the last question has found nothing wrong. */
  private isFine = false
  /** Questions in a row with the same answer, and probes that were lost before the one before them. */
  private sameAnswers = 0
  private lostBefore = 0
  private lost = 0
  private tryAt = 0
  /** Streams that had failed to open when we last tried one. */
  private failures = 0
  /** Accusations that we have refuted, and asked for. */
  private refuted = 0
  private stopped = false
  private readonly standing: CoalescingTimer

  constructor(parts: ReachabilityParts) {
    this.parts = parts
    this.standing = new CoalescingTimer(parts.runtime, () => this.keepStandbys())
  }

  /** Notices a reason to ask: the first other members, an accusation, a doubt. Call it after each input. */
  look(now: number): void {
    const { driver, messenger } = this.parts
    const soonerMs = messenger.paths.failures > this.failures ? SOONER_MS : 0
    if (now >= this.tryAt - soonerMs && !this.stopped) void this.tryStreams()
    if (this.checking || this.stopped || now < this.dueAt) return
    const { refutations } = driver.node.counters
    const isCalm = this.isFine && this.isSure && refutations === this.refuted
    if ((isCalm && now < this.dueAt + REGULAR_MS) || driver.node.liveCount === 1) return
    // An overloaded member is suspected often, and each suspicion is a reason for another check.
    if (!messenger.paths.budget.take('check', this.parts.id)) {
      this.dueAt = now + CONFIRM_MS
      return
    }
    this.refuted = refutations
    void this.check(isCalm ? 1 : ASKED)
  }

  /** Asks again at once: our wall clock was set. */
  clockWasSet(): void {
    this.dueAt = -REGULAR_MS
  }

  /** Members are reached by a detour only: asks the others whether we are the reason. */
  doubt(): void {
    if (this.reached?.datagrams && this.reached.streams) this.isSure = false
  }

  /** Finds out whether streams pass at all. Only members of a ring have to know it before they need one. */
  private async tryStreams(): Promise<void> {
    const { id: self, messenger, roster, runtime, transport } = this.parts
    this.tryAt = Infinity
    this.failures = messenger.paths.failures
    const isNeeded = this.isCutOff || roster.get(self)?.rings.length !== 0
    const others = isNeeded ? this.sampleFastFirst().slice(0, LINKS_MAX) : []
    if (others.length > 0) {
      const one = transport.connect(roster.endpointOf(others[0]) as Endpoint, TRIED_MS)
      const isOpened = await one.then((stream) => (stream.close(), true)).catch(() => false)
      const rest = others.filter((id) => roster.isLive(id))
      this.recordLinks(isOpened ? CONNECTED : await messenger.paths.checkLinks(rest))
    } else this.recordLinks(CONNECTED)
    this.tryAt = runtime.now() + TRIED_EVERY_MS - (this.blockedAt < Infinity ? SOONER_MS : 0)
  }

  /** Decides whether this member is cut off, and whether slot state can still be transferred. */
  private recordLinks({ opens, hasWorking, isCalledByAll }: Links): void {
    if (opens === undefined) return
    const { paths } = this.parts.messenger
    const now = this.parts.runtime.now()
    if (!opens) {
      this.reached = { datagrams: true, streams: false }
      this.isSure = true
      this.isFine = false
    } else if (this.blockedAt < Infinity) this.dueAt = 0
    this.blockedAt = opens ? Infinity : Math.min(this.blockedAt, now)
    paths.cutOffAt = opens || hasWorking ? Infinity : Math.min(paths.cutOffAt, now)
    const isOverdue = !isCalledByAll && now - this.blockedAt >= BLOCKED_GRACE_MS
    this.isCutOff = !opens && (this.isCutOff || !hasWorking || isOverdue)
  }

  /** Returns the other live members in random order, with the slow ones last. */
  private sampleFastFirst(): string[] {
    const { budget } = this.parts.messenger.paths
    const others = this.parts.roster.sample(Infinity)
    return [
      ...others.filter((id) => !budget.isSlow(id)),
      ...others.filter((id) => budget.isSlow(id)),
    ]
  }

  /** Asks `count` of the others. */
  private async check(count: number): Promise<void> {
    const { runtime, roster } = this.parts
    const before = this.reached
    this.checking = true
    const asked = this.sampleFastFirst().filter((id) => roster.get(id)?.relays)
    let all = await Promise.all(asked.slice(0, count).map((id) => this.ask(id)))
    const isGood = typeof all[0] === 'object' && all[0].datagrams && all[0].streams
    if (count < ASKED && !isGood) return this.check(ASKED)
    // Perhaps it is only the links to these, or packets are lost.
    if (all.every((one) => one === 'closed')) {
      all = await Promise.all(asked.slice(0, 2 * ASKED).map((id) => this.ask(id)))
    }
    const answers = all.filter((one) => typeof one === 'object')
    const clocks = answers.flatMap(({ id, aheadSeconds }): [string, number][] => {
      return aheadSeconds === undefined ? [] : [[id, aheadSeconds]]
    })
    if (clocks.length > 0) this.clocks = new Map(clocks)
    const closed = asked.filter((id, i) => all[i] === 'closed' && roster.get(id)?.state === 'alive')
    if (all.length > 1 && closed.length === all.length) {
      // They answer probes, so they live: no streams leave this host.
      this.reached = { datagrams: true, streams: false }
    } else if (answers.length > 0) {
      const datagrams = answers.some((one) => one.datagrams)
      this.reached = { datagrams, streams: answers.some((one) => one.streams) }
    }
    const { datagrams, streams } = this.reached ?? { datagrams: true, streams: true }
    const isSame = before?.datagrams === datagrams && before.streams === streams
    this.isSure = this.isBelieved(isSame, { datagrams, streams })
    const isSkewed = [...this.clocks.values()].some(areApart)
    this.isFine = this.reached !== undefined && datagrams && streams && !isSkewed
    this.questions++
    this.dueAt = runtime.now() + (this.isSure ? AGAIN_MS : CONFIRM_MS)
    this.checking = false
    if (!datagrams && !streams) this.standing.schedule(0)
  }

  /** Counts an answer. Returns whether it is good, or has come often enough. */
  private isBelieved(isSame: boolean, { datagrams, streams }: Reached): boolean {
    const { probesRelayed, probesFailed } = this.parts.driver.node.counters
    if (!isSame) this.lostBefore = this.lost
    this.lost = probesRelayed + probesFailed
    this.sameAnswers = isSame ? this.sameAnswers + 1 : 1
    const isLossy = datagrams && this.lost > this.lostBefore
    return (datagrams && streams) || this.sameAnswers >= (isLossy ? LOSSY_ANSWERS : ANSWERS)
  }

  stop(): void {
    this.stopped = true
    this.standing.stop()
    for (const stream of this.standbys.values()) stream.close()
  }

  /** Has a member try to reach us. Undefined: it has not answered; `closed`: no stream to it opens. */
  private async ask(id: string): Promise<DialBackResult | 'closed' | undefined> {
    const { label, roster, runtime, transport, messenger } = this.parts
    const endpoint = roster.endpointOf(id)
    // It may have gone since it was chosen.
    if (endpoint === undefined || !messenger.paths.budget.take('check', id)) return undefined
    const stream = await transport.connect(endpoint, TRIES_MS).catch(() => undefined)
    if (stream === undefined) return 'closed'
    const reached = { datagrams: false, streams: false }
    const { number, stopExpecting } = messenger.paths.expect(id, (back) => {
      if (back === undefined) reached.datagrams = true
      else reached.streams = true
      back?.close()
    })
    const from = Buffer.from(this.parts.id)
    stream.send(encodeStream({ dialBack: { label: label >>> 0, from, number } }))
    const bytes = await stream.receive(2 * TRIES_MS)
    const message = bytes && decodeStream(bytes)
    stream.close()
    stopExpecting()
    if (message === undefined || !('dialedBack' in message)) return undefined
    const { seconds = 0 } = message.dialedBack
    return {
      id,
      ...reached,
      aheadSeconds: seconds > 0 ? seconds - runtime.epochSeconds() : undefined,
    }
  }

  /** Keeps a stream open to each other member for as long as nothing else reaches us. */
  private keepStandbys(): void {
    if (this.reached?.datagrams || this.reached?.streams) {
      for (const stream of this.standbys.values()) stream.close()
      return
    }
    for (const { id, isSelf, relays } of this.parts.roster.live()) {
      if (!isSelf && relays && !this.standbys.has(id)) void this.standBy(id)
    }
    this.standing.schedule(STANDBY_MS)
  }

  private async standBy(id: string): Promise<void> {
    const { label, roster, transport } = this.parts
    const endpoint = roster.endpointOf(id) as Endpoint
    // It ends before the next attempt.
    const opening = transport.connect(endpoint, STANDBY_MS / 2)
    const stream = await opening.catch(() => undefined)
    if (stream === undefined) return
    this.standbys.set(id, stream)
    stream.send(encodeStream({ standby: { label: label >>> 0, from: Buffer.from(this.parts.id) } }))
    void this.serve(id, stream).then(() => this.standbys.delete(id))
  }

  /** Opens a stream to the member each time that it asks for one. */
  private async serve(id: string, stream: Stream): Promise<void> {
    for (;;) {
      const bytes = await stream.receive(Infinity)
      const message = bytes && decodeStream(bytes)
      if (message === undefined || !('reverse' in message)) return stream.close()
      void this.parts.messenger.paths.answerReverse(id, message.reverse, true)
    }
  }
}
