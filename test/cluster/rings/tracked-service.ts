import type { ClusterOptions, ClusterRingOptions, Discovery } from '../../../lib/index.js'
import type { SimulatedWorld } from '../../../sim/index.js'
import { StatefulMember } from './stateful-members.js'

export interface StartOptions extends Omit<ClusterOptions, 'seeds'> {
  /** The indexes of the nodes that are the seeds. */
  readonly seeds?: readonly number[]
  /** A discovery source, which replaces `seeds`. */
  readonly source?: Discovery
  readonly ring?: ClusterRingOptions
  /** How long the member waits between its join and opening the ring. */
  readonly openAfterMs?: number
  /** How long a worker takes to stop. */
  readonly stopMs?: number
}

/**
 * A service whose members create the state of a slot whenever they acquire the slot without any. Each
 * state is therefore created exactly once, unless it is lost or a slot gets a second owner.
 */
export class TrackedService {
  /** The latest process of each node. */
  readonly members: StatefulMember[] = []
  /** The number of states that have been created. */
  created = 0
  /** The number of times that a worker has started while another worker of its slot was running. */
  overlaps = 0
  private readonly world: SimulatedWorld
  private readonly defaults: StartOptions
  private readonly processes: StatefulMember[] = []
  private readonly workers = new Set<{ member: StatefulMember; slot: number }>()

  constructor(world: SimulatedWorld, defaults: StartOptions = {}) {
    this.world = world
    this.defaults = defaults
  }

  /** The counts that all stay 0 while every slot keeps its state and has one worker. */
  get damage(): { recreated: number; overlaps: number; reported: number } {
    const recreated = this.created - this.processes[0].ring.slots
    const reported = this.processes.flatMap(({ lost }) => lost).length
    return { recreated, overlaps: this.overlaps, reported }
  }

  async start(index: number, options: StartOptions = {}): Promise<StatefulMember> {
    const { world } = this
    const {
      seeds,
      source,
      ring,
      openAfterMs,
      stopMs = 0,
      ...rest
    } = { ...this.defaults, ...options }
    const endpoints = source ? [source] : seeds?.map((seed) => world.node(seed).endpoint)
    const cluster = await world.join(index, { ...rest, seeds: endpoints })
    if (openAfterMs) await world.sleep(openAfterMs)
    return world.node(index).run(() => {
      const leases = ring?.mode === 'lease' ? { leases: world.node(index).store.leases } : {}
      const opened = cluster.ring('jobs', { slots: 16, ...ring, ...leases })
      const member = new StatefulMember(cluster, opened)
      member.carry({
        acquire: async ({ slot }, state) => {
          await member.beforeAcquire(slot)
          if (state === undefined) this.created++
          member.memory.set(slot, state ? Buffer.from(state).toString() : `state ${slot}`)
        },
      })
      opened.each(async ({ slot, signal }) => {
        const worker = { member, slot }
        for (const other of this.workers) if (other.slot === slot) this.overlaps++
        this.workers.add(worker)
        await new Promise((resolve) => signal.addEventListener('abort', resolve))
        if (stopMs > 0) await new Promise((resolve) => setTimeout(resolve, stopMs))
        this.workers.delete(worker)
      })
      this.processes.push(member)
      return (this.members[index] = member)
    })
  }

  /** Starts the first `count` nodes one after another, and waits until their slots have moved. */
  async startInTurn(count: number, options: StartOptions = {}): Promise<StatefulMember[]> {
    for (let index = 0; index < count; index++) {
      await this.start(index, options)
      await this.world.sleep(1_500)
    }
    await this.settled()
    return [...this.members]
  }

  /** Makes a member leave, and ends its process. */
  async stop(index: number): Promise<void> {
    await this.world.node(index).run(() => this.members[index].cluster.leave())
    this.kill(index)
  }

  kill(index: number): void {
    this.world.kill(index)
    for (const worker of this.workers)
      if (worker.member === this.members[index]) this.workers.delete(worker)
    delete this.members[index]
  }

  /** Waits until all members form one cluster, in which every slot is on its target and has its state. */
  async settled(timeoutMs = 60_000): Promise<void> {
    const members = this.members.filter(Boolean)
    const isSettled = ({ cluster, ring, intact }: StatefulMember): boolean => {
      const isMerged = cluster.members.length === members.length
      return isMerged && ring.status.settled && intact.length === ring.owned.length
    }
    await this.world.until(() => members.every(isSettled), timeoutMs)
  }
}

export const NO_DAMAGE = { recreated: 0, overlaps: 0, reported: 0 }
