import type { Cluster, LinkEnd, RingPeers } from '../../../index.js'
import type { LinkClient } from '../../calls/link-client.js'
import { type RunnerProcess, runnerOf } from '../../records/stored-tasks.js'
import type { MessageLink } from '../protocol/message-links.js'
import { CHECK_TICKS, type Finding, type Follower, type Message } from '../protocol/run-messages.js'

// Times are counted in ticks of one second, so that a pause of the owner is not held against a runner.

/** How long a runner may fail to respond before its tasks start again, unless its `hangMs` is longer. */
const MAX_SILENT_TICKS = 30
/** How long gossip may take to report a process that has just joined. */
const MAX_UNKNOWN_TICKS = 3
/** How long an owner that reaches only a minority of the hosts leaves the claims of other runners alone. */
const MAX_ISOLATED_TICKS = 120
/** How long an isolation counts after its end, because the peers return one at a time. */
const HEALING_TICKS = 10
/** The most runs in one `check`, which keeps it within the size of a frame. */
const MAX_CHECKED = 10_000

interface Runner extends RunnerProcess {
  readonly followers: Map<string, Follower>
  /** The runs that the next `check` includes. */
  readonly unchecked: Set<string>
  /** The ticks since all runs were checked. */
  ticks: number
  /** The ticks since the first `check` that has had no response. */
  silentTicks: number | undefined
}

/** Finds out whether the runs of an owner's claims still exist, with one request for each runner. */
export class RunMonitor {
  private readonly cluster: Cluster
  private readonly peers: RingPeers
  private readonly links: LinkClient<Message>
  private readonly schedule: () => void
  /** The processes with followed runs, by instance id. */
  private readonly runners = new Map<string, Runner>()
  /** The `hangMs` that live members have reported. Other members probably have the same as this member. */
  private readonly hangMs = new Map<string, number>()
  /** The ticks since the current isolation started, and until it stops counting. */
  private isolatedTicks = 0
  private healingTicks = 0

  /** `schedule` has `review` called soon. */
  constructor(
    cluster: Cluster,
    peers: RingPeers,
    links: LinkClient<Message>,
    schedule: () => void,
  ) {
    this.cluster = cluster
    this.peers = peers
    this.links = links
    this.schedule = schedule
  }

  /** Returns a function that stops following the run. */
  follow(run: string, follower: Follower, isAdopted: boolean): () => void {
    const process = runnerOf(run) as RunnerProcess
    const runner: Runner = this.runners.get(process.instance) ?? {
      id: process.id,
      instance: process.instance,
      followers: new Map(),
      unchecked: new Set(),
      ticks: 0,
      silentTicks: undefined,
    }
    const { followers, unchecked } = runner
    this.runners.set(process.instance, runner)
    followers.set(run, follower)
    if (isAdopted) unchecked.add(run)
    this.schedule()
    return () => {
      if (followers.get(run) !== follower) return
      followers.delete(run)
      unchecked.delete(run)
      if (followers.size === 0) this.runners.delete(process.instance)
    }
  }

  /** See `Sharing.check`. */
  check(run: string): boolean {
    const runner = this.runners.get((runnerOf(run) as RunnerProcess).instance)
    if (!runner?.followers.has(run)) return false
    // A runner that is silent needs no further request.
    if (runner.silentTicks === undefined) runner.unchecked.add(run)
    this.schedule()
    return true
  }

  /** Notes for how long a member may be blocked. */
  heard({ hangMs }: Message<'offer' | 'status'>, { peer }: MessageLink): void {
    if (hangMs !== undefined) this.hangMs.set(peer, hangMs)
  }

  responded({ running, denied }: Message<'status'>, { instance }: MessageLink): void {
    const runner = this.runners.get(instance as string)
    if (runner === undefined) return
    runner.silentTicks = undefined
    for (const run of running) runner.followers.get(run)?.learn(run, 'running')
    for (const run of denied) runner.followers.get(run)?.learn(run, 'denied')
  }

  /** A `start` may have been lost with the link. A process that rejects a link has closed the type. */
  disconnected({ peer, instance }: MessageLink, { reason }: LinkEnd): void {
    if (this.peers.live(peer) === undefined) this.hangMs.delete(peer)
    for (const runner of this.runners.values()) {
      if (runner.id === peer) runner.ticks = CHECK_TICKS
      if (runner.instance === instance && reason === 'refused') this.announce(runner, 'denied')
    }
  }

  tick(): void {
    const isIsolated = this.runners.size > 0 && this.peers.isIsolated()
    this.healingTicks = isIsolated ? HEALING_TICKS : Math.max(0, this.healingTicks - 1)
    this.isolatedTicks = this.healingTicks > 0 ? this.isolatedTicks + 1 : 0
    const isExcused = this.healingTicks > 0 && this.isExcused()
    for (const runner of this.runners.values()) {
      if (runner.silentTicks !== undefined && !isExcused) runner.silentTicks++
      if (++runner.ticks < CHECK_TICKS) continue
      runner.ticks = 0
      for (const run of runner.followers.keys()) runner.unchecked.add(run)
    }
  }

  /** Applies what membership knows about the runners, and sends the checks that are due. */
  review(): void {
    for (const runner of this.runners.values()) {
      const finding = this.judge(runner)
      if (finding !== undefined) this.announce(runner, finding)
      const runs = [...runner.unchecked]
      runner.unchecked.clear()
      while (runs.length > 0) {
        runner.silentTicks ??= 0
        this.links.to(runner.id).send({ type: 'check', runs: runs.splice(0, MAX_CHECKED) })
      }
    }
  }

  private judge({ id, instance, silentTicks = 0 }: Runner): Finding | undefined {
    const state = this.cluster.processState(id, instance)
    if (state === 'left') return 'denied'
    if (state === 'live') {
      const hangTicks = (this.hangMs.get(id) ?? this.cluster.maxBlockMs) / 1_000
      return silentTicks >= MAX_SILENT_TICKS && silentTicks > hangTicks ? 'lost' : undefined
    }
    if (state !== 'unknown') return 'lost'
    const mayBeNew = this.cluster.member(id)?.instance !== instance
    if (mayBeNew && silentTicks < MAX_UNKNOWN_TICKS) return undefined
    return this.isExcused() ? undefined : 'lost'
  }

  /** While this member is isolated, a silent runner is probably healthy, and has an owner on its own side. */
  private isExcused(): boolean {
    return (
      this.isolatedTicks < MAX_ISOLATED_TICKS && (this.healingTicks > 0 || this.peers.isIsolated())
    )
  }

  private announce({ followers }: Runner, finding: Finding): void {
    for (const [run, follower] of followers) follower.learn(run, finding)
  }
}
