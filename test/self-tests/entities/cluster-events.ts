import { DROP, PASS, type Rule } from '../../../sim/network/packet.js'
import { others } from '../../../sim/plans/plan.js'
import type { SimulatedWorld } from '../../../sim/simulate/world/simulated-world.js'
import type { JournalService } from './journal-service.js'
import type { Disruption } from './procedure-plan.js'
import { oneOf } from './workload.js'

/** The duration of a pause or a network fault, which is long enough for a failover. */
export const FAULT_MS = 6_500
/** How long an orchestrator waits for a process to exit, and for a new process to become ready. */
const GRACE_MS = 8_000
/** How long after the end of a partition TCP may deliver the data that was sent during it. */
const LATE_DELIVERIES_MS = [2_000, 5_000, 9_000]
/** How long a new host may be partitioned from all others. */
const ISOLATIONS_MS = [2_000, 12_000]

/** Applies ordinary events to the processes of a `JournalService`. */
export class ClusterEvents {
  /** The number of processes that have ended without a graceful shutdown. */
  abruptEnds = 0
  private readonly world: SimulatedWorld
  private readonly service: JournalService
  private readonly graceMs: number
  private newIds = 0
  /** Called before a process starts. */
  private onStart: ((index: number) => void) | undefined

  /** `graceMs` is the time after which a process that is leaving is killed. */
  constructor(world: SimulatedWorld, service: JournalService, graceMs: number = GRACE_MS) {
    this.graceMs = graceMs
    this.world = world
    this.service = service
  }

  /**
   * Applies an event to the nodes of one side, and resolves when it has ended. Deploys affect the
   * whole side, and failures of a process or a host affect its first node. A network fault lasts
   * until `hold` has resolved.
   */
  async apply(kind: Disruption, side: number[], hold: () => Promise<void>): Promise<void> {
    const { world, service } = this
    const [first] = side
    const few = side.slice(0, service.wanted.size > 4 ? 2 : 1)
    const rest = others(world.nodes, few)
    switch (kind) {
      case 'kill':
      case 'vanished host':
        return this.end(first, kind === 'kill' ? 'kill' : 'crash')
      case 'pause':
        return this.pause(first)
      case 'hang and exit': {
        const hung = world.processAt(first)
        await this.pause(first, 1)
        if (world.processAt(first) === hung) this.end(first, 'kill')
        return
      }
      case 'partition':
        return this.disturb(world.partition([few, rest]), hold)
      case 'one-way cut':
        return this.disturb(Math.random() < 0.5 ? world.cut(few, rest) : world.cut(rest, few), hold)
      case 'late delivery':
        return this.deliverLate(few)
      case 'isolated start':
        return this.isolateStarts()
      case 'leave':
        return this.stop(first)
      case 'scale down':
        return void (await Promise.all(side.map((index) => this.stop(index))))
      case 'scale up':
        return this.grow(2)
      default:
        return this.roll(side, kind === 'replacement')
    }
  }

  /** Starts members on hosts that have no process. */
  async grow(count: number): Promise<void> {
    const idle = this.idleNodes.slice(0, count)
    await Promise.all(idle.map((index) => this.start(index, this.newId())))
  }

  /** Waits until a condition is true, but for at most `withinMs`. */
  waitFor(holds: () => boolean, withinMs: number): Promise<void> {
    const endMs = this.world.now + withinMs
    return this.world.until(() => this.world.now >= endMs || holds(), Infinity)
  }

  /** The nodes without a member. Those that have never had one come first. */
  private get idleNodes(): number[] {
    const { wanted, ids } = this.service
    const idle = others(this.world.nodes, [...wanted]).filter((index) => {
      return !ids.has(index) || !this.world.node(index).up
    })
    return idle.toSorted((a, b) => Number(ids.has(a)) - Number(ids.has(b)))
  }

  /** Replaces the processes one at a time. Half of the new ids run on another host. */
  async roll(side: number[], hasNewIds: boolean): Promise<void> {
    for (const [position, index] of side.entries()) {
      await this.stop(index)
      const isMoved = hasNewIds && Math.random() < 0.5
      const node = (side[position] = isMoved ? this.idleNodes[0] : index)
      const id = hasNewIds ? this.newId() : (this.service.ids.get(index) as string)
      // Another event may have started a process on this host in the meantime.
      if (!this.service.wanted.has(node)) await this.start(node, id)
    }
  }

  private newId(): string {
    return `${Math.random() < 0.5 ? 'first' : 'new'}-${++this.newIds}`
  }

  private start(index: number, id: string): Promise<void> {
    const { world, service } = this
    service.ids.set(index, id)
    service.wanted.add(index)
    this.onStart?.(index)
    world.start(index)
    const isReady = (): boolean => {
      return service.serving.some(({ node, cluster }) => {
        return node.index === index && cluster.readiness().ready
      })
    }
    return this.waitFor(isReady, GRACE_MS)
  }

  /** Asks a process to leave, and kills it if it has not exited after the grace period. */
  async stop(index: number): Promise<void> {
    const { world, service } = this
    const instance = world.processAt(index)
    service.wanted.delete(index)
    if (!instance.alive) return
    // A process that is still joining has no cluster that it could leave.
    instance.after(0, () => instance.cluster?.leave())
    await this.waitFor(() => !instance.alive || instance.cluster?.closed !== false, this.graceMs)
    await world.sleep(1)
    if (!instance.alive) return
    if (instance.cluster?.closed) world.kill(index)
    else this.end(index, 'kill')
  }

  private end(index: number, how: 'kill' | 'crash'): void {
    this.service.wanted.delete(index)
    this.abruptEnds++
    if (this.world.node(index).up) this.world[how](index)
  }

  /** Pauses a process, and resolves `earlyMs` before it resumes. */
  private async pause(index: number, earlyMs: number = 0): Promise<void> {
    const { world, service } = this
    service.disturbances.begin(world.now, false)(world.now + FAULT_MS)
    if (world.node(index).up) world.stall(index, FAULT_MS)
    await world.sleep(FAULT_MS - earlyMs)
  }

  /** Partitions some nodes, and delivers their TCP data only after they have regained their slots. */
  private async deliverLate(nodes: readonly number[]): Promise<void> {
    const { world } = this
    const lateMs = oneOf(LATE_DELIVERIES_MS)
    const healsAtUs = 1_000 * (world.now + FAULT_MS)
    const judge: Rule['judge'] = (packet) => {
      const { source, target, time, stream, opens } = packet
      if (time >= healsAtUs || nodes.includes(source) === nodes.includes(target)) return PASS
      if (!stream || opens) return DROP
      packet.delayUs += Math.round(healsAtUs + 1_000 * lateMs - time)
      return PASS
    }
    await this.disturb(world.rule({ judge }), () => world.sleep(lateMs + 500))
  }

  /** Partitions each new process at first. If no deploy starts a process, this event starts one. */
  private async isolateStarts(): Promise<void> {
    const { world } = this
    const forMs = oneOf(ISOLATIONS_MS)
    const isolations: Promise<void>[] = []
    this.onStart = (index) => {
      const heal = world.partition([[index], others(world.nodes, [index])])
      isolations.push(this.disturb(heal, async () => {}, forMs))
    }
    await world.sleep(500)
    await Promise.all([this.grow(Number(isolations.length === 0)), world.sleep(FAULT_MS)])
    this.onStart = undefined
    await Promise.all(isolations)
  }

  private async disturb(
    heal: () => void,
    hold: () => Promise<void>,
    forMs: number = FAULT_MS,
  ): Promise<void> {
    const { world, service } = this
    const end = service.disturbances.begin(world.now, true)
    await world.sleep(forMs)
    await hold()
    heal()
    end(world.now)
  }
}
