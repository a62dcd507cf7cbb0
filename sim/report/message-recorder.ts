import * as core from '../../lib/core/index.js'
import type { Datagram, Observer } from '../world/observer.js'
import { isGone, type MeasuredWorld } from '../runs/measures.js'

/**
 * Number of recent datagrams that are always retained. Older ones are discarded in batches to limit
 * memory use.
 */
const MIN_RETAINED_MESSAGES = 50_000
const KINDS = ['gossip', 'ping', 'ack', 'ping-req', 'nack', 'message'] as const

/** A recorded datagram. Times are in virtual microseconds. */
export interface Message {
  readonly source: number
  readonly target: number
  readonly kind: string
  readonly length: number
  readonly sentAt: number
  /** The arrival time, or -1 if the datagram was lost or is still in flight. */
  arrivedAt: number
  /** The payload. It is recorded only for packet captures. */
  readonly bytes?: Uint8Array
}

/** The time span in which a fault was active. */
export interface FaultSpan {
  readonly name: string
  readonly nodes: readonly number[]
  readonly fromMs: number
  untilMs: number
  /**
   * The target nodes that were running just before the fault. `ended` lists the nodes whose
   * processes the fault terminated.
   */
  readonly up: readonly number[]
  readonly ended: number[]
}

/** Records that `observer` changed its view of member `subject` from state `from` to state `to`. */
export interface StateChange {
  readonly atMs: number
  readonly observer: number
  readonly subject: number
  readonly from: core.Standing
  readonly to: core.Standing
}

/** A false positive: `observer` declared `subject` faulty although it was running. */
export interface FalseDeath {
  readonly atMs: number
  readonly observer: number
  readonly subject: number
  /** When the observer corrected its view, or when either process exited. */
  untilMs: number
}

/**
 * Records the events of a run for its summary: faults, process starts and exits, and changes in the
 * members' views.
 */
export class RunEventRecorder implements Observer {
  readonly world: MeasuredWorld
  readonly faultSpans: FaultSpan[] = []
  readonly stateChanges: StateChange[] = []
  /** The times at which processes started or exited. */
  readonly processEvents: { readonly atMs: number; readonly node: number; readonly up: boolean }[] =
    []
  readonly falseDeaths: FalseDeath[] = []
  /**
   * The pairs in which an observer currently considers a running member faulty, keyed by `observer
   * × nodes + subject`. The value is undefined if the member really had died and has since
   * restarted.
   */
  readonly heldFaulty: Map<number, FalseDeath | undefined> = new Map<
    number,
    FalseDeath | undefined
  >()
  /** The most recent time at which an entry was removed from `heldFaulty`. */
  lastCorrectedMs = 0

  constructor(world: MeasuredWorld) {
    this.world = world
  }

  changed(observer: number, subject: number, from: core.Standing, to: core.Standing): void {
    const { world, heldFaulty: wronged } = this
    if (from === to) return
    const atMs = world.now
    this.stateChanges.push({ atMs, observer, subject, from, to })
    if (observer === subject || subject >= world.nodes) return
    const pair = observer * world.nodes + subject
    if (to !== core.FAULTY) this.markCorrected([pair])
    else if (!isGone(world, observer, subject)) {
      const falseDeath = { atMs, observer, subject, untilMs: Infinity }
      this.falseDeaths.push(falseDeath)
      wronged.set(pair, falseDeath)
    }
  }

  booted(node: number): void {
    const { world, heldFaulty: wronged } = this
    this.processEvents.push({ atMs: world.now, node, up: true })
    for (const other of world.running()) {
      if (world.standing(other, node) === core.FAULTY)
        wronged.set(other * world.nodes + node, undefined)
    }
  }

  ended(node: number): void {
    const { nodes, now } = this.world
    this.processEvents.push({ atMs: now, node, up: false })
    const fault = this.faultSpans.at(-1)
    if (fault?.fromMs === now) fault.ended.push(node)
    const isAbout = (pair: number): boolean => {
      return Math.floor(pair / nodes) === node || pair % nodes === node
    }
    this.markCorrected([...this.heldFaulty.keys()].filter(isAbout))
  }

  fault(name: string, nodes: readonly number[], begins: boolean): void {
    const atMs = this.world.now
    if (begins) {
      const up = nodes.filter((node) => this.world.up(node))
      this.faultSpans.push({ name, nodes, fromMs: atMs, untilMs: Infinity, up, ended: [] })
    } else {
      const open = (band: FaultSpan): boolean => {
        return band.name === name && band.untilMs === Infinity && band.nodes === nodes
      }
      const band = this.faultSpans.find(open) as FaultSpan
      band.untilMs = atMs
    }
  }

  private markCorrected(pairs: readonly number[]): void {
    const { heldFaulty: wronged, world } = this
    for (const pair of pairs.filter((one) => wronged.has(one))) {
      const falseDeath = wronged.get(pair)
      if (falseDeath !== undefined) falseDeath.untilMs = world.now
      wronged.delete(pair)
      this.lastCorrectedMs = world.now
    }
  }
}

/**
 * Records the datagrams of a run in addition to its events, for the HTML report and the trace
 * exports.
 */
export class MessageRecorder extends RunEventRecorder {
  readonly messages: Message[] = []
  private readonly withBytes: boolean
  private readonly kept: number
  private readonly reader = new core.PacketReader()
  /** The datagrams that have been sent but have not yet arrived, keyed by `keyOf`. */
  private readonly inFlight = new Map<number | string, Message>()

  constructor(world: MeasuredWorld, withBytes: boolean, kept: number = MIN_RETAINED_MESSAGES) {
    super(world)
    this.kept = kept
    this.withBytes = withBytes
  }

  sent(datagram: Datagram): void {
    const { source, target, length, bytes } = datagram
    const kind = this.reader.read(bytes, length) ? KINDS[this.reader.kind] : 'unreadable'
    const kept = this.withBytes ? { bytes: bytes.slice(0, length) } : {}
    const sentAt = this.world.time
    const message: Message = { source, target, kind, length, sentAt, arrivedAt: -1, ...kept }
    this.inFlight.set(keyOf(datagram), message)
    this.messages.push(message)
    if (this.messages.length > 2 * this.kept) this.messages.splice(0, this.kept)
  }

  arriving(datagram: Datagram): void {
    // The lookup fails for a copy that the network duplicated, because the copy has its own key.
    const message = this.inFlight.get(keyOf(datagram))
    if (message !== undefined) message.arrivedAt = this.world.time
    this.inFlight.delete(keyOf(datagram))
  }

  lost(datagram: Datagram): void {
    this.inFlight.delete(keyOf(datagram))
  }
}

/**
 * Identifies an in-flight datagram by its position in the network's buffer. If that is unknown, the
 * source, target and length are used, so only the latest of several such datagrams is tracked.
 */
function keyOf({ place, source, target, length }: Datagram): number | string {
  return place >= 0 ? place : `${source} ${target} ${length}`
}
