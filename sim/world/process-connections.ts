import {
  TcpExchangeManager,
  SyncInitiator,
  type Conversation,
  type Dialer,
  type Connection,
  type Initiator,
  type StreamMessage,
} from '../../lib/membership/conversations/index.js'
import {
  EVIDENCE,
  isLive,
  type Endpoint,
  type Evidence,
  type MemberIndex,
} from '../../lib/membership/core/index.js'
import { decodeStream, encodeStream } from '../../lib/wire/index.js'
import { draw } from '../network/draw.js'
import type { SimulatedSwimProcess } from './simulated-swim-process.js'
import type { ProcessScheduler } from './process-scheduler.js'
import {
  unreachableHost,
  VirtualSocket,
  type SocketHost,
  type SocketListener,
} from './virtual-socket.js'

/** If a process has not joined after this time, it tries to join through another member. */
const JOIN_RETRY_US = 1_000_000
const SEEDS = 0x73656564

/**
 * Manages the TCP connections of one simulated process. It runs the production code in
 * `lib/membership/conversations` on virtual sockets.
 */
export class ProcessConnections implements SocketHost, Dialer {
  readonly ends: Set<VirtualSocket> = new Set()
  /** True if the host or a firewall refuses incoming connections. */
  refuses = false
  /**
   * Manages the TCP exchanges of the current process instance. The manager is created on first use.
   */
  private current: TcpExchangeManager | undefined
  /**
   * The sockets that were open when the host crashed. Once the host has restarted, the other end of
   * each socket receives a reset.
   */
  private abandoned: VirtualSocket[] = []
  private readonly process: SimulatedSwimProcess
  private readonly processes: ProcessScheduler
  /** Returns the connections of another process, given its index. */
  private readonly hostOf: (index: number) => SocketHost

  constructor(
    process: SimulatedSwimProcess,
    processes: ProcessScheduler,
    hostOf: (index: number) => SocketHost,
  ) {
    this.process = process
    this.processes = processes
    this.hostOf = hostOf
  }

  get index(): number {
    return this.process.index
  }

  get conversations(): TcpExchangeManager {
    const { process, processes } = this
    return (this.current ??= new TcpExchangeManager(
      { node: process.running, dialer: this },
      processes.protocol,
    ))
  }

  get answers(): 'takes' | 'refuses' | 'nothing' {
    if (this.refuses) return 'refuses'
    return this.process.engine === undefined ? 'nothing' : 'takes'
  }

  /**
   * Resets the state when the process restarts. The host does not recognise the connections of the
   * previous process instance.
   */
  begin(): void {
    this.refuses = false
    this.current = undefined
    for (const end of this.abandoned) end.revive()
    this.abandoned = []
  }

  /**
   * Called when the process has exited. If the host is still running, it closes the process's
   * connections. If the host has crashed too, the peers are not notified.
   */
  end(): void {
    for (const end of this.ends) {
      if (this.refuses) end.kill()
      else {
        end.abandon()
        this.abandoned.push(end)
      }
    }
  }

  /** Closes all connections and refuses new ones, as a firewall would. */
  refuse(): void {
    this.refuses = true
    for (const end of this.ends) end.cut()
  }

  when(run: () => void): void {
    const { process } = this
    if (process.engine === undefined) return
    this.processes.input(process, 0, (now) => {
      run()
      return process.running.schedule(now)
    })
  }

  accept(end: VirtualSocket): void {
    end.listener = new ExchangeSocketAdapter(this, end)
  }

  dial(to: Endpoint, initiator: Initiator): void {
    const { process, processes } = this
    const hidden = processes.hiddenAt(to)
    const target = hidden < 0 ? processes.indexOf(to) : hidden
    if (target < 0) return
    const other = hidden < 0 ? this.hostOf(target) : unreachableHost(target)
    const failed = (evidence: Evidence): void => {
      if (evidence === EVIDENCE.unheard && initiator.isPing) {
        for (const one of processes.observers.unheard) one.unheard(process.index, target)
      }
      initiator.failed(this.now, evidence)
    }
    VirtualSocket.open(processes, this, other, initiator.connectTimeoutMs, {
      opened: (end) => {
        const socket = new ExchangeSocketAdapter(this, end)
        end.listener = socket
        socket.open(initiator)
      },
      refused: () => failed(EVIDENCE.refused),
      unanswered: () => failed(EVIDENCE.unheard),
    })
  }

  /**
   * Joins the cluster through the node `seed`, and retries with other members until the join
   * succeeds. If no member is running, one of the waiting processes starts a new cluster.
   */
  join(seed: number, boot: number = this.process.boot, isRetry = false): void {
    const { process, processes } = this
    if (process.boot !== boot || process.engine === undefined || process.engine.started) return
    const to = processes.endpointOf(seed)
    if (isRetry && processes.founderOf(process.index) === process.index) {
      return processes.input(process, 0, (now) => process.running.start(now))
    }
    const connectTimeoutMs = 2 * processes.protocol.periodMs
    this.dial(to, new SyncInitiator(process.engine, { to, joining: true, connectTimeoutMs }))
    const others = processes.peersOf(process.index)
    const next = others.length === 0 ? seed : others[(seed + 1) % others.length]
    processes.after(JOIN_RETRY_US, () => this.join(next, boot, true))
  }

  /**
   * Periodically syncs with a random node that should be a member but is missing, in the same way
   * that a real member periodically contacts its seeds. This merges clusters that have forgotten
   * each other or have never met.
   */
  watchSeeds(boot: number = this.process.boot): void {
    const { process, processes } = this
    const { reconnectMs } = processes.protocol
    processes.after(1_000 * reconnectMs, () => {
      if (process.boot !== boot || process.engine === undefined) return
      this.when(() => this.syncWithMissingMember())
      this.watchSeeds(boot)
    })
  }

  private syncWithMissingMember(): void {
    const { process, processes } = this
    const { table, started } = process.running
    const isMissing = (other: number): boolean => {
      const member = other as MemberIndex
      const live = table.has(member) && isLive(table.word(member))
      return !live && processes.clusterOf(other) === processes.clusterOf(process.index)
    }
    const missing = processes.everyNode.filter(isMissing)
    if (missing.length === 0 || !started) return
    const part = draw(processes.seed, SEEDS, process.index, 0, Math.floor(processes.now))
    // A real member that is alone tries all of its seeds. That matters once its tombstones have
    // expired, because the seeds are then its only way back into the cluster.
    const hasNoPeers = table.size === 1
    const connectTimeoutMs = 2 * processes.protocol.periodMs
    for (const node of hasNoPeers ? missing : [missing[Math.floor(part * missing.length)]]) {
      const to = processes.endpointOf(node)
      this.dial(to, new SyncInitiator(process.running, { to, joining: false, connectTimeoutMs }))
    }
  }

  get now(): number {
    return this.process.localMs(this.processes.time)
  }

  /**
   * Schedules `call` to run after `ms` virtual milliseconds, and returns a function that cancels
   * it.
   */
  after(ms: number, call: () => void): () => void {
    return this.processes.after(ms * 1_000, () => this.when(call))
  }
}

/**
 * Adapts a virtual socket for use by a conversation, which is one exchange of protocol messages.
 */
class ExchangeSocketAdapter implements Connection, SocketListener {
  private readonly connections: ProcessConnections
  private readonly end: VirtualSocket
  private conversation: Conversation | undefined
  private closed = false
  private cancelWait: () => void = () => {}

  constructor(connections: ProcessConnections, end: VirtualSocket) {
    this.connections = connections
    this.end = end
  }

  get isFinished(): boolean {
    return this.end.isFinished
  }

  open(initiator: Initiator): void {
    this.conversation = initiator
    initiator.begin(this.connections.now, this)
    this.wait()
  }

  send(message: StreamMessage): void {
    this.end.send(encodeStream(message))
  }

  close(): void {
    this.closed = true
    this.cancelWait()
    this.end.close()
  }

  onData(bytes: Uint8Array): void {
    if (this.closed) return
    const message = decodeStream(bytes) as StreamMessage
    // Simulated traffic is not encrypted, so the callback for key changes does nothing.
    this.conversation ??= this.connections.conversations.createResponder(message, () => {})
    if (this.conversation === undefined) return this.close()
    this.conversation.receive(this.connections.now, message, this)
    this.wait()
  }

  onClose(): void {
    this.conversation?.receive(this.connections.now, undefined, this)
    this.close()
  }

  private wait(): void {
    this.cancelWait()
    const { receiveTimeoutMs } = this.conversation as Conversation
    if (this.closed || receiveTimeoutMs === Infinity) return
    this.cancelWait = this.connections.after(receiveTimeoutMs, () => this.onClose())
  }
}
