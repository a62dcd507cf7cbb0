import { badOption } from '../base/error.js'
import { SCHEDULES_TYPE as TYPE } from '../base/status/schedule-state.js'
import { setSharedInterval } from '../base/shared-interval.js'
import { type EntityStore, type RegisteredEntities, entities } from '../entities/index.js'
import { clockLeadMs, isTaskPaused } from '../entities/internal.js'
import type { Cluster } from '../index.js'
import { HostDocuments } from './host-documents.js'
import { ScheduleEntity, type ScheduleEnv } from './schedule-entity.js'
import {
  type ListedSchedule,
  type PublishedSummary,
  clusterReport,
  isBehind,
  isSummary,
  keepsFailing,
  typeReport,
} from './schedule-status.js'
import { type Timing, isSameTiming, isTiming } from './timing.js'

/** Each slot costs memory. A job runs on any host, so the owners need no fine balance. */
const SLOTS = 128
const TICK_MS = 1_000
/** How long before its due time a schedule is reviewed, and how often that review is repeated. */
const REVIEW_MS = 5_000
/** How long the hosts and their declarations must stay the same before no rollout seems to be in progress. */
const ROLLOUT_PAUSE_MS = 600_000
/** The most schedules of one member. It keeps the member's documents far below the size limit of a request. */
const MAX_SCHEDULES = 10_000

type Job = (context: { dueAt: number; signal: AbortSignal }) => unknown

/**
 * Hosts the schedules on one member. During a deploy, and in a cluster of different services, the owner of a
 * schedule may not declare that schedule. The hosts therefore exchange their declarations, and each owner
 * reviews those of its entities that disagree with them. The owners publish the results for the status.
 *
 * Runs depend only on the alarm and the task of an entity. The review before a due time restores an entity
 * that has been lost or deleted.
 */
export class Scheduler implements ScheduleEnv {
  readonly store: EntityStore
  readonly type: RegisteredEntities<ScheduleEntity>
  private readonly cluster: Cluster
  private readonly jobs = new Map<string, Job>()
  private readonly declarations: HostDocuments<Timing>
  private readonly summaries: HostDocuments<PublishedSummary>
  /** The schedules whose summaries may be out of date. */
  private readonly stale = new Set<string>()
  /** The schedules whose entries in `reviewTimes` may be out of date. Undefined stands for all schedules. */
  private unplanned: Set<string> | undefined
  /** The wall time of the next review of each schedule that this member owns. */
  private readonly reviewTimes = new Map<string, number>()
  /** The schedules that were reviewed recently, with the earliest time of their next routine review. */
  private readonly delayed = new Map<string, number>()
  private readonly reviewing = new Set<string>()
  /** The wall time until which no schedule needs a review, so that idle schedules cost nothing. */
  private idleUntil = 0
  /** The monotonic time at which another host's declarations have last arrived or gone. */
  private declaredAt = 0

  constructor(cluster: Cluster, store: EntityStore) {
    const canRunTask = (name: string): boolean => this.jobs.has(name)
    const knowsTask = (name: string): boolean => this.timingsOf(name).length > 0
    this.cluster = cluster
    this.store = store
    const options = { store, env: this, canRunTask, knowsTask, ring: { slots: SLOTS } }
    this.type = entities(cluster, TYPE, ScheduleEntity, { ...options, hasFiniteTasks: true })
    const { ring } = this.type
    const { peers } = ring
    const wake = (): void => {
      this.unplanned = undefined
      this.idleUntil = 0
    }
    this.declarations = new HostDocuments({
      peers,
      topic: 'schedules.declarations',
      isValid: isTiming,
      changed: () => {
        this.declaredAt = peers.clock.now()
        wake()
      },
    })
    this.summaries = new HostDocuments({
      peers,
      topic: 'schedules.summaries',
      isValid: isSummary,
      changed: () => {},
    })
    const refresh = ({ slots }: { readonly slots: readonly number[] }): void => {
      const included = new Set(slots)
      for (const name of this.names()) if (included.has(ring.slotOf(name))) this.changed(name)
    }
    ring.on('acquire', refresh).on('invalidate', refresh).on('change', wake)
    const closers = [
      setSharedInterval(peers.clock, TICK_MS, () => this.tick()),
      cluster.addStatus(() => clusterReport(TYPE, this.list(), this.now)),
      cluster.addStatus(() => typeReport(TYPE, this.list(), this.now)),
      this.declarations.close,
      this.summaries.close,
    ]
    ring.once('closed', () => closers.forEach((close) => close()))
  }

  /** @throws GyreError `BAD_OPTION` */
  declare(name: string, timing: Timing, job: Job): void {
    const context = `schedule "${name}"`
    if (this.jobs.has(name))
      throw badOption(`${context} is already declared; give each schedule its own name`)
    if (this.jobs.size >= MAX_SCHEDULES) {
      const advice = 'use an entity with an alarm for each of many keys'
      throw badOption(`${context}: this member already has ${MAX_SCHEDULES} schedules; ${advice}`)
    }
    this.jobs.set(name, job)
    this.declarations.set(name, timing)
    this.changed(name)
  }

  /** The status of the entity type calls this method, so that it does not report a schedule again. */
  hasProblem(name: string): boolean {
    const [summary, isPaused] = [this.summaryOf(name), isTaskPaused(this.cluster, TYPE, name)]
    return keepsFailing(summary) || isBehind({ summary, isPaused }, this.now)
  }

  // The following members implement `ScheduleEnv`.

  get knowsAllHosts(): boolean {
    return this.declarations.isComplete
  }

  get clockLeadMs(): number {
    return clockLeadMs(this.cluster, TYPE)
  }

  timingsOf(name: string): Timing[] {
    return this.declarations.all.flatMap((document) => document.get(name) ?? [])
  }

  runJob(name: string, dueAt: number, signal: AbortSignal): unknown {
    return (this.jobs.get(name) as Job)({ dueAt, signal })
  }

  changed(name: string): void {
    this.stale.add(name)
    this.replan(name)
  }

  private replan(name: string): void {
    this.unplanned?.add(name)
    this.idleUntil = 0
  }

  private get now(): number {
    return this.type.ring.peers.clock.wallMs() - this.clockLeadMs
  }

  private names(): Set<string> {
    return new Set(this.declarations.all.flatMap((document) => [...document.keys()]))
  }

  private tick(): void {
    const { members } = this.type.ring.peers
    this.declarations.tick(members)
    this.summaries.tick(members)
    // A call of a leaving member would delay the leave, and the next owner reviews the schedule anyway.
    if (this.now >= this.idleUntil && this.cluster.phase !== 'leaving') this.reviewOwned()
  }

  private reviewOwned(): void {
    const { stale, delayed, reviewTimes, now } = this
    const { ring } = this.type
    for (const [name, until] of delayed) if (until <= ring.peers.clock.now()) delayed.delete(name)
    this.idleUntil = Infinity
    const unplanned = this.unplanned ?? new Set([...this.names(), ...reviewTimes.keys(), ...stale])
    this.unplanned = new Set()
    for (const name of unplanned) this.plan(name)
    for (const [name, reviewAt] of reviewTimes) {
      this.idleUntil = Math.min(this.idleUntil, reviewAt)
      if (reviewAt > now || this.reviewing.has(name)) continue
      if (stale.has(name) || !delayed.has(name)) void this.review(name)
    }
  }

  /** Sets the time of a schedule's next review, or forgets a schedule that is gone or has another owner. */
  private plan(name: string): void {
    const { stale, summaries, reviewTimes } = this
    const exists = stale.has(name) || summaries.own.has(name) || this.timingsOf(name).length > 0
    if (exists && this.type.ring.owner(name)?.member.isSelf === true) {
      reviewTimes.set(name, this.reviewTimeOf(name))
      return
    }
    reviewTimes.delete(name)
    stale.delete(name)
    summaries.set(name, undefined)
  }

  private reviewTimeOf(name: string): number {
    const summary = this.summaries.own.get(name)
    if (summary === undefined || this.stale.has(name)) return 0
    const isDeclared = this.timingsOf(name).some((one) => isSameTiming(one, summary.timing))
    return isDeclared ? summary.nextAt - REVIEW_MS : 0
  }

  private async review(name: string): Promise<void> {
    this.stale.delete(name)
    this.reviewing.add(name)
    try {
      const entity = this.type.get(name)
      await entity.review()
      const summary = await entity.summary()
      const details = summary?.runningAt === undefined ? undefined : await this.type.inspect(name)
      this.summaries.set(name, summary && { ...summary, failures: details?.tasks?.[0]?.failures })
    } catch {
      // The type reports the cause. The summary is kept, so that the schedule is seen to fall behind.
      this.stale.add(name)
    }
    this.reviewing.delete(name)
    this.delayed.set(name, this.type.ring.peers.clock.now() + REVIEW_MS)
    this.replan(name)
  }

  private summaryOf(name: string, all = this.summaries.all): PublishedSummary | undefined {
    const owner = this.type.ring.owner(name)?.member
    const own = owner && this.summaries.of(owner.id)?.get(name)
    return own ?? all.find((one) => one.has(name))?.get(name)
  }

  private list(): ListedSchedule[] {
    const { all } = this.summaries
    const isRollingOut = this.type.ring.peers.clock.now() - this.declaredAt < ROLLOUT_PAUSE_MS
    const declarations = isRollingOut ? [] : this.declarations.all
    return [...this.names()].toSorted().map((name) => {
      const owner = this.type.ring.owner(name)?.member
      const summary = this.summaryOf(name, all)
      const timings = declarations.flatMap((document) => document.get(name) ?? [])
      const isPaused = isTaskPaused(this.cluster, TYPE, name)
      return { name, summary, isOwn: owner?.isSelf === true, isPaused, timings }
    })
  }
}
