import {
  Entity,
  type RegisteredEntities,
  entities,
  memoryStore,
} from '../../../../lib/entities/index.js'
import type { SimulatedNode } from '../../../../sim/simulate/world/simulated-node.js'
import type { SimulatedWorld } from '../../../../sim/simulate/world/simulated-world.js'
import { LimitedDatabase } from './limited-database.js'
import type { OverloadPlan } from './overload-plan.js'

export const HOT_KEY = 'hot'
export const TICKER_KEY = 'ticker'
export const TICK_MS = 2_000
/** The connections of each host's pool, and the duration of a query. */
const [POOL_SIZE, QUERY_MS] = [2, 200]
const HOT_TURN_MS = 40
const ROW_MS = 20

interface TallyEnv {
  tallies: RegisteredEntities<Tally>
  /** Uses the limited resource. */
  work(id: number): Promise<void> | undefined
  ticked(tick: number): void
}

/** A counter that clients overload, while an alarm keeps sending numbered messages to the hot key. */
export class Tally extends Entity<TallyEnv> {
  state: { total: number; sent: number; received: number } = { total: 0, sent: 0, received: 0 }

  async add(id: number): Promise<number> {
    await this.env.work(id)
    return ++this.state.total
  }

  startTicking(): void {
    this.setAlarm(Date.now())
  }

  stopTicking(): number {
    this.setAlarm(undefined)
    return this.state.sent
  }

  alarm(): void {
    this.send(this.env.tallies, HOT_KEY).tick(++this.state.sent)
    this.setAlarm(Date.now() + TICK_MS)
  }

  tick(tick: number): void {
    this.state.received++
    this.env.ticked(tick)
  }

  received(): number {
    return this.state.received
  }
}

/** The processes of an overloaded service, and the ground truth about what they have run. */
export class TallyService {
  /** The type on each node, by index. */
  readonly types: RegisteredEntities<Tally>[] = []
  /** The ids of the calls whose method has started. */
  readonly started: Set<number> = new Set()
  /** When each message was first handled. */
  readonly tickedAt: Map<number, number> = new Map()
  private readonly world: SimulatedWorld
  private readonly plan: OverloadPlan
  private readonly database: LimitedDatabase | undefined

  constructor(world: SimulatedWorld, plan: OverloadPlan) {
    this.world = world
    this.plan = plan
    if (plan.bottleneck !== 'store') return
    const costMs =
      plan.resource === 'loads' ? { load: ROW_MS, commit: 0 } : { load: 0, commit: ROW_MS }
    this.database = new LimitedDatabase(world, costMs)
  }

  /** The calls per second that this number of hosts can serve. */
  capacityOf(hosts: number): number {
    const { resource } = this.plan
    if (resource === 'pool') return (hosts * POOL_SIZE * 1_000) / QUERY_MS
    return 1_000 / (resource === 'key' ? HOT_TURN_MS : ROW_MS)
  }

  async start(index: number, host: boolean): Promise<void> {
    const { world, plan } = this
    const node = world.node(index)
    const cluster = await node.join()
    cluster.on('fault', () => {})
    const use = plan.resource === 'pool' ? poolOf(node) : undefined
    const env = {
      work: (id) => {
        this.started.add(id)
        return plan.resource === 'key' ? node.sleep(HOT_TURN_MS) : use?.()
      },
      ticked: (tick) => void this.tickedAt.set(tick, this.tickedAt.get(tick) ?? world.now),
    } as TallyEnv
    const options = { host, env, maxTurns: use && POOL_SIZE, maxWaitMs: plan.maxWaitMs }
    const store = this.database?.storeOf(node) ?? memoryStore()
    env.tallies = this.types[index] = node.run(() => {
      return entities(cluster, 'tallies', Tally, { ...options, store, ring: { slots: 64 } })
    })
  }
}

/** Returns a function that runs a query on a first-in, first-out pool, as database clients have. */
function poolOf(node: SimulatedNode): () => Promise<void> {
  const connections = Array.from({ length: POOL_SIZE }, () => Promise.resolve())
  return () => {
    const query = (connections.shift() as Promise<void>).then(() => node.sleep(QUERY_MS))
    connections.push(query)
    return query
  }
}
