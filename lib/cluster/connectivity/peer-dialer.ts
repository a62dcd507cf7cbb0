import { GyreError } from '../../base/error.js'
import type { Reversed } from '../../membership/conversations/index.js'
import type { Endpoint } from '../../membership/core/index.js'
import { type Runtime, sleep } from '../../runtime/index.js'
import { type Stream, StreamRefused, type Transport } from '../../network/transport/index.js'
import { decodeStream, encodeStream, encodeUserPacket } from '../../wire/index.js'
import type { SwimNetworkAdapter } from '../driver/swim-network-adapter.js'
import type { Member } from '../members/member.js'
import type { MemberRoster } from '../members/member-roster.js'
import { type PathAttempt, WAIT, racePaths } from './path-race.js'
import { TrafficBudget } from './traffic-budget.js'

/** The timeouts for a direct connection attempt and for a single hop of a fallback path. */
const CONNECT_TIMEOUT_MS = 5_000
export const HOP_TIMEOUT_MS = 1_500
/**
 * How long a connection attempt runs before the next path is tried in parallel, as in Happy
 * Eyeballs (RFC 8305).
 */
export const HEAD_START_MS = 300
/**
 * The interval at which further relays are tried after the first two. The interval is short because
 * many relays may have to be tried before one works.
 */
const RELAY_INTERVAL_MS = 50
const MAX_RELAYS = { alive: 64, suspect: 8, faulty: 0, left: 0 } as const
/**
 * Maximum number of relays to try if the target member refuses connections, or if either member is
 * slow.
 */
const FEW_RELAYS = 2
/** A member that takes longer than this to respond on a new connection is treated as slow. */
const LATE_GREETING_MS = 1_000
/**
 * The interval at which a delayed connection attempt checks whether the rate limit allows it to
 * start.
 */
const BUDGET_POLL_MS = 250
/** How long a working fallback path is remembered and tried first. */
const PATH_TTL_MS = 30_000
/** The number of attempts before a member is reported as unreachable over UDP or TCP. */
const ATTEMPTS = 3

interface PeerDialerDeps {
  readonly id: string
  readonly label: number
  readonly runtime: Runtime
  readonly roster: Pick<MemberRoster, 'endpointOf' | 'get' | 'isLive' | 'sample'>
  readonly transport: Pick<Transport, 'connect'>
  readonly driver: Pick<SwimNetworkAdapter, 'post' | 'roundTripMs' | 'timeouts'>
  /**
   * Pings a member over the existing RPC channel, and resolves with true if the member responds.
   */
  readonly pingChannel: (id: string) => Promise<boolean>
}

/**
 * Which kinds of traffic (UDP datagrams and TCP connections) reach a member at its advertised
 * address.
 */
export interface Reached {
  readonly datagrams: boolean
  readonly streams: boolean
}

/** The result of `PeerDialer.checkLinks`. */
export interface Links {
  /**
   * Whether a new connection can be opened in at least one direction. Undefined if the check is
   * inconclusive.
   */
  readonly opens: boolean | undefined
  /** Whether at least one existing connection, inbound or outbound, still works. */
  readonly hasWorking: boolean
  /** Whether every peer that was checked can still send calls to this member. */
  readonly isCalledByAll: boolean
}

/**
 * Performs the handshake on a new connection. Rejects with a `GyreError` if the intended member
 * refuses the connection, and with another error if a different process responds or there is no
 * response.
 */
export type Handshake = (stream: Stream) => Promise<void>

/** A connection that this member has asked a peer to open. */
interface AwaitedStream {
  readonly from: string
  /**
   * Called with the connection that the peer has opened, or with undefined if the peer sends a
   * datagram instead. Such a datagram is either part of a reachability test or a report that the
   * peer could not connect.
   */
  readonly take: (stream: Stream | undefined) => void
}

function closed(stream: Stream): boolean {
  stream.close()
  return true
}

/** The error for a peer that received a request to connect to this member but could not do so. */
const REVERSE_FAILED = new Error('the peer could not connect back to this member')

/**
 * Opens connections to other members over the first path that works:
 *
 *     direct     local ───────────────► target   to the target's advertised address
 *     reversed   local ◄─────────────── target   the target connects on request
 *     relayed    local ───► relay ────► target   a third member forwards the bytes
 *
 * `RelayServer` handles the other end of the reversed and relayed paths.
 */
export class PeerDialer {
  readonly budget: TrafficBudget
  private readonly deps: PeerDialerDeps
  /**
   * The fallback path that last worked for each member. `relay` is undefined for a reversed
   * connection.
   */
  private readonly lastPaths = new Map<
    string,
    { readonly relay: string | undefined; readonly until: number }
  >()
  /**
   * The members that this member recently failed to connect to directly. Each value is the time at
   * which the entry expires.
   */
  private readonly failedDirectUntil = new Map<string, number>()
  /** The connections that peers have been asked to open, by request number. */
  private readonly awaited = new Map<number, AwaitedStream>()
  /**
   * Standby connections, by member id. A peer that cannot accept inbound connections keeps a
   * standby connection open to this member. This member uses it to ask the peer to open further
   * connections.
   */
  readonly standbys: Map<string, Stream> = new Map()
  /**
   * The number of failed connection attempts. An increase triggers an early check of whether TCP
   * works at all.
   */
  failures = 0
  /**
   * Counts the connection attempts that needed a fallback path or found no path at all. Each
   * accepted standby connection is also counted.
   */
  detours = 0
  private stopped = false
  /** Collects the ids of the members whose calls arrive while `checkLinks` runs. */
  callers: Set<string> | undefined
  /**
   * The time at which this member lost its last working connection to any other member, or Infinity
   * while a connection still works.
   */
  tcpLostAt: number = Infinity

  constructor(deps: PeerDialerDeps) {
    this.deps = deps
    this.budget = new TrafficBudget({ id: deps.id, runtime: deps.runtime, roster: deps.roster })
  }

  /**
   * Lengthens a timeout that suits a near member by two round trips to the given member, which is the
   * time needed to connect and to exchange a message.
   */
  timeoutFor(id: string, nearMs: number): number {
    return nearMs + 2 * this.deps.driver.roundTripMs(id)
  }

  /** Waits for a message that depends on the given members. See `PeerTimeouts.receive`. */
  receive(
    stream: Stream,
    timeoutMs: number,
    ids: readonly string[],
  ): Promise<Uint8Array | undefined> {
    const { driver, roster } = this.deps
    return driver.timeouts.receive(stream, timeoutMs, () => ids.map((id) => roster.endpointOf(id)))
  }

  /**
   * Returns the relay through which a member was last reached, or undefined if the connection was
   * direct or reversed.
   */
  relayTo(id: string): string | undefined {
    const last = this.lastPaths.get(id)
    return last && this.deps.runtime.now() < last.until ? last.relay : undefined
  }

  /**
   * Returns whether a connection to the member has failed or needed a fallback path in the last 30
   * seconds.
   */
  isDoubtful(id: string): boolean {
    return this.deps.runtime.now() < (this.failedDirectUntil.get(id) ?? 0)
  }

  private recordDirectFailure(id: string): void {
    const now = this.deps.runtime.now()
    for (const [other, until] of this.failedDirectUntil)
      if (until < now) this.failedDirectUntil.delete(other)
    this.failedDirectUntil.set(id, now + PATH_TTL_MS)
    this.detours++
  }

  /**
   * Returns whether a peer keeps a standby connection open to this member. A peer does so if it
   * cannot accept inbound connections.
   */
  hasStandby(id: string): boolean {
    return this.standbys.has(id)
  }

  /** Tests whether UDP datagrams and TCP connections reach a member at its advertised address. */
  async examine(id: string): Promise<Reached> {
    const { roster, transport } = this.deps
    const endpoint = roster.endpointOf(id) as Endpoint
    // Retry, so that heavy packet loss is not mistaken for a blocked port.
    const isOpened = async (open: () => Promise<boolean>): Promise<boolean> => {
      for (let i = 0; i < ATTEMPTS; i++) if (await open()) return true
      return false
    }
    const [datagrams, streams] = await Promise.all([
      // If the member reports that it could not connect back, the datagram must have reached it.
      isOpened(() => this.connectReversed(id).then(closed, (error) => error === REVERSE_FAILED)),
      isOpened(() =>
        transport.connect(endpoint, this.timeoutFor(id, HOP_TIMEOUT_MS)).then(closed, () => false),
      ),
    ])
    this.failedDirectUntil.delete(id)
    if (streams) this.lastPaths.delete(id)
    return { datagrams, streams }
  }

  /**
   * Tests whether this member can connect to a peer, or the peer to this member. Returns undefined
   * if no connection opens and the peer reports no failure, since the peer may simply have exited.
   */
  async isLinked(id: string): Promise<boolean | undefined> {
    const { roster, transport } = this.deps
    const connectDirect = transport
      .connect(roster.endpointOf(id) as Endpoint, this.timeoutFor(id, HOP_TIMEOUT_MS))
      .then(closed, () => undefined)
    const connectReversed = this.connectReversed(id).then(closed, (error) =>
      error === REVERSE_FAILED ? false : undefined,
    )
    return (await connectDirect) ?? connectReversed
  }

  /** Checks which kinds of connection work between this member and the given live members. */
  async checkLinks(ids: readonly string[]): Promise<Links> {
    const { pingChannel, runtime } = this.deps
    const callers = (this.callers = new Set())
    const pings = Promise.all(ids.map(pingChannel))
    const allowed = ids.filter((id) => this.budget.take('check', id))
    const links = await Promise.all(allowed.map((id) => this.isLinked(id)))
    // Conclude that connections are blocked only if every member was tested. If the rate limit
    // caused a member to be skipped, that member might have accepted a connection.
    const isBlocked = allowed.length === ids.length && links.includes(false)
    const opens = links.includes(true)
    // A peer that fails to connect to this member sends a ping over an existing channel instead.
    // Give that ping time to arrive.
    if (!opens)
      await sleep(
        runtime,
        Math.max(HEAD_START_MS, ...ids.map((id) => this.timeoutFor(id, HEAD_START_MS))),
      )
    const hasOutbound = (await pings).includes(true)
    this.callers = undefined
    return {
      // The result is inconclusive unless a peer has reported a failure, because the peers may
      // simply have exited.
      opens: opens || (isBlocked ? false : undefined),
      hasWorking: hasOutbound || callers.size > 0,
      isCalledByAll: ids.every((id) => callers.has(id)),
    }
  }

  /**
   * Opens a connection to a live member.
   * @throws GyreError `UNKNOWN_MEMBER`, `UNREACHABLE`
   */
  async connect(id: string, greet: Handshake): Promise<Stream> {
    const { roster, runtime } = this.deps
    for (;;) {
      const endpoint = roster.endpointOf(id)
      if (endpoint === undefined || this.stopped) {
        throw new GyreError('UNKNOWN_MEMBER', `member "${id}" is unknown or no longer alive`)
      }
      const dialing = this.budget.spend('connect', id, () =>
        racePaths(runtime, this.attemptsTo(id, greet)),
      )
      if (dialing !== undefined) {
        return dialing.catch((cause: unknown) => {
          this.recordDirectFailure(id)
          const why =
            cause instanceof GyreError
              ? cause.message
              : 'cannot be reached directly or through a relay'
          throw new GyreError('UNREACHABLE', `${id} at ${endpoint} ${why}`, { cause })
        })
      }
      await sleep(runtime, BUDGET_POLL_MS)
    }
  }

  /**
   * Yields connection attempts in order of preference: the path that worked last, the direct path,
   * and then the fallback paths.
   */
  private *attemptsTo(id: string, greet: Handshake): Generator<PathAttempt | typeof WAIT> {
    const { roster, runtime } = this.deps
    let greetings = 0
    let isRefused = false
    const greeted = async (opening: Promise<Stream>): Promise<Stream> => {
      const stream = await opening
      greetings++
      return this.greet(id, stream, greet).finally(() => greetings--)
    }
    const via = async (relay: string | undefined): Promise<Stream> => {
      const stream = await greeted(
        relay === undefined ? this.connectReversed(id) : this.connectViaRelay(relay, id),
      )
      const now = runtime.now()
      for (const [other, { until }] of this.lastPaths) if (until < now) this.lastPaths.delete(other)
      this.lastPaths.set(id, { relay, until: now + PATH_TTL_MS })
      this.recordDirectFailure(id)
      return stream
    }
    // Wait for pending handshakes before trying another path. If a connection has opened, the path
    // works and the member is merely slow, so another attempt would only add load.
    function* awaitGreetings(): Generator<typeof WAIT> {
      for (;;) {
        if (greetings === 0) return
        yield WAIT
      }
    }

    const headStartMs = this.timeoutFor(id, HEAD_START_MS)
    const last = this.lastPaths.get(id)
    if (last && runtime.now() < last.until) yield [via(last.relay), headStartMs]
    const connectDirect = this.connectDirect(id, CONNECT_TIMEOUT_MS).catch((error: unknown) => {
      isRefused = error instanceof StreamRefused
      if (isRefused) this.budget.recordResponse(id, false)
      this.failures++
      throw error
    })
    yield [greeted(connectDirect), headStartMs]

    yield* awaitGreetings()
    const connectReversed = this.budget.spend('reverse', id, () => via(undefined))
    if (connectReversed) yield [connectReversed, 0]

    const relays = roster.sample(Infinity).filter((one) => one !== id)
    for (let tried = 0; relays.length > 0; tried++) {
      yield* awaitGreetings()
      if (this.stopped || tried >= this.maxRelays(id, isRefused)) return
      const relayed = this.budget.spend('relay', id, () => via(this.pickRelay(relays)))
      if (relayed === undefined) return
      yield [relayed, tried === 0 ? headStartMs : RELAY_INTERVAL_MS]
    }
  }

  /**
   * Performs the handshake on a new connection, and records whether the member was slow to respond.
   */
  private async greet(id: string, stream: Stream, greet: Handshake): Promise<Stream> {
    const { runtime } = this.deps
    const lateAt = runtime.now() + this.timeoutFor(id, LATE_GREETING_MS)
    await greet(stream)
      .finally(() => this.budget.recordResponse(id, runtime.now() > lateAt))
      .catch((error: unknown) => {
        stream.close()
        throw error
      })
    return stream
  }

  /**
   * Returns how many relays to try. The limit is low for a member that is suspect or refuses
   * connections, because such a member has usually exited.
   */
  private maxRelays(id: string, isRefused: boolean): number {
    const { roster } = this.deps
    if (!roster.isLive(id)) return 0
    if (isRefused || this.budget.isRestricted(id)) return FEW_RELAYS
    return MAX_RELAYS[(roster.get(id) as Member).state]
  }

  /**
   * Removes the most promising relay from the list and returns it. Relays that have worked for
   * other connections are preferred.
   */
  private pickRelay(relays: string[]): string {
    const helpful = new Set([...this.lastPaths.values()].map(({ relay }) => relay))
    const found = relays.findIndex((one) => helpful.has(one))
    const isHealthy = (one: string): boolean => !this.isDoubtful(one) && !this.budget.isSlow(one)
    const near = found < 0 ? relays.findIndex(isHealthy) : found
    return relays.splice(Math.max(0, near), 1)[0]
  }

  /**
   * Connects to a member without a relay, using its standby connection if it has one and its
   * advertised address otherwise.
   */
  async connectDirect(id: string, timeoutMs: number): Promise<Stream> {
    const { roster, transport } = this.deps
    return this.fromStandby(id) ?? transport.connect(roster.endpointOf(id) as Endpoint, timeoutMs)
  }

  /**
   * Uses a peer's standby connection to ask the peer to open a new connection to this member.
   * Returns undefined if there is no standby connection, which is normal for peers that accept
   * inbound connections.
   */
  fromStandby(id: string): Promise<Stream> | undefined {
    const standby = this.standbys.get(id)
    const ask = (number: number): void => standby?.send(encodeStream({ reverse: { number } }))
    return standby && this.requestConnection(id, ask)
  }

  /** Sends a datagram that asks a peer to connect to this member. */
  connectReversed(id: string): Promise<Stream> {
    const { driver } = this.deps
    return this.requestConnection(id, (number) =>
      driver.post(id, encodeUserPacket({ reverse: { number } })),
    )
  }

  /** Asks a member to connect to this member, and resolves with the connection. */
  private requestConnection(id: string, ask: (number: number) => void): Promise<Stream> {
    return new Promise((resolve, reject) => {
      if (this.stopped) throw REVERSE_FAILED
      const { driver, roster } = this.deps
      const peers = () => [roster.endpointOf(id)]
      const stopTimer = driver.timeouts.after(this.timeoutFor(id, HOP_TIMEOUT_MS), peers, () => {
        stopExpecting()
        reject(new Error('the peer did not connect back in time'))
      })
      const { number, stopExpecting } = this.expect(id, (stream) => {
        stopTimer()
        stopExpecting()
        if (stream === undefined) reject(REVERSE_FAILED)
        else resolve(stream)
      })
      ask(number)
    })
  }

  /**
   * Allocates a request number. Until `stopExpecting` is called, `take` is called for each
   * connection or datagram that the member sends with that number.
   */
  expect(
    from: string,
    acceptReversed: AwaitedStream['take'],
  ): { readonly number: number; readonly stopExpecting: () => void } {
    const number = this.deps.runtime.random() >>> 0
    this.awaited.set(number, { from, take: acceptReversed })
    return { number, stopExpecting: () => void this.awaited.delete(number) }
  }

  /** Prevents further connection attempts, and stops waiting for peers to connect back. */
  stop(): void {
    this.stopped = true
    for (const { take } of this.awaited.values()) take(undefined)
  }

  /** Opens a connection to a member through a relay. */
  private async connectViaRelay(relay: string, id: string): Promise<Stream> {
    const stream = await this.connectDirect(relay, this.timeoutFor(relay, HOP_TIMEOUT_MS))
    const [from, target] = [Buffer.from(this.deps.id), Buffer.from(id)]
    stream.offerTls?.()
    stream.send(encodeStream({ relayOpen: { label: this.deps.label >>> 0, from, target } }))
    const bytes = await this.receive(
      stream,
      this.timeoutFor(relay, HOP_TIMEOUT_MS) + this.timeoutFor(id, HOP_TIMEOUT_MS),
      [relay, id],
    )
    const message = bytes && decodeStream(bytes)
    if (message && 'relayOpened' in message && message.relayOpened.refusal === '') return stream
    stream.close()
    throw new Error(`relay "${relay}" cannot reach "${id}"`)
  }

  /**
   * Hands a reversed connection (one that a peer has opened on request) to the local caller that is
   * waiting for it. Returns false if there is no such caller.
   */
  acceptReversed(stream: Stream, { from, number }: Reversed): boolean {
    const awaited = this.awaited.get(number)
    if (awaited?.from !== Buffer.from(from).toString()) return false
    awaited.take(stream)
    return true
  }

  /**
   * Notifies the local caller that is waiting for a datagram with this request number. Returns
   * false if no caller is waiting.
   */
  acceptDatagram(from: string, number: number): boolean {
    const awaited = this.awaited.get(number)
    if (awaited?.from !== from) return false
    awaited.take(undefined)
    return true
  }
}
