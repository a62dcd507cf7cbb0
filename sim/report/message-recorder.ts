import * as core from '../../lib/membership/core/index.js'
import type { Datagram } from '../world/observer.js'
import { type MeasuredWorld } from '../runs/run-measurements.js'
import { RunEventRecorder } from './run-event-recorder.js'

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

/**
 * Extends `RunEventRecorder` to record datagrams too. The datagrams are used in the HTML report and
 * in exported traces.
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
 * Returns a key that identifies an in-flight datagram. The key is normally the datagram's position
 * in the network's buffer. If the position is unknown, the key consists of the source, target and
 * length, and only the latest datagram with that key is tracked.
 */
function keyOf({ place, source, target, length }: Datagram): number | string {
  return place >= 0 ? place : `${source} ${target} ${length}`
}
