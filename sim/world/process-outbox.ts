import * as core from '../../lib/membership/core/index.js'
import type { SimulatedSwimProcess } from './simulated-swim-process.js'
import type { ProcessConnections } from './process-connections.js'
import type { ProcessScheduler } from './process-scheduler.js'

/** The parts of the simulation that an engine's outbox uses. */
type OutboxWorld = Pick<ProcessScheduler, 'indexOf' | 'post' | 'noteChange'> & {
  /** True during the initial setup, when changes are not reported to observers. */
  readonly beginning: boolean
  streamsOf(index: number): ProcessConnections
}

/**
 * Forwards the output of a process's protocol engine to the simulated network, connections and
 * observers.
 */
export class ProcessOutbox implements core.Outbox {
  private readonly process: SimulatedSwimProcess
  private readonly world: OutboxWorld

  /** @internal */
  constructor(process: SimulatedSwimProcess, world: OutboxWorld) {
    this.process = process
    this.world = world
  }

  send(to: core.Endpoint, bytes: Uint8Array, length: number): void {
    const peer = this.world.indexOf(to)
    if (peer >= 0) this.world.post(this.process.index, peer, bytes, length)
  }

  streamPing(member: core.MemberIndex, sequence: number): void {
    this.world.streamsOf(this.process.index).conversations.ping(member, sequence)
  }

  sync(member: core.MemberIndex): void {
    this.world.streamsOf(this.process.index).conversations.repair(member)
  }

  message(from: core.MemberIndex, bytes: Uint8Array): void {
    this.process.onMessage?.(from, bytes, false)
  }

  changed(member: core.MemberIndex, from: core.Standing, to: core.Standing): void {
    if (!this.world.beginning)
      this.world.noteChange(this.process.running, this.process.index, member, from, to)
  }

  superseded(): void {
    const { index, running } = this.process
    this.world.noteChange(running, index, running.self, core.ALIVE, core.ABSENT)
  }
}
