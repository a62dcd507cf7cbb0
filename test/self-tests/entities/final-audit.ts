import { forbid } from '../../../sim/histories/forbid.js'
import type { SimulatedWorld } from '../../../sim/simulate/world/simulated-world.js'
import { Journal } from './journal.js'
import type { JournalService, JournalProcess } from './journal-service.js'
import { LOG_KEYS } from './log-workload.js'
import type { Expectation } from './loss-audit.js'
import { findWronglyLostCall } from './lost-calls.js'
import { findPageProblem } from './page-audit.js'
import { findUnsettled, KEYS, oneOf } from './workload.js'
import type { AdapterStatus, Cluster } from '../../../lib/cluster/index.js'

/** The time in which every key must be served after the faults, or after the operator has acted. */
export const RECOVERY_MS = 60_000
/** The time for which the operator lets the store try to recover by itself. */
const PATIENCE_MS = 10_000
const POLL_MS = 500
/** The longest documented delay of a message after two counted attempts have not finished. */
const SECOND_CRASH_DELAY_MS = 150_000
/** The documented time for which an owner that most hosts do not answer waits before it restarts a task. */
const ISOLATED_OWNER_WAIT_MS = 120_000

/** The time in which the members connect to a new process, and in which they confirm its exit. */
const WATCH_MS = 1_500

/**
 * Acts as the operator, who confirms that a process will not return. The operator intervenes only
 * where the documentation says that the store waits, so every other wait fails the progress check.
 */
class Operator {
  private readonly service: JournalService

  constructor(service: JournalService) {
    this.service = service
  }

  /** Forgets the members that ended unobserved, if the store needs them and its status names them. */
  intervene(): void {
    const { serving, processes, views } = this.service
    if (!views.dependsOnEnded) return
    const unobserved = processes.filter((one) => this.hasEndedUnobserved(one))
    const ids = new Set(unobserved.map(({ cluster }) => cluster.id))
    // A leaving member no longer serves, but it still holds copies and must not be forgotten.
    for (const { cluster } of processes.filter((one) => one.isRunning())) ids.delete(cluster.id)
    for (const { node, cluster } of serving) {
      const named = [...ids].filter((id) => isAwaited(cluster, id))
      for (const id of named.filter(
        (one) => (cluster.member(one)?.state ?? 'faulty') === 'faulty',
      )) {
        node.run(() => cluster.forget(id))
      }
    }
  }

  /** Returns whether no running process can have seen the connections of a process close. */
  private hasEndedUnobserved({ startedAtMs, endedAtMs, hasVanished }: JournalProcess): boolean {
    const { processes, disturbances } = this.service
    if (endedAtMs === undefined) return false
    const isWitness = (one: JournalProcess): boolean => {
      return one.isRunning() && Math.max(startedAtMs, one.startedAtMs) + WATCH_MS < endedAtMs
    }
    const isHidden = disturbances.losesPackets(endedAtMs - 2 * WATCH_MS, endedAtMs + WATCH_MS)
    return hasVanished || isHidden || !processes.some(isWitness)
  }
}

function isAwaited(cluster: Cluster, id: string): boolean {
  const reports = cluster.status().adapters as readonly AdapterStatus[]
  return reports.some(({ problems = [] }) => {
    return problems.some(
      ({ code, message }) => code === 'SLOTS_WAITING' && message.includes(`"${id}"`),
    )
  })
}

/** Polls until a problem is gone, with the operator's help. Returns the problem if it exceeds the limit. */
export async function retryWithOperator(
  world: SimulatedWorld,
  service: JournalService,
  findProblem: () => Promise<string | undefined> | string | undefined,
  pollMs: number,
  limitMs: () => number,
): Promise<string | undefined> {
  const operator = new Operator(service)
  const startMs = world.now
  for (;;) {
    if (world.now >= startMs + PATIENCE_MS) operator.intervene()
    const problem = await findProblem()
    if (problem === undefined || world.now >= startMs + limitMs()) return problem
    await world.sleep(pollMs)
  }
}

/** Checks that a `JournalService` recovers from its faults, and that it has lost nothing silently. */
export class FinalAudit {
  private limitMs = RECOVERY_MS
  private readonly world: SimulatedWorld
  private readonly service: JournalService

  constructor(world: SimulatedWorld, service: JournalService) {
    this.world = world
    this.service = service
  }

  /**
   * @param isHarmless Whether the members never lost contact, and failed only one at a time.
   * @throws Error if a guarantee is violated
   */
  async run(isHarmless: boolean): Promise<void> {
    const { workload, losses } = this.service
    const problem = await this.recover()
    const violation =
      losses.findFalseReport(isHarmless) ??
      workload.findViolation(this.expectationFor) ??
      this.service.edits.findViolation(this.expectationFor) ??
      findWronglyLostCall(workload.lostCalls, this.service) ??
      this.service.logs.findViolation(this.intactLogKeys) ??
      problem
    forbid(violation !== undefined, String(violation))
  }

  /** Waits until calls succeed, and messages and alarms have run. Describes what remains undone. */
  private recover(): Promise<string | undefined> {
    const find = (): Promise<string | undefined> => this.findProblem().catch(String)
    return retryWithOperator(this.world, this.service, find, POLL_MS, () => this.limitMs)
  }

  private async findProblem(): Promise<string | undefined> {
    const { serving, workload, edits, isRepaired } = this.service
    if (!isRepaired) {
      const troubles = serving.flatMap(({ cluster }) => cluster.status().troubles)
      const waiting = troubles.find(({ code }) => code === 'SLOTS_WAITING')?.message
      return `the members have not become ready, or have not restored all backups: ${waiting}`
    }
    const process = oneOf(serving)
    const { node, journals, table } = process
    return node.run(async () => {
      forbid(!(await edits.readAll(process)), `edits still fail: ${edits.failures.at(-1)}`)
      // The rows are read directly, because a call would wake an entity that has been overlooked.
      const rows = await Promise.all(KEYS.map((key) => table.load(key)))
      const records = rows.map((row) => JSON.parse(row?.data ?? '{}'))
      const messages: { attempts?: number }[] = records.flatMap(({ outbox = [] }) => outbox)
      if (messages.some(({ attempts }) => attempts === 2)) {
        this.limitMs = RECOVERY_MS + SECOND_CRASH_DELAY_MS
      }
      const states = records.map(({ state }) => state ?? new Journal().state)
      const unsettled = findUnsettled(states, (key) => this.expectationFor(key) !== 'linearizable')
      if (unsettled !== undefined) return unsettled
      const ofTasks = await this.service.tasks.findProblem(journals, table, this.expectationFor)
      // Many crashes under new ids leave the survivors looking like the minority of a partition.
      if (ofTasks !== undefined && journals.ring.peers.isIsolated())
        this.limitMs = Math.max(this.limitMs, RECOVERY_MS + ISOLATED_OWNER_WAIT_MS)
      if (ofTasks !== undefined) return ofTasks
      const ofBills = await this.service.billing.findProblem(journals, table, this.expectationFor)
      this.limitMs = Math.max(this.limitMs, RECOVERY_MS + this.service.billing.backoffMs)
      if (ofBills !== undefined) return ofBills
      const isServing = await workload.writeAll(journals)
      forbid(
        !isServing,
        `calls still fail after the faults have ended: ${workload.failures.at(-1)}`,
      )
      return this.findLogProblem(process)
    })
  }

  private async findLogProblem(process: JournalProcess): Promise<string | undefined> {
    const { serving, logs, edits, workload } = this.service
    for (const key of [...LOG_KEYS, ...edits.keys].filter(this.isIntact)) {
      const problem = await findPageProblem(process, serving, key)
      if (problem !== undefined) return problem
    }
    const isReadable = await logs.readAll(process.journals, this.intactLogKeys)
    forbid(!isReadable, `a log cannot be read after the faults: ${workload.failures.at(-1)}`)
    return undefined
  }

  private get intactLogKeys(): string[] {
    return LOG_KEYS.filter(this.isIntact)
  }

  private readonly isIntact = (key: string): boolean => this.expectationFor(key) === 'linearizable'

  private readonly expectationFor = (key: string): Expectation => {
    const { losses, processes } = this.service
    return losses.expectationFor(processes[0].journals.ring.slotOf(key))
  }
}
