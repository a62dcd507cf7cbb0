import type { WorkerContext } from '../../work/worker.js'
import { Allowance } from '../rules/allowance.js'
import { HANDOVER_MS } from '../rules/ledger-reader.js'
import { type Rule, ruleId } from '../rules/rule-book.js'
import type { ShareHolder, ShareLedger } from '../rules/share-ledger.js'
import type { Demand } from '../rules/shares.js'
import type { TaskGroups } from './task-groups.js'
import { TaskQueue } from './task-queue.js'
import { Throttle } from './throttle.js'

/** An attempt that has room. All attempts are tracked, because a new limit must count them. */
interface Run {
  readonly name: string
  readonly group: string
  throttle: Throttle | undefined
  cancelEnd?: () => void
}

/** Applies the rules of a type to the tasks of one owner. A task that matches no rule has no throttle. */
export class TaskThrottles implements ShareHolder {
  allowances: ReadonlyMap<string, Allowance> = new Map()
  /** The number of attempts that have ever had room. */
  attempts = 0
  /** Receives the events that concern the shares. A type without a cluster has no rules. */
  listener: ShareLedger['request'] = () => {}
  /** The number of members that host the type. */
  hosts = 1
  private readonly context: WorkerContext
  private readonly groups: TaskGroups
  private readonly reviewSoon: () => void
  /** The ids of the rules by name and then by group. */
  private index = new Map<string | undefined, Map<string | undefined, string[]>>()
  private readonly throttles = new Map<string, Throttle>()
  private readonly runs = new Set<Run>()
  private hasArrivals = false
  private cancelWait: (() => void) | undefined

  /** `reviewSoon` has `review` called soon. */
  constructor(context: WorkerContext, groups: TaskGroups, reviewSoon: () => void) {
    this.context = context
    this.groups = groups
    this.reviewSoon = reviewSoon
  }

  get isUsed(): boolean {
    return this.index.size > 0
  }

  get hasGroups(): boolean {
    return this.groups.isUsed
  }

  get all(): Throttle[] {
    return [...this.throttles.values()]
  }

  get heldTasks(): number {
    return this.all.reduce((sum, { held }) => sum + held.size, 0)
  }

  /** Since when a limit of the whole type or of a whole name has held a task, on the wall clock. */
  get limitedSince(): number {
    const limited = this.all.filter(({ lacksCapacity }) => lacksCapacity)
    return limited.reduce((since, { held }) => Math.min(since, held.waitingSince), Infinity)
  }

  /** Replaces the rules. The caller must then requeue the tasks that have a different throttle. */
  setRules(rules: readonly Rule[]): void {
    const allowances = new Map<string, Allowance>()
    this.index = new Map()
    for (const rule of rules.filter(({ paused, running, rate }) => paused || running || rate)) {
      const { name, group, running = Infinity, rate = Infinity } = rule
      const id = ruleId(rule)
      const byGroup = this.index.get(name) ?? new Map<string | undefined, string[]>()
      this.index.set(name, byGroup.set(group, [...(byGroup.get(group) ?? []), id]))
      if (rule.paused) continue
      const allowance = this.allowances.get(id) ?? new Allowance(id, () => this.context.host.now())
      allowance.isForGroup = group !== undefined
      allowances.set(id, Object.assign(allowance, { total: { running, rate } }))
    }
    this.allowances = allowances
    const ids = new Set(rules.filter((rule) => rule.paused).map(ruleId))
    for (const [key, { ruleIds }] of this.throttles)
      if (!ruleIds.every((id) => ids.has(id) || allowances.has(id))) this.throttles.delete(key)
    for (const run of this.runs) {
      run.throttle?.count(-1)
      run.throttle = this.throttleOf(run.name, run.group)
      run.throttle?.count(1)
    }
  }

  throttleOf(name: string, group: string): Throttle | undefined {
    if (!this.isUsed) return undefined
    const ids: string[] = []
    for (const byGroup of [this.index.get(undefined), this.index.get(name)])
      ids.push(...(byGroup?.get(undefined) ?? []), ...(byGroup?.get(group) ?? []))
    if (ids.length === 0) return undefined
    const known = this.throttles.get(ids.join())
    if (known !== undefined) return known
    const allowances = ids.flatMap((id) => this.allowances.get(id) ?? [])
    const held = new TaskQueue('', 'owner', this.groups, () => this.context.host.wallMs())
    const throttle = new Throttle(ids, allowances, held)
    this.throttles.set(ids.join(), throttle)
    return throttle
  }

  /** Reports that a task has joined the queue of a throttle, or has lost its admission. */
  changed(): void {
    this.hasArrivals = true
    this.reviewSoon()
  }

  /** Must be called when a group's number of running tasks has changed. */
  update(group: string): void {
    if (this.isUsed) for (const { held } of this.throttles.values()) held.update(group)
  }

  /**
   * Counts an attempt as running until the returned function is called. If the attempt `continues`
   * under another owner, it is counted until that owner has probably reported it.
   */
  count(name: string, group: string): (continues?: boolean) => void {
    const run: Run = { name, group, throttle: this.throttleOf(name, group) }
    const end = (continues?: boolean): void => {
      const { throttle } = run
      if (continues && throttle?.allowances.length)
        return void (run.cancelEnd = this.context.after(HANDOVER_MS, end))
      this.runs.delete(run)
      if (throttle === undefined) return
      const isOver = ({ running, share, total }: Allowance): boolean =>
        running > share.running && total.running < Infinity
      if (throttle.allowances.some(isOver)) this.listener('freed')
      throttle.count(-1)
      this.reviewSoon()
    }
    this.attempts++
    this.runs.add(run)
    run.throttle?.count(1)
    if (run.throttle !== undefined) this.reviewSoon()
    return end
  }

  /** Cancels the timers, which would keep the process alive. */
  close(): void {
    this.cancelWait?.()
    for (const { cancelEnd } of this.runs) cancelEnd?.()
  }

  measure(): Demand[] {
    const { host } = this.context
    return this.all.flatMap((throttle) => throttle.measure(host.now(), host.wallMs()) ?? [])
  }

  /** Admits as many tasks as the shares allow, in the order in which they would get places. */
  review(): void {
    const { all, context, hasArrivals } = this
    for (const { admitted, allowances } of all) {
      for (const allowance of allowances) allowance.adaptTo(this.hosts)
      const isOver = (): boolean => allowances.some(({ free }) => free < 0)
      for (const task of isOver() ? [...admitted].toReversed() : []) if (isOver()) task.requeue()
    }
    const rankOf = ({ held }: Throttle): number => held.next('')?.rank as number
    for (let open = all; (open = open.filter(({ isOpen }) => isOpen)).length > 0;) {
      const next = open.reduce((one, other) => (rankOf(other) < rankOf(one) ? other : one))
      next.admitNext(context.host.now())
    }
    const blocked = all.filter(({ held, isPaused }) => held.size > 0 && !isPaused)
    const waitMs = Math.min(...blocked.flatMap((one) => one.allowances.map((its) => its.waitMs)))
    this.cancelWait?.()
    this.cancelWait = waitMs < Infinity ? context.after(waitMs, this.reviewSoon) : undefined
    this.hasArrivals = false
    if (all.length === 0) return
    if (!hasArrivals || blocked.length === 0) return this.listener('used')
    const needsOnlyBooking = ({ allowances }: Throttle): boolean =>
      allowances.some(({ lacksBooking }) => lacksBooking) &&
      allowances.every((one) => one.startsWithin(0) > 0)
    this.listener(blocked.some(needsOnlyBooking) ? 'unbooked' : 'lacking')
  }
}
