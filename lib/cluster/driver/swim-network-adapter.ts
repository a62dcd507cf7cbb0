import { GyreError } from '../../base/error.js'
import {
  TcpExchangeManager,
  KeyChangeInitiator,
  StrangerCheck,
  SyncInitiator,
  type ExitObserver,
  type KeyChange,
  type StrangerObserver,
  type SyncOutcome,
  type SyncPolicy,
} from '../../membership/conversations/index.js'
import {
  ProtocolEventLog,
  labelOf,
  NO_MEMBER,
  SKEW_SECONDS_MAX,
  SwimNode,
  type Endpoint,
  type Identity,
  type Outbox,
  type EngineOptions,
  type Standing,
  type SwimNodeOptions,
  type MemberIndex,
  type WireVersions,
} from '../../membership/core/index.js'
import type { Runtime } from '../../runtime/index.js'
import type { KeyRefusal } from '../../network/encryption/index.js'
import type { Stream, Transport } from '../../network/transport/index.js'
import { PeerTimeouts } from './peer-timeouts.js'
import { SwimEventLoop } from './swim-event-loop.js'
import { TcpExchangeRunner } from './tcp-exchange-runner.js'
import { StreamAcceptor, type StreamServices } from './stream-acceptor.js'

/**
 * The capacity of the protocol event log, which holds the events about all members. Each entry
 * takes 20 bytes.
 */
const JOURNAL_CAPACITY = 16_384

/** The callbacks through which `SwimNetworkAdapter` reports events to the cluster. */
export interface DriverListener extends StreamServices, ExitObserver {
  changed(member: MemberIndex, from: Standing, to: Standing): void
  superseded(by: Endpoint): void
  /**
   * Uses a peer's standby connection to ask the peer to open a new connection to this member.
   * Returns undefined if the peer has no standby connection.
   */
  fromStandby(member: string): Promise<Stream> | undefined
  /** Called after all changes caused by one engine input have been reported. */
  settled(): void
  /** Called when the engine has failed and stopped. */
  failed(error: unknown): void
  /**
   * Called with an application message from a live member. The bytes are valid only during the
   * call.
   */
  message(from: string, bytes: Uint8Array): void
}

/**
 * A factory for the protocol engine. The simulator supplies its own so that it can observe the
 * engine.
 */
export type EngineOf = (options: SwimNodeOptions) => SwimNode

const newEngine: EngineOf = (options) => new SwimNode(options)

interface SwimNetworkAdapterDeps {
  readonly transport: Transport
  readonly runtime: Runtime
  readonly engineOf?: EngineOf
  /** Whether the member runs in a real process instead of a simulation. */
  readonly isReal?: boolean
  /** Replaces the description of a peer's refusal of this member's keys. */
  readonly describeRefusal?: ((refusal: KeyRefusal) => string) | undefined
}

interface DriverOptions {
  readonly protocol: EngineOptions
  readonly cluster: string
  readonly id: string
  readonly endpoint: Endpoint
  readonly meta: Uint8Array
  /** The seed of the engine's random number generator. */
  readonly seed: SwimNodeOptions['seed']
  readonly identity: Identity | undefined
  /** The last incarnation and the cluster id from the snapshot. Each is 0 if unknown. */
  readonly past: { readonly incarnation: number; readonly genesis: number }
  readonly versions?: WireVersions
}

/**
 * Connects the SWIM protocol engine to the network. It sends the engine's outgoing packets, and
 * passes incoming traffic to the engine.
 */
export class SwimNetworkAdapter implements Outbox {
  readonly node: SwimNode
  readonly loop: SwimEventLoop
  readonly journal: ProtocolEventLog = new ProtocolEventLog(JOURNAL_CAPACITY)
  readonly transport: Transport
  readonly conversations: TcpExchangeManager
  readonly timeouts: PeerTimeouts
  /**
   * Called when a sync reveals a different cluster with the same name. The merge detector sets this
   * callback.
   */
  onOtherCluster!: (at: Endpoint, oldest: string) => void
  private readonly metOtherCluster = (at: Endpoint, oldest: string): void =>
    this.onOtherCluster(at, oldest)
  /** The merge detector sets this observer. */
  strangerObserver: StrangerObserver | undefined
  private readonly strangers: StrangerCheck
  private readonly lines: TcpExchangeRunner
  private acceptor!: StreamAcceptor
  private readonly runtime: Runtime
  private readonly protocol: EngineOptions
  private readonly describeRefusal: SwimNetworkAdapterDeps['describeRefusal']
  private listener!: DriverListener
  /** Observes every datagram in plaintext. The bytes are valid only during the call. */
  tap: ((sent: boolean, peer: Endpoint, bytes: Uint8Array) => void) | undefined

  constructor(
    {
      transport,
      runtime,
      engineOf = newEngine,
      describeRefusal,
      isReal = false,
    }: SwimNetworkAdapterDeps,
    options: DriverOptions,
  ) {
    const { protocol, past, ...own } = options
    this.transport = transport
    this.runtime = runtime
    this.protocol = protocol
    this.describeRefusal = describeRefusal
    const epochSeconds = runtime.epochSeconds()
    // Start above the last saved incarnation even if the clock was set back, or peers would ignore
    // this member's record as outdated. The exception is a saved incarnation that is far in the
    // future. It was saved while the clock was wrong and peers would reject it, so it is discarded.
    // If a peer did accept that incarnation, this member will learn it from that peer.
    const isAhead = past.incarnation > epochSeconds + SKEW_SECONDS_MAX / 2
    const incarnation = isAhead ? epochSeconds : Math.max(epochSeconds, past.incarnation + 1)
    const record = { ...own, incarnation, epochSeconds }
    this.node = engineOf({ ...record, protocol, outbox: this, journal: this.journal })
    this.node.adoptGenesis(past.genesis)
    const settled = (): void => this.listener.settled()
    const ticked = (now: number): void => this.conversations.tick(now)
    const failed = (error: unknown): void => this.listener.failed(error)
    this.loop = new SwimEventLoop({ node: this.node, runtime, protocol, settled, ticked, failed })
    const fromStandby = (member: string) => this.listener.fromStandby(member)
    const timeouts = new PeerTimeouts({ label: labelOf(own.cluster), runtime, transport, isReal })
    this.timeouts = timeouts
    this.lines = new TcpExchangeRunner({ loop: this.loop, transport, fromStandby, timeouts })
    const { node, lines: dialer, metOtherCluster } = this
    const exits: ExitObserver = {
      closed: (id) => this.listener.closed(id),
      disconnected: (...args) => this.listener.disconnected(...args),
      exited: (...args) => this.listener.exited(...args),
      hasEnded: (id) => this.listener.hasEnded(id),
    }
    this.strangers = new StrangerCheck(node, {
      expectsPeers: () => this.strangerObserver?.expectsPeers() === true,
      met: (meeting) => this.strangerObserver?.met(meeting),
    })
    this.conversations = new TcpExchangeManager(
      { node, dialer, exits, strangers: this.strangers, onOtherCluster: metOtherCluster },
      protocol,
    )
  }

  /**
   * Starts receiving datagrams and connections, and reports the resulting events to the listener.
   */
  listen(listener: DriverListener): void {
    const { loop, node, transport, lines, conversations, timeouts } = this
    this.listener = listener
    this.acceptor = new StreamAcceptor({ loop, lines, conversations, timeouts, services: listener })
    transport.start({
      datagram: (from, bytes) => {
        if (timeouts.accept(bytes)) return
        this.tap?.(false, from, bytes)
        loop.input((now) => node.receive(now, from, bytes, bytes.length))
      },
      stream: (stream) => void this.serve(stream),
    })
  }

  /**
   * Serves a connection on which the peer sends the first message. Either side may have opened the
   * connection.
   */
  serve(stream: Stream): Promise<void> {
    return this.acceptor.serve(stream)
  }

  /**
   * Starts the engine without joining through a seed. If `founds` is true, this member founds a new
   * cluster. Otherwise, it waits to join an existing cluster.
   */
  start(founds: boolean): void {
    if (founds) this.node.adoptGenesis(this.runtime.random() | 1)
    this.loop.input((now) => this.node.start(now))
  }

  stop(): void {
    this.conversations.watches.stop()
    this.loop.stop()
  }

  /**
   * Asks another member to change its keys. Resolves with the reason for a failure, or '' on
   * success.
   */
  async askKeyChange(endpoint: Endpoint, change: KeyChange, timeoutMs: number): Promise<string> {
    let why = ''
    for (const keyId of this.transport.keyIds as readonly string[]) {
      const opener = new KeyChangeInitiator(change, timeoutMs)
      const refused = await this.lines.dialAndWait(endpoint, opener, keyId)
      why = refused?.message ?? opener.refusal
      // A member that has just joined may know only an older key, so try each key in turn.
      if (refused?.reason !== 'UNKNOWN_KEY') break
    }
    return why
  }

  /**
   * Exchanges the member list with the member at an endpoint. `keyId` selects the encryption key
   * and defaults to the active key. `expectedIds` is set if the address comes from the snapshot, so
   * that the sync continues only with a member of this cluster.
   * @throws GyreError `JOIN_REFUSED` or `CLOCK_SKEW`
   */
  async syncWith(
    to: Endpoint,
    joining: boolean,
    keyId?: string,
    expectedIds?: readonly string[],
    policy?: SyncPolicy,
  ): Promise<SyncOutcome> {
    const connectTimeoutMs = 2 * (this.protocol.periodMs + this.node.roundTripMs(NO_MEMBER))
    const { node, metOtherCluster } = this
    const opener = new SyncInitiator(node, {
      ...policy,
      strangers: this.strangers,
      onOtherCluster: metOtherCluster,
      to,
      joining,
      connectTimeoutMs,
      expectedIds,
    })
    const refused = await this.lines.dialAndWait(to, opener, keyId)
    if (refused !== undefined) {
      const { reason } = refused
      const message = this.describeRefusal?.(refused) ?? refused.message
      throw new GyreError('JOIN_REFUSED', `${to} rejected this member (${reason}): ${message}`, {
        endpoint: to,
      })
    }
    if (opener.refusal !== undefined) throw opener.refusal
    return opener.outcome
  }

  /**
   * Sends an application message to a member in a datagram. Does nothing if the member is unknown.
   */
  post(to: string, bytes: Uint8Array): void {
    const member = this.node.table.findId(to)
    if (member !== NO_MEMBER) this.loop.input((now) => this.node.message(now, member, bytes))
  }

  /** Returns the estimated round-trip time to a member. See `SwimNode.roundTripMs`. */
  roundTripMs(id: string): number {
    return this.node.roundTripMs(this.node.table.findId(id))
  }

  // The following methods implement the engine's `Outbox` interface.

  send(to: Endpoint, bytes: Uint8Array, length: number): void {
    this.tap?.(true, to, bytes.subarray(0, length))
    this.transport.send(to, bytes, length)
  }

  streamPing(member: MemberIndex, sequence: number): void {
    this.conversations.ping(member, sequence)
  }

  message(from: MemberIndex, bytes: Uint8Array): void {
    this.listener.message(this.node.table.id(from), bytes)
  }

  sync(member: MemberIndex): void {
    this.conversations.repair(member)
  }

  changed(member: MemberIndex, from: Standing, to: Standing): void {
    this.conversations.watches.changed(this.loop.now())
    this.listener.changed(member, from, to)
  }

  exited(member: MemberIndex, incarnation: number): void {
    this.listener.exited(this.node.table.id(member), incarnation)
  }

  disconnected(member: MemberIndex, incarnation: number): void {
    this.listener.disconnected(this.node.table.id(member), incarnation)
  }

  superseded(by: Endpoint): void {
    this.listener.superseded(by)
  }
}
