import { type Links, blockTcp, reject } from '../../../../sim/network/rules.js'
import { others } from '../../../../sim/plans/plan.js'
import type { SimulatedWorld } from '../../../../sim/simulate/world/simulated-world.js'
import { type JobService, RUNNER_NODES } from './job-service.js'

/** The two nodes at which a fault is aimed, and its duration. */
export interface Target {
  readonly world: SimulatedWorld
  readonly service: JobService
  readonly owner: number
  readonly runner: number
  readonly ms: number
}

export interface RunnerFault {
  readonly name: string
  /** Whether no running process can seem dead, so that only the runs of killed processes may repeat. */
  readonly isUnambiguous: boolean
  /** Resolves when the fault has ended. */
  inject(target: Target): Promise<unknown>
}

async function lasting({ world, ms }: Target, end: () => void): Promise<void> {
  await world.sleep(ms)
  end()
}

/** Does nothing if an overlapping fault has already ended the process. */
async function restart(target: Target, node: number, how: 'kill' | 'crash'): Promise<void> {
  const { world } = target
  if (!world.node(node).up) return
  world[how](node)
  await lasting(target, () => world.start(node))
}

const NODE_FAULTS: Record<string, (target: Target, node: number) => Promise<void>> = {
  'a kill': (target, node) => restart(target, node, 'kill'),
  'a crash': (target, node) => restart(target, node, 'crash'),
  async 'a leave'(target, index) {
    const { node, cluster, process } = target.service.hosts[index]
    void node.run(() => cluster.leave()).then(() => (process.hasLeft = process.isAlive()))
    await target.world.until(() => process.hasLeft || !process.isAlive(), 120_000)
    if (process.isAlive()) await restart(target, index, 'kill')
  },
  'a pause': ({ world, ms }, node) => {
    world.stall(node, ms)
    return world.sleep(ms)
  },
  'the isolation': (target, node) => {
    return lasting(target, target.world.partition([[node], others(RUNNER_NODES, [node])]))
  },
}

/** Each function starts a fault, and returns a function that ends it. */
const LINK_FAULTS: Record<string, (target: Target) => () => void> = {
  'a cut from the owner to the runner': ({ world, owner, runner }) => world.cut([owner], [runner]),
  'a cut from the runner to the owner': ({ world, owner, runner }) => world.cut([runner], [owner]),
  'a firewall that drops TCP': (target) => target.world.rule(blockTcp(linkOf(target), 'lost')),
  'a firewall that rejects': (target) => target.world.rule(reject(linkOf(target))),
  'a split into halves': ({ world, owner, runner }) => {
    const [first, second] = others(RUNNER_NODES, [owner, runner])
    return world.partition([
      [owner, first],
      [runner, second],
    ])
  },
  "an outage of the owner's database": ({ world, owner }) => {
    return world.storeTrouble.trouble([owner], Infinity)
  },
}

function linkOf({ owner, runner }: Target): Links {
  return { from: [owner], to: [runner], ways: 'both' }
}

const VICTIMS = [['runner'], ['owner'], ['runner', 'owner']] as const

export const RUNNER_FAULTS: readonly RunnerFault[] = [
  ...Object.entries(NODE_FAULTS).flatMap(([kind, inject]) => {
    return VICTIMS.map((roles) => ({
      name: `${kind} of the ${roles.join(' and the ')}`,
      isUnambiguous: ['a kill', 'a crash', 'a leave'].includes(kind),
      inject: (target: Target) => Promise.all(roles.map((role) => inject(target, target[role]))),
    }))
  }),
  ...Object.entries(LINK_FAULTS).map(([name, start]) => {
    return { name, isUnambiguous: false, inject: (at: Target) => lasting(at, start(at)) }
  }),
]
