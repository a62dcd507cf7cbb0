import {
  SwimNode,
  type Endpoint,
  type Outbox,
  type Standing,
  type SwimNodeOptions,
  type MemberIndex,
} from '../../../lib/membership/core/index.js'
import type { Datagram } from '../../world/observer.js'
import type { SafetyCheckAdapter } from './safety-check-adapter.js'

/**
 * The SWIM engine used in a user's simulation. It reports its activity to the world's observers, so
 * that the same safety checks can run as in scenarios.
 */
export class InstrumentedSwimNode extends SwimNode {
  private readonly world: SafetyCheckAdapter
  private readonly index: number

  constructor(options: SwimNodeOptions, world: SafetyCheckAdapter, index: number) {
    const outbox = new InstrumentedOutbox(options.outbox, world, index)
    super({ ...options, directory: world.directory, outbox })
    this.world = world
    this.index = index
    world.engineStarted(index, this, options)
  }

  override receive(now: number, from: Endpoint, bytes: Uint8Array, length: number): number {
    const { observers } = this.world
    const source = this.world.indexOf(from)
    if (source < 0) return super.receive(now, from, bytes, length)
    const datagram: Datagram = { source, target: this.index, length, bytes, place: -1 }
    for (const one of observers.arriving) one.arriving(datagram)
    const deadline = super.receive(now, from, bytes, length)
    for (const one of observers.arrived) one.arrived(datagram)
    return deadline
  }

  override tick(now: number): number {
    const { observers } = this.world
    for (const one of observers.ticking) one.ticking(this.index)
    const deadline = super.tick(now)
    for (const one of observers.ticked) one.ticked(this.index)
    return deadline
  }

  override leave(now: number): number {
    this.world.truth.left(this.index)
    return super.leave(now)
  }

  override stop(): void {
    super.stop()
    this.world.ended(this.index, this)
  }
}

/** Forwards an engine's output to the real outbox, and reports it to the world's observers. */
class InstrumentedOutbox implements Outbox {
  private readonly outbox: Outbox
  private readonly world: SafetyCheckAdapter
  private readonly index: number

  constructor(outbox: Outbox, world: SafetyCheckAdapter, index: number) {
    this.outbox = outbox
    this.world = world
    this.index = index
  }

  send(to: Endpoint, bytes: Uint8Array, length: number): void {
    const target = this.world.indexOf(to)
    if (target >= 0 && this.world.up(this.index)) {
      const datagram: Datagram = { source: this.index, target, length, bytes, place: -1 }
      for (const one of this.world.observers.sent) one.sent(datagram)
    }
    this.outbox.send(to, bytes, length)
  }

  streamPing(member: MemberIndex, sequence: number): void {
    this.outbox.streamPing(member, sequence)
  }

  sync(member: MemberIndex): void {
    this.outbox.sync(member)
  }

  changed(member: MemberIndex, from: Standing, to: Standing): void {
    this.world.changed(this.index, member, from, to)
    this.outbox.changed(member, from, to)
  }

  exited(member: MemberIndex, incarnation: number): void {
    this.outbox.exited?.(member, incarnation)
  }

  disconnected(member: MemberIndex, incarnation: number): void {
    this.outbox.disconnected?.(member, incarnation)
  }

  message(from: MemberIndex, bytes: Uint8Array): void {
    this.outbox.message?.(from, bytes)
  }

  superseded(by: Endpoint): void {
    this.outbox.superseded(by)
  }
}
