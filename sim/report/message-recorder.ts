import * as core from '../../lib/core/index.js'
import type { Datagram, Observer } from '../world/observer.js'
import { isGone, type MeasuredWorld } from '../runs/measures.js'

/** At least this many datagrams are kept: the last ones of a run. */
const MIN_RETAINED_MESSAGES = 50_000
const KINDS = ['gossip', 'ping', 'ack', 'ping-req', 'nack', 'message'] as const

/** One datagram, as it went. Times are virtual microseconds. */
export interface Message {
  readonly source: number
  readonly target: number
  readonly kind: string
  readonly length: number
  readonly sentAt: number
  /** −1: it was lost. */
  arrivedAt: number
  /** Its bytes, where they are wanted. */
  readonly bytes?: Uint8Array
}

/** A fault, from when to when. */
export interface FaultSpan {
  readonly name: string
  readonly nodes: readonly number[]
  readonly fromMs: number
  untilMs: number
  /** Those of its nodes that were up just before it, and all whose processes it ended as it began. */
  readonly up: readonly number[]
  readonly ended: number[]
}

/** One change of a view: `observer` held `subject` in the state `from`, and now holds it in `to`. */
export interface StateChange {
  readonly atMs: number
  readonly observer: number
  readonly subject: number
  readonly from: core.Standing
  readonly to: core.Standing
}

/** A verdict that a member is dead, though it runs. */
export interface FalseDeath {
  readonly atMs: number
  readonly observer: number
  readonly subject: number
  /** When it was taken back, or one of the two ended. */
  untilMs: number
}

/** Records the course of a run: its faults, and what members held of each other. */
export class RunEventRecorder implements Observer {
  readonly world: MeasuredWorld
  readonly faultSpans: FaultSpan[] = []
  readonly stateChanges: StateChange[] = []
  /** When each process started or ended. */
  readonly processEvents: { readonly atMs: number; readonly node: number; readonly up: boolean }[] =
    []
  readonly falseDeaths: FalseDeath[] = []
  /**
   * The running members that are held dead now, as `observer × nodes + subject`, each with the wrong verdict;
   * without one if the member was dead, and has come back.
   */
  readonly heldFaulty: Map<number, FalseDeath | undefined> = new Map<
    number,
    FalseDeath | undefined
  >()
  /** When the last one of them was held alive again, or ended. */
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

/** Records all that reports and exports show: the course of a run, and its messages. */
export class MessageRecorder extends RunEventRecorder {
  readonly messages: Message[] = []
  private readonly withBytes: boolean
  private readonly kept: number
  private readonly reader = new core.PacketReader()
  /** The datagrams on their way: by their place in the mail, or by their ends where they have none. */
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
    // A duplicate has a place of its own, under which none was sent.
    const message = this.inFlight.get(keyOf(datagram))
    if (message !== undefined) message.arrivedAt = this.world.time
    this.inFlight.delete(keyOf(datagram))
  }

  lost(datagram: Datagram): void {
    this.inFlight.delete(keyOf(datagram))
  }
}

/** The last datagram of a length between two nodes stands for all of them where places are not known. */
function keyOf({ place, source, target, length }: Datagram): number | string {
  return place >= 0 ? place : `${source} ${target} ${length}`
}
