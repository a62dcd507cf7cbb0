import { GyreError } from '../../../lib/base/error.js'
import { forbid } from '../../../sim/histories/forbid.js'
import { others } from '../../../sim/plans/plan.js'
import type { SimulatedWorld } from '../../../sim/simulate/world/simulated-world.js'
import { ClusterEvents, FAULT_MS } from './cluster-events.js'
import { Deployment } from './deployment.js'
import { EDITED_KEYS } from './edit-workload.js'
import { FinalAudit, RECOVERY_MS } from './final-audit.js'
import { JournalService, SLOTS } from './journal-service.js'
import {
  type DeployKind,
  EDIT_KINDS,
  type EditKind,
  type ProcedurePlan,
  describeProcedure,
  mayLoseData,
} from './procedure-plan.js'
import { oneOf } from './workload.js'

/** The time in which the members connect to each other before the procedure. */
const WARM_UP_MS = 2_000
const CALL_INTERVAL_MS = 800
/** The number of calls that are made when the procedure or the fault starts, and the time that they take. */
const [BURST_CALLS, BURST_MS] = [4, 300]
/** The grace period of the deployment guide, which exceeds the default of `leaveMs`. */
const GRACE_MS = 30_000
/** The number of edits that start together, and the time for which they are in flight. */
const [BURST_EDITS, EDIT_MS] = [16, 3]
/** The upper limits of the time between the starts of a deploy and a fault. */
const DEPLOY_LAGS_MS = [30, 500, 2_000, FAULT_MS]

/** Runs a procedure and a fault together on a `JournalService` under load, and audits the result. */
export class ProcedureRun {
  readonly service: JournalService
  private readonly world: SimulatedWorld
  private readonly plan: ProcedurePlan
  private readonly events: ClusterEvents

  constructor(world: SimulatedWorld, plan: ProcedurePlan) {
    const settings = { backups: 1, isGuaranteed: false, hasFreshIds: false }
    this.world = world
    this.plan = plan
    this.service = new JournalService(world, { ...plan, ...settings })
    this.events = new ClusterEvents(world, this.service, GRACE_MS)
    for (const index of this.service.wanted) {
      this.service.ids.set(index, `${oneOf(['low', 'member'])}-${index}`)
    }
  }

  /** @throws Error if a guarantee is violated */
  async run(): Promise<void> {
    try {
      await this.play()
      await this.audit()
    } catch (cause) {
      throw new Error(`${(cause as Error).message} (${describeProcedure(this.plan)})`, { cause })
    }
  }

  private get edit(): EditKind | undefined {
    return EDIT_KINDS.find((kind) => kind === this.plan.procedure)
  }

  private async play(): Promise<void> {
    const { world, plan, service, events, edit } = this
    await world.until(() => service.isWhole && service.isRepaired, RECOVERY_MS)
    const [first] = service.serving
    await first.node.run(() => service.workload.writeAll(first.journals))
    if (edit) await first.node.run(() => service.edits.prepare(first, edit))
    service.load(BURST_CALLS, WARM_UP_MS)
    await world.sleep(WARM_UP_MS)
    const stopLoad = service.loadEvery(CALL_INTERVAL_MS)
    const lagMs = Math.random() * (edit ? EDIT_MS : oneOf(DEPLOY_LAGS_MS))
    const start = async (isFirst: boolean): Promise<void> => {
      if (!isFirst) await world.sleep(lagMs)
      service.load(BURST_CALLS, BURST_MS)
    }
    const fault = start(plan.isFaultFirst).then(() => this.disrupt())
    const procedure = start(!plan.isFaultFirst).then(() => {
      if (edit) return this.editAll(edit)
      return new Deployment(world, service, events, plan).run(plan.procedure as DeployKind, fault)
    })
    await Promise.all([fault, procedure])
    stopLoad()
    // After a network fault, TCP's backoff delays a lost request for up to the same time again.
    if (edit && ['partition', 'one-way cut'].includes(plan.fault)) await world.sleep(FAULT_MS)
    await events.grow(plan.store === 'memory' && !service.views.hasView ? 2 : 0)
  }

  /** Applies the fault to a random minority, which can include the new processes of a deploy. */
  private disrupt(): Promise<void> {
    const { plan, service, events } = this
    const running = [...service.wanted]
    const first = oneOf(running)
    const side = plan.members > 4 ? [first, oneOf(running.filter((one) => one !== first))] : [first]
    return events.apply(plan.fault, side, async () => {})
  }

  /** Edits most keys while the fault starts, and the other keys during the failover. */
  private async editAll(kind: EditKind): Promise<void> {
    const { world, service } = this
    const edit = async (key: string, index: number): Promise<void> => {
      await world.sleep(
        index < BURST_EDITS ? EDIT_MS * Math.random() : FAULT_MS * Math.random() ** 3,
      )
      const gateway = oneOf(service.serving)
      const finished = new Promise((resolve) => {
        gateway.node.after(0, () => resolve(service.edits.edit(gateway, key, kind)))
      })
      await Promise.race([finished, gateway.ended])
    }
    await Promise.all(EDITED_KEYS.map(edit))
  }

  private async audit(): Promise<void> {
    const { world, service, events } = this
    const { losses, edits, disturbances } = service
    await new FinalAudit(world, service).run(disturbances.isEmpty && events.abruptEnds === 0)
    const unclear = edits.failures.find((error) => !(error instanceof GyreError))
    forbid(unclear !== undefined, `an edit has failed without an error code: ${unclear}`)
    const lost = others(SLOTS, []).filter((slot) => losses.expectationFor(slot) !== 'linearizable')
    forbid(
      lost.length > 0 && !losses.isExcused && !mayLoseData(this.plan),
      `the procedure has lost the slots ${lost}`,
    )
  }
}
