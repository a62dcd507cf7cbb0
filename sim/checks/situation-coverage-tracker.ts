import * as core from '../../lib/membership/core/index.js'
import type { Packet } from '../network/packet.js'
import type { Datagram } from '../world/observer.js'
import type { World } from '../world/world.js'
import type { RunningCheck } from './check.js'
import { DatagramDecoder } from './datagram-decoder.js'

const PACKET_KINDS = ['gossip', 'ping', 'ack', 'ping-req', 'nack', 'message'] as const
const PACKET_FATES = ['lost', 'duplicated', 'reordered', 'corrupted'] as const

/**
 * The situations that a scenario can list under `sometimes`, with their descriptions. Each listed
 * situation must occur in at least one run of a sweep. Otherwise the sweep fails, because it has
 * not tested that case.
 */
export const SITUATIONS: Readonly<Record<string, string>> = {
  'relay saved': 'a direct ping failed, but the probe succeeded through a relay or over TCP',
  'refuted in time': 'a suspected member refuted the suspicion before it expired',
  'revived too late': 'a member that had been declared faulty became alive again',
  'fully confirmed': 'a suspicion received enough confirmations to reach its minimum timeout',
  'health stretched': 'a node extended its probe timeout because its local health was degraded',
  'two accusers': 'two members suspected the same peer simultaneously',
  'suspicion across a heal': 'a suspicion was still open when the faults ended',
  'restart unseen': 'a process restarted before any member had declared it faulty',
  'leave races suspicion': 'a member left gracefully while it was suspected',
  'stale after forgetting':
    'a node received an update about a member that it had already forgotten',
  'queue overflow': 'a stalled process dropped datagrams because its receive buffer was full',
  'sync repaired': 'a node learned of a failure through a full sync rather than through gossip',
  ...Object.fromEntries(
    PACKET_KINDS.flatMap((kind) =>
      PACKET_FATES.map((how) => [`${kind} ${how}`, `a packet of type ${kind} was ${how}`]),
    ),
  ),
}

/** Records which of the `SITUATIONS` have occurred in a run. */
export class SituationCoverageTracker implements RunningCheck {
  readonly met: Set<string> = new Set<string>()
  private readonly world: World
  private readonly decoder = new DatagramDecoder()
  private readonly forgotten = new Set<number>()
  /** True while an engine is handling a datagram or a tick. */
  private isHandlingInput = false
  /**
   * The number of active suspicions across all nodes. The per-second scan is skipped while this
   * number is 0.
   */
  private openSuspicions = 0

  constructor(world: World) {
    this.world = world
  }

  changed(observer: number, subject: number, from: core.Standing, to: core.Standing): void {
    const { met, world } = this
    if (from === core.SUSPECT) this.openSuspicions--
    if (to === core.SUSPECT) this.openSuspicions++
    if (from === core.SUSPECT && to === core.ALIVE) met.add('refuted in time')
    if (from === core.FAULTY && to === core.ALIVE) met.add('revived too late')
    if (from === core.SUSPECT && to === core.LEFT) met.add('leave races suspicion')
    if (to === core.ABSENT) this.forgotten.add(observer * world.nodes + subject)
    if (to === core.FAULTY && !this.isHandlingInput && observer !== subject)
      met.add('sync repaired')
  }

  booted(index: number): void {
    const { met, world } = this
    if (world.truth.boot[index] < 2) return
    const seen = world.running().some((other) => {
      return other !== index && world.standing(other, index) === core.FAULTY
    })
    if (!seen) met.add('restart unseen')
  }

  lost(datagram: Datagram): void {
    this.recordFate(datagram, 'lost')
  }

  touched(datagram: Datagram, packet: Packet): void {
    if (packet.copies.length > 0) this.recordFate(datagram, 'duplicated')
    if (packet.held) this.recordFate(datagram, 'reordered')
    if (packet.altered) this.recordFate(datagram, 'corrupted')
  }

  arriving(datagram: Datagram): void {
    this.isHandlingInput = true
    this.decoder.reset()
    if (this.forgotten.size === 0 || !this.decoder.read(datagram)) return
    for (const key of this.forgotten) {
      if (Math.floor(key / this.world.nodes) !== datagram.target) continue
      const id = this.world.id(key % this.world.nodes)
      const update = this.decoder.updateOf(id, datagram.bytes)
      if (update !== undefined) this.met.add('stale after forgetting')
    }
  }

  arrived(): void {
    this.isHandlingInput = false
  }

  ticking(): void {
    this.isHandlingInput = true
  }

  ticked(index: number): void {
    this.isHandlingInput = false
    const { met, world } = this
    const { health, inside, counters } = world.engine(index)
    if (health > 0 && inside.probe.pending) met.add('health stretched')
    if (counters.probesRelayed > 0) met.add('relay saved')
  }

  second(): void {
    const { met, world } = this
    for (const index of world.running()) {
      if (world.overflowed(index) > 0) met.add('queue overflow')
      if (this.openSuspicions === 0) continue
      const { suspicions } = world.engine(index).inside
      for (let i = 0; i < suspicions.size; i++) {
        const { known } = suspicions.of(suspicions.memberAt(i)) as core.SuspicionView
        if (known > 1) met.add('two accusers')
        if (known > world.protocol.confirmations) met.add('fully confirmed')
      }
    }
  }

  /** Called at the moment when all faults end. */
  healed(): void {
    const openSuspicions = this.world
      .running()
      .some((i) => this.world.engine(i).inside.suspicions.size > 0)
    if (openSuspicions) this.met.add('suspicion across a heal')
  }

  private recordFate(datagram: Datagram, how: (typeof PACKET_FATES)[number]): void {
    this.decoder.reset()
    const name = this.decoder.read(datagram) ? PACKET_KINDS[this.decoder.packet.kind] : undefined
    if (name !== undefined) this.met.add(`${name} ${how}`)
  }
}
