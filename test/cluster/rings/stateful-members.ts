import type {
  StateTransferHooks,
  Cluster,
  ClusterRing,
  ClusterRingOptions,
  GyreError,
} from '../../../lib/index.js'
import type { SimulatedWorld } from '../../../sim/index.js'
import { withRings } from './with-rings.js'

/** A member whose slots each hold a string, with state transfer hooks that a test can intercept. */
export class StatefulMember {
  readonly cluster: Cluster
  readonly ring: ClusterRing
  readonly memory = new Map<number, string>()
  readonly faults: GyreError[] = []
  beforeRelease: (slot: number) => unknown = () => {}
  beforeAcquire: (slot: number) => unknown = () => {}
  removeCarrier: () => void = () => {}

  constructor(cluster: Cluster, ring: ClusterRing) {
    this.cluster = cluster
    this.ring = ring
    cluster.on('fault', (error) => void this.faults.push(error))
  }

  /** The slots that were reported in `STATE_LOST` faults, in ascending order. */
  get lost(): number[] {
    const losses = this.faults.filter(({ code }) => code === 'STATE_LOST')
    return losses.flatMap(({ slots }) => slots!).toSorted((a, b) => a - b)
  }

  get messages(): string[] {
    return this.faults.map(({ message }) => message)
  }

  /** The owned slots that still hold the text written by `fill`. */
  get intact(): number[] {
    return this.ring.owned.filter((slot) => this.memory.get(slot) === `state ${slot}`)
  }

  carry(more: Partial<StateTransferHooks> = {}, memory = this.memory): void {
    this.removeCarrier = this.ring.carry({
      release: async ({ slot }) => {
        await this.beforeRelease(slot)
        const text = memory.get(slot)
        memory.delete(slot)
        return text === undefined ? undefined : Buffer.from(text)
      },
      acquire: async ({ slot }, state) => {
        await this.beforeAcquire(slot)
        if (state === undefined) memory.delete(slot)
        else memory.set(slot, Buffer.from(state).toString())
      },
      ...more,
    })
  }

  fill(): void {
    for (const slot of this.ring.owned) this.memory.set(slot, `state ${slot}`)
  }

  /** The ring's internal state transfer object, exposed so that tests can inspect it. */
  get exchange(): any {
    return (this.ring as any).ringInstance.transferEndpoint
  }
}

/** Runs a test with members whose slots all hold state. */
export async function withState(
  nodes: number,
  options: ClusterRingOptions,
  test: (world: SimulatedWorld, members: StatefulMember[]) => Promise<void>,
): Promise<void> {
  await withRings(nodes, options, async (world, clusters, rings) => {
    const members = rings.map((ring, index) => new StatefulMember(clusters[index], ring))
    for (const member of members) member.carry()
    await world.sleep(10)
    for (const member of members) member.fill()
    await test(world, members)
  })
}

export const forever = (): Promise<void> => new Promise(() => {})
