import type { ClusterRingOptions } from '../../../lib/cluster/index.js'
import type { SimulatedWorld } from '../../../sim/simulate/world/simulated-world.js'
import type { SimulatedNode } from '../../../sim/simulate/world/simulated-node.js'
import type { NamedSimulation } from '../../../sim/runs/catalogue.js'
import { DRAIN_MS, DURATION_MS, NODES, sweepFaults, type Mode } from './user-code-faults.js'

const SLOTS = 16
const KEYS = 24
/** Timeout for a graceful leave. It must be shorter than the simulator's restart delay of 5 s. */
const LEAVE_MS = 4_500
const LEASES = { stopAfterMs: 2_000, takeAfterMs: 3_000 }

/**
 * The built-in simulations that inject faults into user callbacks, by name. There is one for each
 * ring mode.
 */
export const USER_CODE_SWEEPS: ReadonlyMap<string, NamedSimulation> = new Map(
  (['available', 'majority', 'lease'] as const).map((mode) => [
    `user-code-${mode}`,
    {
      says: `in ${mode} mode, application callbacks misbehave while members join, leave and crash`,
      options: {
        nodes: NODES,
        durationMs: DURATION_MS,
        slotChecks: true,
        program: (node: SimulatedNode) => serve(node, mode),
      },
      faultsFor: (seed: number) => sweepFaults(mode, seed),
      main,
    },
  ]),
)

async function main(world: SimulatedWorld): Promise<void> {
  await world.healed()
  const nodes = Array.from({ length: world.nodes }, (_, index) => world.node(index))
  const isWhole = (): boolean => {
    return nodes.every(({ up, cluster }) => {
      return up && cluster?.closed === false && cluster.members.length === nodes.length
    })
  }
  await world.until(isWhole, 60_000)
  for (const node of nodes) node.disk.set('idle', true)
  await world.checkLeaks()
}

function ringOptions(node: SimulatedNode, mode: Mode): ClusterRingOptions {
  const common = { slots: SLOTS, drainMs: DRAIN_MS, mode }
  if (mode === 'available') return common
  if (mode === 'lease') return { ...common, ...LEASES, leases: node.store.leases }
  return { ...common, ...LEASES, voters: ['node-0', 'node-1', 'node-2'] }
}

/** A service that counts requests per slot in memory, and uses every kind of callback. */
async function serve(node: SimulatedNode, mode: Mode): Promise<void> {
  // If members open an `available` ring before they have discovered each other, two of them can
  // take the same slot, as they would during a partition. On its first start, a process therefore
  // waits for all members, as docs/guides/discovery.md describes.
  const minMembers = node.disk.has('started') ? 1 : NODES
  node.disk.set('started', true)
  const cluster = await node.join({ leaveMs: LEAVE_MS, minMembers })
  const ring = cluster.ring('counters', ringOptions(node, mode))
  const counts = new Map<number, number>()
  const add = (slot: number): void => void counts.set(slot, (counts.get(slot) ?? 0) + 1)
  ring.carry({
    release: ({ slot }) => {
      const count = counts.get(slot)
      counts.delete(slot)
      // The random suffix makes each serialised state unique, so that the checks can tell the
      // states apart.
      return count === undefined ? undefined : Buffer.from(`${count} ${crypto.randomUUID()}`)
    },
    acquire: ({ slot }, state) => void counts.set(slot, Number.parseInt(String(state ?? 0), 10)),
    invalidate: ignore,
  })
  ring.finalize(({ slot }) => void counts.delete(slot))
  ring.each(({ signal }) => new Promise((resolve) => signal.addEventListener('abort', resolve)))
  ring.handle('add', ({ own }) => add(own.slot))
  for (const event of ['prepare', 'acquire', 'release', 'change'] as const) ring.on(event, ignore)
  while (!cluster.closed && !node.disk.has('idle')) {
    const key = `key-${Math.floor(Math.random() * KEYS)}`
    const call = ring.owns(key)
      ? ring.run(key, ({ slot }) => add(slot), { exclusive: true })
      : ring.forward('add', key, new Uint8Array(), { timeoutMs: 2_000 })
    // Requests are expected to fail while callbacks throw and members crash.
    call.catch(ignore)
    await node.sleep(800 * Math.random())
  }
}

function ignore(): void {}
