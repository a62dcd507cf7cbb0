import {
  Entity,
  type RegisteredEntities,
  entities,
  memoryStore,
} from '../../../lib/entities/index.js'
import { forbid } from '../../../sim/histories/forbid.js'
import { others } from '../../../sim/plans/plan.js'
import type { SimulatedNode } from '../../../sim/simulate/world/simulated-node.js'
import type { SimulatedWorld } from '../../../sim/simulate/world/simulated-world.js'
import { oneOf } from './workload.js'

export const DEPARTURE_NODES = 4
const KEYS = others(24, []).map((index) => `cell-${index}`)
const RECOVERY_MS = 60_000
/** The longest pause, which leaves time for a handoff within the default `leaveMs`. */
const MAX_PAUSE_MS = 15_000

/** The plan for one seed of `entities-departures`. The times are measured from the first event. */
export interface Departure {
  /** The roles of the nodes. */
  readonly roles: readonly ('leaves' | 'pauses' | 'drains')[]
  readonly backups: number
  readonly atMs: Readonly<Record<Departure['roles'][number], number>>
  readonly pauseMs: number
}

/** A drained member can stand in for a paused one, and the reverse, so some runs have only one of them. */
const CASTS: readonly Departure['roles'][] = [
  ['leaves', 'pauses', 'drains'],
  ['leaves', 'pauses', 'drains'],
  ['leaves', 'leaves', 'pauses', 'drains'],
  ['leaves', 'pauses', 'drains', 'drains'],
  ['leaves', 'leaves', 'pauses'],
  ['leaves', 'leaves', 'drains'],
]

class Cell extends Entity {
  state = 0

  add(): number {
    return ++this.state
  }
}

function randomDeparture(): Departure {
  const roles: Departure['roles'][number][] = []
  for (const role of oneOf(CASTS)) {
    roles.splice(Math.floor((roles.length + 1) * Math.random()), 0, role)
  }
  const delayMs = (): number => Math.round(oneOf([20, 400, 400, 5_000]) * Math.random())
  return {
    roles,
    backups: oneOf([0, 1, 1, 1]),
    atMs: { leaves: delayMs(), pauses: delayMs(), drains: delayMs() },
    pauseMs: Math.ceil(MAX_PAUSE_MS * Math.random()),
  }
}

/** Lets members of the memory store leave while one member is paused and the others get the weight 0. */
export class DepartureRun {
  readonly service: { serve(node: SimulatedNode): Promise<void> } = this
  private readonly world: SimulatedWorld
  private readonly plan: Departure
  private readonly types: RegisteredEntities<Cell>[] = []
  private readonly losses: string[] = []

  constructor(world: SimulatedWorld, plan: Departure = randomDeparture()) {
    this.world = world
    this.plan = plan
  }

  /** The program of each process. */
  async serve(node: SimulatedNode): Promise<void> {
    const { roles, backups } = this.plan
    if (node.index >= roles.length) return
    const seeds = roles.map((_, index) => this.world.node(index).endpoint)
    const cluster = await node.join({ seeds })
    cluster.on('fault', ({ code, message }) => code === 'STATE_LOST' && this.losses.push(message))
    const options = { store: memoryStore({ backups }), ring: { slots: 16 } }
    this.types[node.index] = entities(cluster, 'cells', Cell, options)
  }

  /** @throws Error if a guarantee is violated */
  async run(): Promise<void> {
    const { world, plan, types, losses } = this
    const { roles } = plan
    const isReady = (_role: string, index: number): boolean => {
      const { cluster } = world.node(index)
      return index in types && cluster?.members.length === roles.length && cluster.readiness().ready
    }
    const addAll = (index: number): Promise<number[]> => {
      return world
        .node(index)
        .run(() => Promise.all(KEYS.map((key) => types[index].get(key).add())))
    }
    const described = JSON.stringify(plan)
    await world.until(() => roles.every(isReady), RECOVERY_MS)
    await addAll(0)
    await world.sleep(2_000)
    await Promise.all(roles.map((_, index) => this.play(index)))
    const staying = world.node(roles.findIndex((role) => role !== 'leaves'))
    staying.run(() => staying.cluster?.setTraits({ weight: 1 }))
    const values = await addAll(staying.index).catch(({ message }: Error) => {
      throw new Error(`${message} (${described})`)
    })
    const lost = values.filter((value) => value !== 2).length
    forbid(lost > 0, `${lost} of ${KEYS.length} entities were lost (${described})`)
    forbid(losses.length > 0, `a loss was reported: ${losses[0]} (${described})`)
  }

  private async play(index: number): Promise<void> {
    const { world, plan } = this
    const [node, role] = [world.node(index), plan.roles[index]]
    await world.sleep(plan.atMs[role])
    if (role === 'drains') return node.run(() => node.cluster?.setTraits({ weight: 0 }))
    if (role === 'leaves') {
      await node.run(() => node.cluster?.leave())
      return world.kill(index)
    }
    world.stall(index, plan.pauseMs)
    await world.sleep(plan.pauseMs)
  }
}
