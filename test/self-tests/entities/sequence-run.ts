import { others } from '../../../sim/plans/plan.js'
import type { SimulatedWorld } from '../../../sim/simulate/world/simulated-world.js'
import { ClusterEvents, FAULT_MS } from './cluster-events.js'
import { FinalAudit, RECOVERY_MS } from './final-audit.js'
import { JournalService } from './journal-service.js'
import { describeSequence, type EventKind, type SequencePlan, type Side } from './sequence-plan.js'

/** The number of hosts, which leaves room for scaling up and for replacements. */
export const SEQUENCE_NODES = 9
/** The time in which the members connect to each other before the first event. */
const WARM_UP_MS = 2_000
/** The interval between calls while the events happen. */
const CALL_INTERVAL_MS = 400
/** The number of calls that are made when an event starts or ends, and the time that they take. */
const [BURST_CALLS, BURST_MS] = [4, 300]
/** How long an event waits for the recovery from the previous event to start, or to finish. */
const [RECOVERY_STARTS_MS, RECOVERY_ENDS_MS] = [5_000, 12_000]
/** How far an event has progressed when the next event starts during it. The default is 30 ms. */
const OVERLAP_MS: Partial<Record<EventKind, number>> = {
  'vanished host': 1_000,
  'hang and exit': FAULT_MS - 1_500,
  pause: FAULT_MS - 1_500,
  partition: FAULT_MS - 1_500,
  'one-way cut': FAULT_MS - 1_500,
}

/** Runs one sequence of ordinary events on a `JournalService` under load, and audits the result. */
export class SequenceRun {
  readonly service: JournalService
  private readonly world: SimulatedWorld
  private readonly plan: SequencePlan
  private readonly events: ClusterEvents
  private readonly sides: Readonly<Record<Side, number[]>>

  constructor(world: SimulatedWorld, plan: SequencePlan) {
    const { members, lowest } = plan
    this.world = world
    this.plan = plan
    const settings = { store: 'memory', members, backups: 1, isGuaranteed: false } as const
    this.service = new JournalService(world, { ...settings, hasFreshIds: false })
    this.events = new ClusterEvents(world, this.service)
    const all = others(members, [])
    const size = Math.ceil(members / 2 - 1) || 1
    this.sides = { minority: all.slice(0, size), majority: all.slice(size) }
    for (const index of all) {
      const rank = this.sides[lowest].includes(index) ? 'low' : 'member'
      this.service.ids.set(index, `${rank}-${index}`)
    }
  }

  /** @throws Error if a guarantee is violated */
  async run(): Promise<void> {
    const { world, plan, service, events } = this
    await world.until(() => service.isWhole && service.isRepaired, RECOVERY_MS)
    service.load(2 * BURST_CALLS, WARM_UP_MS)
    await world.sleep(WARM_UP_MS)
    const stopLoad = service.loadEvery(CALL_INTERVAL_MS)
    await this.play(0)
    await world.sleep(BURST_MS)
    stopLoad()
    // A new store needs two members, and the events may have stopped every member that had a copy.
    await events.grow(service.views.hasView ? 0 : Math.max(0, 2 - service.wanted.size))
    // A kill is a single kill only if no other event overlaps it.
    const maxKills = Number(plan.events.every(({ timing }) => timing === 'after'))
    const isHarmless =
      service.disturbances.isEmpty && events.abruptEnds <= maxKills && !this.losesHost
    await new FinalAudit(world, service).run(isHarmless).catch(({ message }: Error) => {
      throw new Error(`${message} (${describeSequence(plan)})`)
    })
  }

  private get losesHost(): boolean {
    return this.plan.events.some(({ kind }) => kind === 'vanished host')
  }

  /** Runs the events from `index` on, and resolves when all of them have ended. */
  private async play(index: number): Promise<void> {
    const { world, plan, service, events } = this
    const { kind, side } = plan.events[index]
    const timing = plan.events.at(index + 1)?.timing
    const overlap = async (): Promise<void> => {
      await world.sleep(OVERLAP_MS[kind] ?? 30)
      await this.play(index + 1)
    }
    service.load(BURST_CALLS, BURST_MS)
    const overlapping = timing === 'during' ? overlap() : Promise.resolve()
    await events.apply(kind, this.sides[side], () => overlapping)
    service.load(BURST_CALLS, BURST_MS)
    if (timing === undefined || timing === 'during') return overlapping
    const { decisions } = service.views
    const hasStarted = (): boolean => service.isRepaired || service.views.decisions > decisions
    if (timing === 'recovery') await events.waitFor(hasStarted, RECOVERY_STARTS_MS)
    else
      await events
        .waitFor(() => service.isRepaired, RECOVERY_ENDS_MS)
        .then(() => world.sleep(WARM_UP_MS))
    return this.play(index + 1)
  }
}
