import { MAX_WANTED } from '../protocol/run-messages.js'
import { type Ranked, RankedHeap } from './ranked-heap.js'
import type { Demand, Room, Search, Wanted } from './sharing.js'
import type { TaskGroups } from './task-groups.js'

/** One running task of a group outweighs any difference between two times. */
const RANK_PER_RUN = 2 ** 42
/** The most running tasks that a rank can express, so that the rank stays below `MAX_TIME_MS`. */
const MAX_RUNS = 1_900
/** How many tasks from the end of a heap are considered for a probe. */
const PROBE_CHOICES = 256

/**
 * Where a waiting task may start. A task with the reach `owner` gets a claim that belongs to its owner.
 * The other two get a claim that names a runner, which for `local` must be this member.
 */
export type Reach = 'owner' | 'local' | 'any'

/** A task that is due, as its queue sees it. Its rank is the time at which it became due. */
export interface Queued extends Ranked {
  readonly key: string
  readonly group: string
  readonly attempt: number
  /** The id of a member that must not get the task yet. */
  readonly avoided: string | undefined
  /** Removes the task from its queue, and gives it the room. */
  take(room: Room): void
  /** Lets the task consult its class again, which has failed to declare it. */
  requeue(): void
  reportUntaken(lacksMemory: boolean): void
}

/** A task with the rank at which it competes with other groups, names and owners. */
export interface Candidate extends Wanted {
  readonly task: Queued
}

/** The waiting tasks of one group. */
interface Line {
  readonly group: string
  readonly tasks: RankedHeap<Queued>
  /** When a task of the line last got room. Groups with equally many running tasks take turns. */
  servedAt: number
  rank: number
  order: number
  position: number
}

/**
 * Orders the due tasks that have the same name and reach. The group with the fewest running tasks goes
 * first, and within a group the oldest task. Both facts form one rank, which other members can compare.
 */
export class TaskQueue implements Demand {
  readonly name: string
  readonly reach: Reach
  size = 0
  /** Present if the reach is `any`. */
  search: Search | undefined
  /** Whether no task of the queue may start. See `TaskBacklog.countUnstored`. */
  isBlocked = false
  private readonly groups: TaskGroups
  private readonly wallMs: () => number
  private readonly lines = new RankedHeap<Line>()
  private readonly byGroup = new Map<string, Line>()

  constructor(name: string, reach: Reach, groups: TaskGroups, wallMs: () => number) {
    this.name = name
    this.reach = reach
    this.groups = groups
    this.wallMs = wallMs
  }

  get first(): Queued | undefined {
    return this.lines.size > 0 ? this.lines.first.tasks.first : undefined
  }

  /** The earliest time since which a task has been waiting, in milliseconds since the Unix epoch. */
  get waitingSince(): number {
    const earlier = (time: number, { tasks }: Line): number => Math.min(time, tasks.first.rank)
    return this.lines.values().reduce(earlier, Infinity)
  }

  get tasks(): Queued[] {
    return this.lines.values().flatMap(({ tasks }) => tasks.values())
  }

  add(task: Queued): void {
    const { group } = task
    const line = this.byGroup.get(group) ?? this.addLine(group)
    line.tasks.add(task)
    this.size++
    this.reposition(line)
    this.search?.added()
  }

  delete(task: Queued): void {
    const line = this.byGroup.get(task.group) as Line
    line.tasks.delete(task)
    this.size--
    if (line.tasks.size > 0) this.reposition(line)
    else {
      this.byGroup.delete(line.group)
      this.lines.delete(line)
    }
    if (this.size === 0) this.search?.emptied()
  }

  /** Must be called when a group's number of running tasks has changed, or its task avoids no member any more. */
  update(group: string): void {
    const line = this.byGroup.get(group)
    if (line === undefined) return
    this.reposition(line)
    this.search?.changed()
  }

  next(member: string): Candidate | undefined {
    if (this.isBlocked) return undefined
    const line = this.lines.first as Line | undefined
    const task = line?.tasks.first
    if (task?.avoided === member) return this.upcoming(member)[0]
    return task && { task, key: task.key, rank: (line as Line).rank }
  }

  upcoming(member: string): Candidate[] {
    if (this.isBlocked) return []
    const lines = this.lines.lowest(MAX_WANTED)
    const candidates = lines.flatMap((line) => {
      return line.tasks.lowest(Math.ceil(MAX_WANTED / lines.length)).map((task, ahead) => {
        return { task, key: task.key, rank: this.rankOf(line, task, ahead) }
      })
    })
    if (lines.length > 1) candidates.sort((one, other) => one.rank - other.rank)
    const willing = candidates.filter(({ task }) => task.avoided !== member)
    // Retries that avoid a member must not keep that member from the tasks behind them.
    const allAvoid = willing.length === 0 && this.size > candidates.length
    return (allAvoid ? candidates : willing).slice(0, MAX_WANTED)
  }

  offer(member: string, run: string, isProbe: boolean): boolean {
    const next = this.next(member)
    if (next !== undefined) this.serve(isProbe ? this.probeBeside(next.task) : next.task, { run })
    return next !== undefined
  }

  /**
   * Returns the task with which a failing runner is tested, instead of `next`. A young task shows whether
   * only a batch of inputs at the front is bad, and a task that has never run has all of its retries left.
   */
  probeBeside(next: Queued): Queued {
    const items = (this.byGroup.get(next.group) as Line).tasks.values()
    const fresh = items.slice(-PROBE_CHOICES).filter(({ attempt }) => attempt === 0)
    return fresh.reduce(
      (one, other) => (one.attempt > 0 || other.rank > one.rank ? other : one),
      next,
    )
  }

  serve(task: Queued, room: Room): void {
    this.served(task)
    task.take(room)
  }

  /** Lets other groups go first. Must be called just before the task is removed. */
  served({ group }: Queued): void {
    if (this.groups.isUsed) (this.byGroup.get(group) as Line).servedAt = this.wallMs()
  }

  private addLine(group: string): Line {
    const tasks = new RankedHeap<Queued>()
    const line = { group, tasks, servedAt: 0, rank: Infinity, order: 0, position: 0 }
    this.byGroup.set(group, line)
    this.lines.add(line)
    return line
  }

  private reposition(line: Line): void {
    const { first } = line.tasks
    line.rank = this.rankOf(line, first, 0)
    line.order = first.order
    this.lines.update(line)
  }

  /** `ahead` is the number of the group's tasks that will start before this task. */
  private rankOf({ group, servedAt }: Line, { rank }: Queued, ahead: number): number {
    if (!this.groups.isUsed) return rank
    const runs = Math.min(MAX_RUNS, this.groups.running(group) + ahead)
    return runs * RANK_PER_RUN + Math.max(rank, servedAt)
  }
}
