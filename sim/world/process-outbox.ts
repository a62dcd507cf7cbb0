import * as core from '../../lib/core/index.js'
import type { Process } from './engine-process.js'
import type { ProcessStreams } from './process-connections.js'
import type { Processes } from './process-scheduler.js'

/** The world as the engines of its processes need it. */
type Around = Pick<Processes, 'indexOf' | 'post' | 'noteChange'> & {
  /** Observers are not told yet. */
  readonly beginning: boolean
  streamsOf(index: number): ProcessStreams
}

/** What leaves a process's engine goes to the world's network, streams and observers. */
export class ProcessOutbox implements core.Outbox {
  private readonly process: Process
  private readonly world: Around

  /** @internal */
  constructor(process: Process, world: Around) {
    this.process = process
    this.world = world
  }

  send(to: core.Endpoint, bytes: Uint8Array, length: number): void {
    const peer = this.world.indexOf(to)
    if (peer >= 0) this.world.post(this.process.index, peer, bytes, length)
  }

  streamPing(slot: core.MemberIndex, sequence: number): void {
    this.world.streamsOf(this.process.index).conversations.ping(slot, sequence)
  }

  sync(slot: core.MemberIndex): void {
    this.world.streamsOf(this.process.index).conversations.repair(slot)
  }

  message(from: core.MemberIndex, bytes: Uint8Array): void {
    this.process.hears?.(from, bytes, false)
  }

  changed(slot: core.MemberIndex, from: core.Standing, to: core.Standing): void {
    if (!this.world.beginning)
      this.world.noteChange(this.process.running, this.process.index, slot, from, to)
  }

  superseded(): void {
    const { index, running } = this.process
    this.world.noteChange(running, index, running.self, core.ALIVE, core.ABSENT)
  }
}
