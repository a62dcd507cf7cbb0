import { GyreError } from '../../base/error.js'
import {
  ConversationManager,
  KeyChangeInitiator,
  SyncInitiator,
  type KeyChange,
} from '../../conversations/index.js'
import {
  Journal,
  NO_MEMBER,
  SKEW_SECONDS_MAX,
  SwimNode,
  type Endpoint,
  type Identity,
  type Outbox,
  type ProtocolOptions,
  type Standing,
  type SwimNodeOptions,
  type MemberIndex,
  type WireVersions,
} from '../../core/index.js'
import type { Runtime } from '../../runtime/index.js'
import type { Stream, Transport } from '../../transport/index.js'
import { EngineLoop } from './engine-loop.js'
import { Lines, Reception, type StreamServices } from './stream-driver.js'

/** Notes that the journal keeps, of all members together: 20 bytes each. */
const JOURNAL_NOTES = 16_384

/** Reports of the driver to the cluster, always after the engine has returned. */
export interface DriverListener extends StreamServices {
  changed(member: MemberIndex, from: Standing, to: Standing): void
  superseded(by: Endpoint): void
  /** See `Paths.fromStandby`. */
  fromStandby(member: string): Promise<Stream> | undefined
  /** All changes that one input has caused have been reported. */
  settled(): void
  /** The engine has failed, and does nothing any more. */
  failed(error: unknown): void
  /** A users' message from a live member. The bytes are valid only during the call. */
  message(from: string, bytes: Uint8Array): void
}

/** Creates the protocol engine: `new SwimNode(options)`, or one that the simulator can observe. */
export type EngineOf = (options: SwimNodeOptions) => SwimNode

const newEngine: EngineOf = (options) => new SwimNode(options)

interface DriverParts {
  readonly transport: Transport
  readonly runtime: Runtime
  readonly engineOf?: EngineOf
}

interface DriverOptions {
  readonly protocol: ProtocolOptions
  readonly cluster: string
  readonly id: string
  readonly endpoint: Endpoint
  readonly meta: Uint8Array
  readonly identity: Identity | undefined
  /** From the snapshot: our last incarnation, and the genesis; 0 if unknown. */
  readonly past: { readonly incarnation: number; readonly genesis: number }
  readonly versions?: WireVersions
}

/** Connects the pure engine to the network: sends what is in its outbox, and gives it what arrives. */
export class Driver implements Outbox {
  readonly node: SwimNode
  readonly loop: EngineLoop
  readonly journal: Journal = new Journal(JOURNAL_NOTES)
  readonly transport: Transport
  readonly conversations: ConversationManager
  /** Set by the merge detector. See `ConversationParts.metOtherCluster`. */
  onOtherCluster!: (at: Endpoint, oldest: string) => void
  private readonly metOtherCluster = (at: Endpoint, oldest: string): void =>
    this.onOtherCluster(at, oldest)
  private readonly lines: Lines
  private reception!: Reception
  private readonly runtime: Runtime
  private readonly protocol: ProtocolOptions
  private listener!: DriverListener
  /** Sees each datagram, in clear; the bytes are valid only during the call. */
  tap: ((sent: boolean, peer: Endpoint, bytes: Uint8Array) => void) | undefined

  constructor({ transport, runtime, engineOf = newEngine }: DriverParts, options: DriverOptions) {
    const { protocol, past, ...own } = options
    this.transport = transport
    this.runtime = runtime
    this.protocol = protocol
    const epochSeconds = runtime.epochSeconds()
    const seed = [runtime.random(), runtime.random()] as const
    // Above our last incarnation, even if the clock was set back: with a lower one, others would
    // ignore us as an outdated record of ourselves. But one far ahead was written when the clock was wrong:
    // with it they would refuse us. If one of them has heard of it after all, it will tell us.
    const isAhead = past.incarnation > epochSeconds + SKEW_SECONDS_MAX / 2
    const incarnation = isAhead ? epochSeconds : Math.max(epochSeconds, past.incarnation + 1)
    const record = { ...own, incarnation, epochSeconds, seed }
    this.node = engineOf({ ...record, protocol, outbox: this, journal: this.journal })
    this.node.adoptGenesis(past.genesis)
    const settled = (): void => this.listener.settled()
    const ticked = (now: number): void => this.conversations.watches.tick(now)
    const failed = (error: unknown): void => this.listener.failed(error)
    this.loop = new EngineLoop({ node: this.node, runtime, protocol, settled, ticked, failed })
    const fromStandby = (member: string) => this.listener.fromStandby(member)
    this.lines = new Lines({ loop: this.loop, transport, fromStandby })
    const { node, lines: dialer, metOtherCluster } = this
    this.conversations = new ConversationManager(
      { node, dialer, onOtherCluster: metOtherCluster },
      protocol,
    )
  }

  /** Starts receiving datagrams and streams, and reports to the listener what they cause. */
  listen(listener: DriverListener): void {
    const { loop, node, transport, lines, conversations } = this
    this.listener = listener
    this.reception = new Reception({ loop, lines, conversations, services: listener })
    transport.start({
      datagram: (from, bytes) => {
        this.tap?.(false, from, bytes)
        loop.input((now) => node.receive(now, from, bytes, bytes.length))
      },
      stream: (stream) => void this.serve(stream),
    })
  }

  /** Serves a stream on which another member speaks first, whichever of the two has opened it. */
  serve(stream: Stream): Promise<void> {
    return this.reception.serve(stream)
  }

  /** Starts the engine though no member has let us in: as a cluster's founder, or to wait for one. */
  start(founds: boolean): void {
    if (founds) this.node.adoptGenesis(this.runtime.random() | 1)
    this.loop.input((now) => this.node.start(now))
  }

  stop(): void {
    this.conversations.watches.stop()
    this.loop.stop()
  }

  /** Has another member change its keys. Resolves with the reason why not, or ''. */
  async askKeyChange(endpoint: Endpoint, change: KeyChange, timeoutMs: number): Promise<string> {
    let why = ''
    for (const keyId of this.transport.keyIds as readonly string[]) {
      const opener = new KeyChangeInitiator(change, timeoutMs)
      const refused = await this.lines.hold(endpoint, opener, keyId)
      why = refused?.message ?? opener.refusal
      // A joiner may know only a key that we no longer use.
      if (refused?.reason !== 'UNKNOWN_KEY') break
    }
    return why
  }

  /**
   * Syncs with the member at an endpoint, as a joiner or as a member. `keyId`: the key that
   * encrypts the stream; by default the one in use. `expectedIds` is set if the address comes from
   * the snapshot, so that the sync continues only with a member of this cluster.
   * @returns false if it could not be reached.
   * @throws GyreError `JOIN_REFUSED` or `CLOCK_SKEW`
   */
  async syncWith(
    to: Endpoint,
    joining: boolean,
    keyId?: string,
    expectedIds?: readonly string[],
  ): Promise<boolean> {
    const connectTimeoutMs = 2 * this.protocol.periodMs
    const { node, metOtherCluster } = this
    const opener = new SyncInitiator(node, {
      onOtherCluster: metOtherCluster,
      to,
      joining,
      connectTimeoutMs,
      expectedIds,
    })
    const refused = await this.lines.hold(to, opener, keyId)
    if (refused !== undefined) {
      const { reason, message: sentence } = refused
      throw new GyreError('JOIN_REFUSED', `${to} refused us (${reason}): ${sentence}`, {
        endpoint: to,
      })
    }
    if (opener.refusal !== undefined) throw opener.refusal
    return opener.hasSucceeded
  }

  /** Sends a users' message to a member in a datagram; does nothing where no member has the id. */
  post(to: string, bytes: Uint8Array): void {
    const member = this.node.table.findId(to)
    if (member !== NO_MEMBER) this.loop.input((now) => this.node.message(now, member, bytes))
  }

  // The engine's outbox.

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

  superseded(by: Endpoint): void {
    this.listener.superseded(by)
  }
}
