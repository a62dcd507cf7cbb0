import { forbid } from '../histories/forbid.js'
import type { SimulatedWorld } from '../simulate/simulated-world.js'
import { Journal } from './journal.js'
import type { JournalService } from './journal-service.js'
import type { Expectation } from './loss-audit.js'
import { Operator } from './operator.js'
import { findUnsettled, KEYS, oneOf } from './workload.js'

/** The time in which every key must be served after the faults, or after the operator has acted. */
export const RECOVERY_MS = 60_000
/** The time for which the operator lets the store try to recover by itself. */
const PATIENCE_MS = 10_000
const POLL_MS = 500

/** Checks that a `JournalService` recovers from its faults, and that it has lost nothing silently. */
export class FinalAudit {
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
      losses.findFalseReport(isHarmless) ?? workload.findViolation(this.expectationFor) ?? problem
    forbid(violation !== undefined, String(violation))
  }

  /** Waits until calls succeed, and messages and alarms have run. Describes what remains undone. */
  private async recover(): Promise<string | undefined> {
    const { world, service } = this
    const operator = new Operator(service)
    const startMs = world.now
    for (;;) {
      if (world.now >= startMs + PATIENCE_MS) operator.intervene()
      const problem = await this.findProblem().catch(String)
      if (problem === undefined || world.now >= startMs + RECOVERY_MS) return problem
      await world.sleep(POLL_MS)
    }
  }

  private async findProblem(): Promise<string | undefined> {
    const { serving, workload, isRepaired } = this.service
    if (!isRepaired) {
      const troubles = serving.flatMap(({ cluster }) => cluster.status().troubles)
      const waiting = troubles.find(({ code }) => code === 'SLOTS_WAITING')?.message
      return `the members have not become ready, or have not restored all backups: ${waiting}`
    }
    const { node, journals, table } = oneOf(serving)
    return node.run(async () => {
      // The rows are read directly, because a call would wake an entity that has been overlooked.
      const rows = await Promise.all(KEYS.map((key) => table.load(key)))
      const states = rows.map((row) => JSON.parse(row?.data ?? '{}').state ?? new Journal().state)
      const unsettled = findUnsettled(states, (key) => this.expectationFor(key) !== 'linearizable')
      if (unsettled !== undefined) return unsettled
      const isServing = await workload.writeAll(journals)
      forbid(
        !isServing,
        `calls still fail after the faults have ended: ${workload.failures.at(-1)}`,
      )
      return undefined
    })
  }

  private readonly expectationFor = (key: string): Expectation => {
    const { losses, processes } = this.service
    return losses.expectationFor(processes[0].journals.ring.slotOf(key))
  }
}
