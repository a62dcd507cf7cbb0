import type { Entities, EntityTable, TaskContext } from '../../../lib/entities/index.js'
import type { Journal } from './journal.js'
import type { Expectation } from './loss-audit.js'
import {
  ANYWHERE,
  type RunObserver,
  STEPS,
  type TaskEvent,
  type TaskJournal,
  WITNESS_KEY,
} from './task-journal.js'
import { oneOf } from './workload.js'

/** The `maxTasks` option. It is lower than the number of keys, so that tasks must wait. */
export const MAX_TASKS = 1
/** The key of the journal that is never destroyed, and of the journal that is. */
const [LASTING_KEY, DESTROYED_KEY] = ['ida', 'jon']
const KINDS = 'task task task task failing undone stop stop destroy'.split(' ')
/** The share of the random calls that are accompanied by a call about a task. */
const CALL_SHARE = 0.35
/** How often one callback may throw. Each throw doubles its backoff, which must end within the audit. */
const MAX_THROWS = 2

type Context = TaskContext<TaskJournal>

/** Starts, stops and replaces tasks at random, and checks that each task ends exactly once. */
export class TaskWorkload implements RunObserver {
  private count = 0
  /** The key of each task whose start was acknowledged, or whose function has run. */
  private readonly known = new Map<string, string>()
  private readonly hasTwins: boolean
  /** The twins are remembered, because a deploy can change the number of slots. */
  private readonly twins: Record<string, string> = {}
  /** The runs that have not returned, by the `env` of their process. */
  private readonly running = new Map<object, Set<Context>>()
  /** The number of times that each task's callback has been about to throw. */
  private readonly throws = new Map<string, number>()
  private violation: string | undefined

  /** With `hasTwins`, each call is repeated on a journal whose tasks may run on any member. */
  constructor(hasTwins: boolean = false) {
    this.hasTwins = hasTwins
  }

  /** Sometimes makes a random call. Its failure does not matter, because the states are audited. */
  call(journals: Entities<Journal>): void {
    if (Math.random() >= CALL_SHARE) return
    const kind = oneOf(KINDS)
    const key = kind === 'destroy' ? DESTROYED_KEY : oneOf([LASTING_KEY, DESTROYED_KEY])
    this.request(journals, kind, key)
    if (this.hasTwins) this.request(journals, kind, this.twinOf(journals, key))
  }

  private twinOf(journals: Entities<Journal>, key: string): string {
    return (this.twins[key] ??= findTwin(journals, key))
  }

  private request(journals: Entities<Journal>, kind: string, key: string): void {
    const journal = journals.get(key) as Context['self']
    const id = `${kind}-${++this.count}`
    const make = async (): Promise<void> => {
      if (kind === 'stop') return journal.stopTask()
      if (kind === 'destroy') return journal.destroyTasks()
      await journal.startTask(id)
      this.known.set(id, key)
    }
    make().catch(() => {})
  }

  started(context: Context, id: string): () => void {
    const runs = this.running.get(context.env) ?? new Set()
    this.running.set(context.env, runs.add(context))
    this.known.set(id, context.key)
    if ([...runs].filter(({ signal }) => !signal.aborted).length > MAX_TASKS) {
      this.violation ??= `${id} has started although maxTasks tasks were running`
    }
    return () => void runs.delete(context)
  }

  resumed({ env, key, signal }: Context, id: string): void {
    const { ring } = env.journals
    if (key.startsWith(ANYWHERE)) return
    if (signal.aborted || ring.owned.includes(ring.slotOf(key))) return
    this.violation ??= `the signal of ${id} was not aborted when its entity moved`
  }

  allowThrow(id: string): boolean {
    const count = (this.throws.get(id) ?? 0) + 1
    this.throws.set(id, count)
    return count <= MAX_THROWS
  }

  /** Describes a task that has not ended, or else the first violation in the stored events. */
  async findProblem(
    journals: Entities<Journal>,
    table: EntityTable,
    expectationFor: (key: string) => Expectation,
  ): Promise<string | undefined> {
    const keys = [LASTING_KEY, DESTROYED_KEY]
    const problem = await this.findProblemOf(keys, journals, table, expectationFor)
    if (problem !== undefined || !this.hasTwins) return problem
    const twins = keys.map((key) => this.twinOf(journals, key))
    return this.findProblemOf(twins, journals, table, expectationFor)
  }

  private async findProblemOf(
    [lasting, destroyed]: readonly string[],
    journals: Entities<Journal>,
    table: EntityTable,
    expectationFor: (key: string) => Expectation,
  ): Promise<string | undefined> {
    const keys = [lasting, destroyed, WITNESS_KEY]
    const known = [...this.known].filter(([, key]) => key === lasting).map(([id]) => id)
    // The rows are read directly, because a call would wake an entity that has been overlooked.
    const rows = await Promise.all(keys.map((key) => table.load(key)))
    const records = rows.map((row) => JSON.parse(row?.data ?? '{}'))
    const events: TaskEvent[][] = records.map(({ state }) => state?.taskEvents ?? [])
    const isIntact = keys.map((key) => expectationFor(key) === 'linearizable')
    for (const [index, key] of keys.entries()) {
      const tasks = Object.values<{ args: string[]; crashes: number }[]>({
        ...records[index].tasks,
      }).flat()
      if (tasks.some(({ crashes }) => crashes > 1)) await retryIfReported(journals, key)
      if (tasks.length > 0) return `the task ${tasks[0].args} of "${key}" has not ended`
    }
    return (
      this.violation ??
      (isIntact[0] ? findTaskViolation(events[0], known) : undefined) ??
      (isIntact[1] ? findTaskViolation(events[1], []) : undefined) ??
      (isIntact[0] && isIntact[2] ? findUnwitnessed(events[0], events[2]) : undefined)
    )
  }
}

/** A twin shares the slot of its key, so its task usually finds the owner busy and runs elsewhere. */
function findTwin({ ring }: Entities<Journal>, key: string): string {
  for (let count = 0; ; count++) {
    const twin = `${ANYWHERE}${key}${count}`
    if (ring.slotOf(twin) === ring.slotOf(key)) return twin
  }
}

/**
 * After repeated crashes, a task waits for minutes unless the operator ends the delay. The operator
 * knows only what gyre reports, so a task that waits unreported fails the progress check.
 */
async function retryIfReported(journals: Entities<Journal>, prefix: string): Promise<void> {
  for await (const key of journals.keys({ prefix, failing: true })) {
    await journals.repair(key, { action: 'retry' })
  }
}

/** Checks the events of a journal whose tasks have all been removed. */
export function findTaskViolation(
  events: readonly TaskEvent[],
  known: Iterable<string>,
): string | undefined {
  const idsOf = (kind: string): string[] => {
    return events.filter((one) => one.kind === kind).map(({ id }) => id)
  }
  const [started, ended] = [idsOf('start'), idsOf('end')]
  const unknown = [...known, ...events.map(({ id }) => id)].find((id) => !started.includes(id))
  if (unknown !== undefined) return `${unknown} has had effects, but its start is not stored`
  if (String(ended) !== String(started) || new Set(started).size < started.length) {
    return `the tasks [${started}] have started, but [${ended}] have ended`
  }
  const histories = started.map((id) => events.filter((one) => one.id === id))
  return histories.map(findMisstep).find((found) => found !== undefined)
}

/** Checks the events of one task, which begin with its start and include its end. */
function findMisstep([{ id }, ...events]: readonly TaskEvent[]): string | undefined {
  const steps = events.filter((one) => one.kind === 'step')
  if (steps.some((one, at) => one !== events[at] || one.isLate)) {
    return `a run of ${id} has changed the entity after it was stopped, replaced or moved`
  }
  const numbers = steps.map(({ step }) => step)
  if (numbers.some((step, at) => step !== at)) return `${id} has saved the steps [${numbers}]`
  const isOutOfOrder = steps.slice(1).some(({ run, attempt }, at) => {
    return run !== steps[at].run && attempt <= steps[at].attempt
  })
  if (isOutOfOrder) return `a later run of ${id} did not have a higher attempt`
  const { status, value } = events.findLast((one) => one.kind === 'end') as Record<string, string>
  const { kind } = events[steps.length]
  const isOwnEnd = steps.length === STEPS && value === id
  const own = id.startsWith('failing') ? 'failed' : 'completed'
  // A task is shown as running after its function has ended, but can no longer be replaced.
  const isExpected = status === kind || (kind !== 'stopped' && isOwnEnd && status === own)
  return isExpected ? undefined : `${id} has ended with the wrong outcome: ${status} ${value}`
}

/** Checks that the nested call of each callback has taken effect once. */
export function findUnwitnessed(
  events: readonly TaskEvent[],
  witnessed: readonly TaskEvent[],
): string | undefined {
  const countOf = ({ id }: TaskEvent): number => witnessed.filter((one) => one.id === id).length
  const odd = events.find((one) => countOf(one) !== 1)
  return odd && `the nested call of the callback of ${odd.id} took effect ${countOf(odd)} times`
}
