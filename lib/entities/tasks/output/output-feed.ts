import type { RingPeers } from '../../../index.js'
import type { StoredTask } from '../../records/stored-tasks.js'
import { CLOSE_CODE, type Connection } from '../../sockets/connection.js'
import { type Message, copyOf } from '../../sockets/message.js'
import { Queue } from '../../../base/queue.js'
import type { PendingReplay } from '../../sockets/socket-backlog.js'
import type { SocketRegistry } from '../../sockets/socket-registry.js'
import type { StreamDialer } from '../../sockets/stream-dialer.js'
import { MAX_ATTEMPT_BYTES, type OutputLog, type OutputLogs, costOf } from './output-log.js'
import { OutputMirror } from './output-mirror.js'

/** How long a turn, a call through `self` or an outcome waits for the broadcasts of a runner. */
const MAX_WAIT_MS = 2_000
/** How long a remote run goes unmirrored if nothing needs its output. Short runs then cost no frames. */
const MIRROR_DELAY_MS = 1_000

/** The dependencies that all feeds of a type share. */
export interface FeedServices {
  readonly peers: RingPeers
  readonly sockets: SocketRegistry
  readonly logs: OutputLogs
  readonly dialer: StreamDialer
  /** Returns the id of the other member that a claim names, if it names one. */
  readonly remoteRunnerOf: (run: string) => string | undefined
  /** Makes the lane confirm the record of an entity soon. */
  readonly verify: (key: string) => void
  readonly timeoutMs: number
}

export interface OutputSnapshot {
  readonly messages: Message[]
  readonly isComplete: boolean
}

/** Keeps the broadcasts from `position` on from the sockets, because a turn has read the earlier ones. */
interface Hold {
  readonly position: number
  /** Whether only the next confirmed record can show if the turn has stopped the task. */
  isInDoubt: boolean
}

interface Wait {
  readonly isOver: () => boolean
  readonly finish: () => void
}

/**
 * Passes the broadcasts of one attempt to the sockets and the turns of its entity, on the owner.
 *
 *     0 ── only replayed ── liveFrom ── sent ── shown ── held back ── log.count
 */
export class OutputFeed {
  readonly name: string
  /** `withdrawn` means that the attempt is over, and that the task waits for the next attempt. */
  phase: 'running' | 'withdrawn' | 'returned' | 'stopped' | 'closed' = 'running'
  /** The claim of the attempt. It is empty if the attempt ended before this member saw it. */
  readonly run: string
  readonly task: Pick<StoredTask, 'id' | 'attempt'>
  private readonly services: FeedServices
  private readonly key: string
  private readonly log: OutputLog
  private readonly runner: string | undefined
  private mirror: OutputMirror | undefined
  private readonly cancelDelay: (() => void) | undefined
  /** The position of the first broadcast that is new to the sockets. It is infinite while unknown. */
  private liveFrom: number
  private shown: number
  /** The number of broadcasts that have been shown or held. It lags behind the log only after a gap. */
  private received: number
  /** The number of all broadcasts of the run. It is infinite until this member receives the outcome. */
  private total = Infinity
  private readonly held = new Queue<Message>()
  private heldBytes = 0
  private holds: Hold[] = []
  private readonly waits = new Set<Wait>()
  /** The sockets whose replay waits for the broadcasts before `liveFrom`. */
  private readonly replaying = new Set<Connection>()
  private isConfirmed = false

  constructor(services: FeedServices, key: string, name: string, task: StoredTask) {
    const { sockets, peers } = services
    this.services = services
    this.key = key
    this.name = name
    this.task = { id: task.id, attempt: task.attempt }
    this.run = claimOf(task) ?? ''
    this.runner = services.remoteRunnerOf(this.run)
    this.log = services.logs.acquire(this.run)
    this.shown = this.received = this.log.count
    // Sockets that have already been accepted were connected before the attempt started.
    const isKnown = this.runner === undefined ? this.run !== '' : sockets.accepted(key).length > 0
    this.liveFrom = isKnown ? this.shown : Infinity
    this.log.listeners.add(this.receive)
    if (this.runner === undefined) return
    this.cancelDelay = peers.clock.after(MIRROR_DELAY_MS, () => this.startMirror())
  }

  /** Whether a turn is reading an attempt whose claim has not been committed yet. */
  get isAhead(): boolean {
    const isRead = this.waits.size > 0 || this.holds.some(({ isInDoubt }) => !isInDoubt)
    return isRead && !this.isConfirmed
  }

  isFor(task: StoredTask): boolean {
    const { id, attempt } = this.task
    return task.id === id && task.attempt === attempt && (claimOf(task) ?? this.run) === this.run
  }

  /** Applies the state of the task in a confirmed record. */
  confirmed(task: StoredTask): void {
    const { sockets } = this.services
    const phase = phaseOf(task)
    if (phase === 'returned' && phase !== this.phase) this.returned()
    if (phase === 'withdrawn' && phase !== this.phase) this.withdrawn()
    this.phase = phase
    this.isConfirmed = true
    this.holds = this.holds.filter(({ isInDoubt }) => !isInDoubt)
    if (phase !== 'running') this.detach()
    else if (sockets.has(this.key)) this.startMirror()
    this.advance()
  }

  close(): void {
    this.phase = 'closed'
    this.detach()
    this.held.clear()
    this.advance()
    this.services.logs.release(this.log)
  }

  /** Sends everything that has been shown, or closes the socket. */
  replay(replay: PendingReplay): void {
    const isReady = (): boolean => this.shown >= this.liveFrom
    const isOver = (): boolean => isReady() || ['withdrawn', 'closed'].includes(this.phase)
    this.replaying.add(replay.connection)
    this.wait(isOver, this.services.timeoutMs, () => {
      this.replaying.delete(replay.connection)
      const { phase, shown, log } = this
      if (phase === 'withdrawn') return replay.send([], 0)
      // The next `onConnect` sees what has become of the task.
      if (phase === 'closed') return replay.fail(CLOSE_CODE.restart, '')
      if (isReady() && shown <= log.messages.length) return replay.send(log.messages, shown)
      const cause = isReady() ? 'has exceeded its budget' : 'cannot be fetched from its runner'
      replay.fail(CLOSE_CODE.incompleteReplay, `the task's output ${cause}`)
    })
  }

  /** Resolves once `count` broadcasts have arrived, or after a timeout. Returns undefined if they have. */
  reach(count: number, isLast: boolean): Promise<void> | undefined {
    const isOver = (): boolean => this.received >= count || this.phase !== 'running'
    if (isLast) this.total = count
    if (isOver()) return undefined
    this.startMirror()
    return new Promise((resolve) => this.wait(isOver, MAX_WAIT_MS, resolve))
  }

  /** Fetches what the runner has broadcast by now, and resolves with whether that has succeeded. */
  async fetch(turnEndsAt: number): Promise<boolean> {
    if (this.runner === undefined) return this.log.isOriginal
    this.startMirror()
    const isFetched = this.phase === 'running' ? this.mirror?.probe() : undefined
    const isOver = (): boolean => this.phase !== 'running' || isFetched?.() === true
    const withinMs = Math.max(0, Math.floor((turnEndsAt - this.services.peers.clock.now()) / 2))
    await new Promise<void>((done) => this.wait(isOver, Math.min(withinMs, MAX_WAIT_MS), done))
    if (this.phase === 'returned' || this.phase === 'withdrawn') return this.hasAll
    if (this.phase === 'stopped') return this.shown >= this.liveFrom
    return isFetched?.() === true && this.mirror?.status?.isRunning === true
  }

  read(isFetched: boolean): OutputSnapshot {
    const count = this.phase === 'stopped' ? this.shown : this.received
    const messages = this.log.messages.slice(0, count).map(copyOf)
    return { messages, isComplete: isFetched && messages.length === count }
  }

  /** Holds back all later broadcasts until the returned function reports the end of the turn. */
  hold(): (isInDoubt: boolean) => void {
    const hold = { position: this.received, isInDoubt: false }
    this.holds.push(hold)
    return (isInDoubt) => {
      hold.isInDoubt = isInDoubt
      if (isInDoubt) return this.services.verify(this.key)
      this.holds = this.holds.filter((other) => other !== hold)
      this.advance()
    }
  }

  private get hasAll(): boolean {
    return this.runner === undefined ? this.log.isOriginal : this.received >= this.total
  }

  /** The end of the output is missing if the link has failed, or if a second owner got the outcome. */
  private returned(): void {
    this.liveFrom = this.hasAll ? Math.min(this.liveFrom, this.received) : Infinity
    if (!this.hasAll) this.services.sockets.disconnect(this.key)
  }

  /** Only a runner that has reported the end of its attempt can show that broadcasts are missing. */
  private withdrawn(): void {
    if (this.total < Infinity && !this.hasAll) this.services.sockets.disconnect(this.key)
  }

  private startMirror(): void {
    const { runner, log, services } = this
    if (runner === undefined || this.phase !== 'running') return
    const { peers, dialer } = services
    this.mirror ??= new OutputMirror({ peers, dialer, runner, log, changed: () => this.mirrored() })
  }

  private mirrored(): void {
    if (this.liveFrom === Infinity) {
      this.liveFrom = this.mirror?.status?.position ?? Infinity
      // Any earlier broadcast may be newer than a socket, or may have reached its client before a move.
      if (this.liveFrom > 0) this.services.sockets.disconnect(this.key, this.replaying)
    }
    if (this.log.count > this.received) this.skip()
    this.advance()
  }

  private detach(): void {
    this.cancelDelay?.()
    this.mirror?.close()
    this.log.listeners.delete(this.receive)
  }

  private readonly receive = (message: Message): void => {
    this.received++
    if (this.holds.length === 0) return this.show(message)
    this.held.push(message)
    this.heldBytes += costOf(message)
    if (this.heldBytes > MAX_ATTEMPT_BYTES) this.skip()
  }

  /** Gives up the broadcasts that have not been shown. */
  private skip(): void {
    this.held.clear()
    this.heldBytes = 0
    this.shown = this.received = this.log.count
    if (this.shown > this.liveFrom) this.services.sockets.disconnect(this.key)
  }

  private show(message: Message): void {
    if (this.shown++ >= this.liveFrom) this.services.sockets.broadcast(this.key, message)
    // A waiting replay must end exactly where the live messages start.
    else if (this.shown === this.liveFrom) this.endWaits()
  }

  /** Shows the broadcasts that no turn holds back. After a stop, only those that were read qualify. */
  private advance(): void {
    const { held } = this
    const limit = this.holds[0]?.position ?? (this.phase === 'stopped' ? 0 : Infinity)
    while (this.shown < limit && held.first !== undefined) {
      this.heldBytes -= costOf(held.first)
      this.show(held.shift() as Message)
    }
    this.endWaits()
  }

  private endWaits(): void {
    for (const wait of this.waits) if (wait.isOver()) wait.finish()
  }

  private wait(isOver: () => boolean, timeoutMs: number, callback: () => void): void {
    if (isOver()) return callback()
    const finish = (): void => {
      cancel()
      this.waits.delete(wait)
      callback()
    }
    const wait = { isOver, finish }
    const cancel = this.services.peers.clock.after(timeoutMs, finish)
    this.waits.add(wait)
  }
}

/** Once a task has an outcome, its claim belongs to the callback. */
function claimOf({ run, outcome }: StoredTask): string | undefined {
  return outcome === undefined ? run : undefined
}

function phaseOf({ run, outcome }: StoredTask): OutputFeed['phase'] {
  if (outcome === undefined) return run === undefined ? 'withdrawn' : 'running'
  return outcome.status === 'stopped' || outcome.status === 'replaced' ? 'stopped' : 'returned'
}
