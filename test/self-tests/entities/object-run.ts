import { forbid } from '../../../sim/histories/forbid.js'
import { others } from '../../../sim/plans/plan.js'
import type { SimulatedWorld } from '../../../sim/simulate/world/simulated-world.js'
import { type HostEvent, HostEvents, inRandomOrder } from './host-events.js'
import {
  type Append,
  BUSY_KEYS,
  KEPT_KEYS,
  type ListProcess,
  ListService,
  OBJECT_NODES,
  type ServiceOptions,
} from './objects/list-service.js'
import type { Incident } from './objects/save-ledger.js'
import { oneOf } from './workload.js'

const NODES = others(OBJECT_NODES, [])
const EVENTS_PER_RUN = 2
const REQUEST_TIMEOUT_MS = 2_000
/** The time for the last requests, for the end of a split brain, and for the next save. */
const SETTLE_MS = 4_000
/** Exceeds the delay after two crashes. */
const MAX_CRASH_DELAY_MS = 14_000
const MAX_ATTEMPTS = 30

type ObjectEvent = HostEvent | 'lost host'

const KINDS: Readonly<Record<ObjectEvent, Incident['kind']>> = {
  deploy: 'planned',
  'full stop': 'planned',
  pause: 'contest',
  partition: 'contest',
  kill: 'crash',
  'lost host': 'crash',
  'full restart': 'crash',
}

/** The plan for one seed of `stored-objects`. */
export interface ObjectPlan extends ServiceOptions {
  readonly events: readonly ObjectEvent[]
}

function randomPlan(): ObjectPlan {
  const store = Math.random() < 0.15 ? 'memory' : 'database'
  const all = Object.keys(KINDS) as ObjectEvent[]
  const survivable = all.filter((event) => store === 'database' || !event.startsWith('full'))
  const events = inRandomOrder(survivable).slice(0, EVENTS_PER_RUN)
  return { store, events, hasLeases: Math.random() < 0.2, hasLargeList: Math.random() < 0.1 }
}

/** Appends to stored lists through a series of events, and judges what each event has lost. */
export class ObjectRun {
  readonly service: ListService
  private readonly world: SimulatedWorld
  private readonly plan: ObjectPlan
  private readonly events: HostEvents<ListProcess>
  private nextId = 0

  constructor(world: SimulatedWorld, plan: ObjectPlan = randomPlan()) {
    this.world = world
    this.plan = plan
    this.service = new ListService(world, plan)
    this.events = new HostEvents(world, NODES, plan.store, this.service.processes)
  }

  /** @throws Error if a guarantee is violated */
  async run(): Promise<void> {
    const { world, service } = this
    await this.events.recovered()
    for (const key of KEPT_KEYS) await this.insist(key, { isConfirmed: true })
    let faults = 0
    for (const name of this.plan.events) {
      const [kind, { rewinds }] = [KINDS[name], service]
      const stopping = new AbortController()
      for (const key of BUSY_KEYS) void this.runClient(key, stopping.signal)
      await world.sleep(1_500 + 1_000 * Math.random())
      const incident = { name, kind, startedAt: world.now }
      await this.play(name)
      stopping.abort()
      await world.sleep(SETTLE_MS)
      const lists = await Promise.all(BUSY_KEYS.map((key) => this.insist(key, {})))
      service.ledger.audit(incident, new Set(lists.flat()))
      if (kind !== 'planned' && ++faults > 1) await this.awaitCrashDelays()
      this.auditKeptObjects(name)
      forbid(kind === 'planned' && service.rewinds > rewinds, `a ${name} has lost ticks`)
    }
  }

  private async play(event: ObjectEvent): Promise<void> {
    const { world, events } = this
    if (event === 'lost host') {
      const victim = oneOf(NODES)
      world.crash(victim)
      await world.sleep(10_000 * Math.random())
      world.start(victim)
    } else await events.play(event)
    await events.recovered()
  }

  /** Only a delay that the status shows is awaited. */
  private async awaitCrashDelays(): Promise<void> {
    const { world, service } = this
    const isDelaying = ({ cluster }: ListProcess): boolean => {
      return cluster?.status().troubles.some(({ message }) => /\d crashes/.test(message)) === true
    }
    const endsAt = world.now + MAX_CRASH_DELAY_MS
    while (world.now < endsAt && service.processes.some(isDelaying)) await world.sleep(2_000)
  }

  private auditKeptObjects(after: string): void {
    const open = this.service.processes.flatMap(({ lists }) => lists.entries())
    for (const key of KEPT_KEYS) {
      const { length } = open.filter(([other]) => other === key)
      forbid(
        length !== 1,
        `${key} is open ${length} times after a ${after} (${JSON.stringify(this.plan)})`,
      )
    }
  }

  private async runClient(key: string, signal: AbortSignal): Promise<void> {
    const { world, service } = this
    while (!signal.aborted) {
      const item = { id: this.nextId++, isConfirmed: Math.random() < 0.2 }
      void this.send(key, item).then((response) => {
        if (response) service.ledger.acknowledged.push({ ...item, at: world.now })
      })
      await world.sleep(200 + 400 * Math.random())
    }
  }

  private async insist(key: string, body: Append): Promise<number[]> {
    for (let attempts = 0; attempts < MAX_ATTEMPTS; attempts++) {
      const response = await this.send(key, body)
      if (response !== undefined) return response
      await this.world.sleep(500)
    }
    throw new Error(`${key} does not respond (${JSON.stringify(this.plan)})`)
  }

  /** Resolves with undefined if the request fails. */
  private async send(key: string, body: Append): Promise<number[] | undefined> {
    const index = oneOf(NODES)
    const process = this.events.processAt(index)
    if (process === undefined) return undefined
    const forward = () => process.route.forward(key, body, { timeoutMs: REQUEST_TIMEOUT_MS })
    return this.world
      .node(index)
      .run(forward)
      .catch(() => undefined)
  }
}
