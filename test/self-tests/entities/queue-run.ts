import { forbid } from '../../../sim/histories/forbid.js'
import { others } from '../../../sim/plans/plan.js'
import type { SimulatedWorld } from '../../../sim/simulate/world/simulated-world.js'
import { type HostEvent, HostEvents, type StoreKind, inRandomOrder } from './host-events.js'
import type { JobLedger } from './queues/job-ledger.js'
import {
  CULPRIT_KINDS,
  QUEUE_NODES,
  type QueueLimits,
  type QueueProcess,
  QueueService,
  isBad,
} from './queues/queue-service.js'
import { oneOf } from './workload.js'

const NODES = others(QUEUE_NODES, [])
/** The errors after which a client repeats its request. */
const TRANSIENT_CODES: readonly unknown[] = ['DEADLINE', 'CALL_LOST', 'BUSY', 'CLOSED']
/** Allows for the delays after repeated crashes, and for messages that wait for a full key. */
const DRAIN_MS = 1_800_000

/** How long a culprit may take to end two processes. */
const CULPRIT_MS = 5_000

/** The plan for one seed of `entities-queues`. */
export interface QueuePlan {
  readonly store: StoreKind
  readonly limits: QueueLimits
  readonly events: readonly (HostEvent | 'crashing work')[]
  /** Whether `Bills` run beside the jobs, which prolongs the run by their delay. */
  readonly hasBills?: boolean
}

function randomPlan(): QueuePlan {
  const store = oneOf<StoreKind>(['database', 'database', 'memory'])
  const limits = oneOf<QueueLimits>([
    {},
    {},
    { maxTasks: 1 },
    { maxJobs: 20 },
    { taskLimits: [{ running: 4 }] },
  ])
  const own =
    store === 'memory' ? (['crashing work'] as const) : (['full restart', 'full stop'] as const)
  const events = inRandomOrder(['kill', 'pause', 'partition', 'deploy', ...own] as const)
  return { store, limits, events, hasBills: true }
}

/** Feeds a queue from clients and from turns during faults, and finally replays the jobs that were set aside. */
export class QueueRun {
  readonly service: QueueService
  private readonly world: SimulatedWorld
  private readonly plan: QueuePlan
  private readonly events: HostEvents<QueueProcess>
  private isOver = false

  constructor(world: SimulatedWorld, plan: QueuePlan = randomPlan()) {
    this.world = world
    this.plan = plan
    this.service = new QueueService(world, plan.store, plan.limits)
    this.events = new HostEvents(world, NODES, plan.store, this.service.processes)
  }

  /** @throws Error if a guarantee is violated */
  async run(): Promise<void> {
    const { service } = this
    const ledgers = [...service.ledgers]
    await this.events.recovered()
    const clients = ledgers.map(([key, ledger], at) => this.runClient(key, ledger, at % 2 === 1))
    await Promise.all([this.disturb(), this.addBills(), ...clients])
    await this.drain()
    await this.onFirstNode((process) => service.bills.audit(process))
    service.isRepaired = true
    for (const [, ledger] of ledgers) ledger.expectReplay(others(ledger.accepted, []).filter(isBad))
    await this.onFirstNode(({ jobs }) => jobs.tasks.retry())
    await this.drain()
    const left = await this.onFirstNode(({ jobs }) => jobs.keys().next())
    forbid(!left.done, `the empty key ${left.value} is still stored`)
  }

  private async disturb(): Promise<void> {
    const { service } = this
    for (const event of this.plan.events) {
      service.isDisturbed ||= event !== 'deploy' && event !== 'full stop'
      service.isStopping = event === 'full stop'
      await (event === 'crashing work' ? this.startCulprit() : this.events.playAll([event]))
    }
    this.isOver = true
  }

  /** The work ends the first two processes that run it. A call ends only one if its caller is the victim. */
  private async startCulprit(): Promise<void> {
    const { world, service } = this
    await world.sleep(1_000 + 4_000 * Math.random())
    service.crashes = 2
    const kind = oneOf(CULPRIT_KINDS)
    this.onFirstNode(({ culprits }) => culprits.get(`${Math.random()}`).start(kind)).catch(() => {})
    await world.sleep(CULPRIT_MS)
    service.crashes = 0
    for (const index of NODES) if (!world.node(index).up) world.start(index)
    await this.events.recovered()
  }

  private async addBills(): Promise<void> {
    const { keys } = this.service.bills
    while (this.plan.hasBills && !this.isOver) {
      const key = `bill-${keys.length}`
      await this.insist(({ bills }) => bills.get(key, { callId: key }).add(null))
      keys.push(key)
      await this.world.sleep(4_000 * Math.random())
    }
  }

  /** Adds its jobs in bursts, so that its key alternates between a long backlog and none. */
  private async runClient(key: string, ledger: JobLedger, usesTurns: boolean): Promise<void> {
    const padding = 'x'.repeat(oneOf([0, 300]))
    while (!this.isOver) {
      for (let left = oneOf([1, 1, 5, 25]); left > 0; left--) {
        const callId = `request-${ledger.accepted}`
        const job = { place: ledger.accepted, padding }
        if (usesTurns && left === 2)
          await this.insist(({ senders }) => senders.get(key).emit({ place: -1, padding }))
        await this.insist(({ jobs, senders }) => {
          return usesTurns
            ? senders.get(key, { callId }).emit(job)
            : jobs.get(key, { callId }).add(job)
        })
        ledger.accepted++
      }
      await this.world.sleep(6_000 * Math.random())
    }
  }

  /** Repeats a request until it has an outcome. An attempt that the client has given up keeps running. */
  private async insist(send: (process: QueueProcess) => Promise<unknown>): Promise<void> {
    const { world } = this
    for (const endsAt = world.now + DRAIN_MS; world.now < endsAt; await world.sleep(200)) {
      const index = oneOf(NODES)
      const process = this.events.processAt(index)
      if (process === undefined) continue
      const isDone = world
        .node(index)
        .run(() => send(process))
        .then(
          () => true,
          (error) => {
            const isTransient = TRANSIENT_CODES.includes(error.code)
            if (!isTransient && error.code !== 'REFUSED') world.fail(error)
            return !isTransient
          },
        )
      const timeout = new Promise((done) =>
        world.after(1_000 * oneOf([100, 3_000]), () => done(false)),
      )
      if (await Promise.race([isDone, timeout])) return
    }
    forbid(true, `a request has no outcome (${JSON.stringify(this.plan)})`)
  }

  /** Waits until the gauges have shown no work for a while, and then requires that every job has run. */
  private async drain(): Promise<void> {
    const { world, service } = this
    const isIdle = ({ cluster }: QueueProcess): boolean => {
      const reports = cluster?.status().adapters ?? []
      return reports.every(({ gauges }) => !gauges?.queuedJobs && !gauges?.outboxMessages)
    }
    const endsAt = world.now + DRAIN_MS
    for (let idleSeconds = 0; idleSeconds < 3 && world.now < endsAt; await world.sleep(1_000))
      idleSeconds = service.processes.every(isIdle) ? idleSeconds + 1 : 0
    for (const ledger of service.ledgers.values()) ledger.audit()
  }

  private onFirstNode<T>(action: (process: QueueProcess) => Promise<T>): Promise<T> {
    return this.world.node(0).run(() => action(this.service.processes[0]))
  }
}
