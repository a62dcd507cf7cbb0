import { GyreError } from '../../../base/error.js'
import type { MemoryAccount } from '../../../base/load/memory-account.js'
import { TransientMap } from '../../../base/transient-map.js'
import type { ClusterRing } from '../../../index.js'
import { type StoredTask, type StoredTasks, runnerOf } from '../../records/stored-tasks.js'
import { CLOSE_CODE, type Connection } from '../../sockets/connection.js'
import { type Message, checkMessage, copyOf } from '../../sockets/message.js'
import { StreamDialer } from '../../sockets/stream-dialer.js'
import { MAX_MESSAGE_BYTES } from '../../sockets/stream-frame.js'
import type { TurnServices } from '../../turns/turn.js'
import { DormantFeeds } from './dormant-feeds.js'
import { type FeedServices, OutputFeed } from './output-feed.js'
import { type OutputLog, OutputLogs } from './output-log.js'
import { OUTPUT_TOPIC, OutputSender } from './output-sender.js'

interface TaskOutputsDeps extends Pick<FeedServices, 'sockets' | 'verify' | 'timeoutMs'> {
  readonly ring: ClusterRing
  readonly memory: MemoryAccount
}

/** Every host has outputs, but the code of turns and of other work does not depend on tasks. */
export function outputsOf(host: TurnServices): TaskOutputs {
  return (host as TurnServices & { readonly outputs: TaskOutputs }).outputs
}

/** The end of a run's output to which its function writes. */
export class RunOutput {
  private readonly logs: OutputLogs
  private readonly log: OutputLog
  private isClosed = false

  constructor(logs: OutputLogs, run: string) {
    this.logs = logs
    this.log = logs.acquire(run)
    this.log.isOriginal = true
  }

  /** The number of broadcasts so far. */
  get count(): number {
    return this.log.count
  }

  /** @throws GyreError `BAD_VALUE`, `MESSAGE_TOO_LARGE` */
  broadcast(data: Message): void {
    checkMessage(data)
    if (Buffer.byteLength(data) > MAX_MESSAGE_BYTES && runnerOf(this.log.run) !== undefined) {
      const problem = `a task with runOn 'any' can broadcast at most ${MAX_MESSAGE_BYTES} bytes at a time`
      throw new GyreError('MESSAGE_TOO_LARGE', `${problem}; split the message`)
    }
    if (!this.isClosed) this.log.add(copyOf(data))
  }

  /** Frees the output, once no new owner can need it. */
  close(): void {
    if (!this.isClosed) this.logs.release(this.log)
    this.isClosed = true
  }
}

/**
 * Carries the broadcasts of a type's tasks from their runners to the sockets of their entities. The
 * owner has a feed for the latest attempt of each task in a confirmed record.
 *
 *     runner   function ─► RunOutput ─► OutputLog ─► OutputSender
 *     owner    OutputMirror ─► OutputLog ─► OutputFeed ─► sockets and turns
 */
export class TaskOutputs {
  private readonly ring: ClusterRing
  private readonly services: FeedServices
  private readonly feeds = new TransientMap<string, OutputFeed[]>()
  private readonly dormant: DormantFeeds
  private readonly stopServing: () => void

  constructor({ ring, memory, ...deps }: TaskOutputsDeps) {
    const { peers } = ring
    const self = peers.self.id
    const logs = new OutputLogs(memory)
    const remoteRunnerOf = (run: string): string | undefined => {
      const id = runnerOf(run)?.id
      return id === self ? undefined : id
    }
    const dialer = new StreamDialer(peers, OUTPUT_TOPIC)
    this.ring = ring
    this.services = { ...deps, peers, logs, dialer, remoteRunnerOf }
    this.dormant = new DormantFeeds(logs, (key) => this.awaken(key))
    this.stopServing = peers.acceptLinks(
      OUTPUT_TOPIC,
      (link) => new OutputSender(link, logs, peers),
    )
    ring.on('change', ({ lost }) => {
      const slots = new Set(lost)
      this.closeFeeds((key) => slots.has(ring.slotOf(key)))
    })
  }

  /** Called on the runner before the function of a claim starts. */
  open(run: string): RunOutput {
    return new RunOutput(this.services.logs, run)
  }

  /** Lets the first `count` broadcasts of a run precede its next call or, with `isLast`, its outcome. */
  reach(key: string, run: string, count: number, isLast: boolean): Promise<void> | undefined {
    const feed = this.feeds.get(key)?.find((one) => one.run === run)
    return feed?.reach(count, isLast)
  }

  /** Reports the tasks in a record that the store has just confirmed. */
  confirmed(key: string, tasks: StoredTasks | undefined): void {
    if (this.dormant.follow(key, tasks)) return
    this.awaken(key)
    if (tasks === undefined && (this.feeds.size === 0 || !this.feeds.has(key))) return
    const { ring } = this
    const isOwned = !ring.closed && (ring.owns(key) || ring.owned.includes(ring.slotOf(key)))
    if (!isOwned) return this.keep(key, [])
    if (!this.feeds.has(key) && this.dormant.add(key, tasks, this.services.remoteRunnerOf)) return
    const kept: OutputFeed[] = []
    for (const name of Object.keys(tasks ?? {})) {
      for (const task of (tasks as StoredTasks)[name]) {
        if (task.attempt === 0) continue
        const feed = this.feedOf(key, name, task)
        feed.confirmed(task)
        kept.push(feed)
      }
    }
    this.keep(key, kept.concat(this.feeds.get(key)?.filter(({ isAhead }) => isAhead) ?? []))
  }

  /** Returns the feed of a task's latest attempt. The first turn of a new owner precedes `confirmed`. */
  feedOf(key: string, name: string, task: StoredTask): OutputFeed {
    this.awaken(key)
    const feeds = this.feeds.get(key) ?? []
    const known = feeds.find((feed) => feed.isFor(task))
    if (known !== undefined) return known
    const feed = new OutputFeed(this.services, key, name, task)
    this.feeds.set(key, [...feeds, feed])
    return feed
  }

  /**
   * Replays a task after the commit of a turn, which saw the task `seen` running. Later turns in the
   * same commit may have ended that task, and started another.
   */
  replay(key: string, name: string, seen: StoredTask | undefined, connection: Connection): void {
    this.awaken(key)
    const feeds = this.feeds.get(key)?.filter((feed) => feed.name === name) ?? []
    const isSeen = ({ task }: OutputFeed): boolean => task.id === seen?.id
    if (seen?.attempt && !feeds.some(isSeen)) return connection.close(CLOSE_CODE.restart, '')
    for (const feed of feeds.filter((one) => isSeen(one) || one.phase === 'running')) {
      feed.replay(this.services.sockets.startReplay(connection))
    }
  }

  /** Frees what the earlier attempts of an entity's waiting tasks have broadcast. */
  forgetWithdrawn(key: string): void {
    const feeds = this.feeds.get(key)
    if (feeds)
      this.keep(
        key,
        feeds.filter(({ phase }) => phase !== 'withdrawn'),
      )
  }

  close(): void {
    this.stopServing()
    this.services.logs.close()
    this.closeFeeds(() => true)
  }

  private closeFeeds(isClosed: (key: string) => boolean): void {
    for (const key of this.dormant.keys()) if (isClosed(key)) this.dormant.delete(key)
    for (const key of this.feeds.keys()) if (isClosed(key)) this.keep(key, [])
  }

  /** Creates an entity's dormant feed, in the state that the confirmed records have given it. */
  private awaken(key: string): void {
    const dormant = this.dormant.get(key)
    if (dormant === undefined) return
    const feed = new OutputFeed(this.services, key, dormant.name, dormant.first)
    this.dormant.delete(key)
    this.feeds.set(key, [feed])
    feed.confirmed(dormant.latest)
  }

  private keep(key: string, kept: OutputFeed[]): void {
    for (const feed of this.feeds.get(key) ?? []) if (!kept.includes(feed)) feed.close()
    if (kept.length > 0) this.feeds.set(key, kept)
    else this.feeds.delete(key)
  }
}
