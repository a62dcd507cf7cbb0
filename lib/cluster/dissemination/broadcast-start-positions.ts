import * as codec from '../../wire/index.js'
import { type Runtime, sleep } from '../../runtime/index.js'
import type { Messenger } from '../messages/messenger.js'
import type { BroadcastBuffer } from './broadcast-buffer.js'
import type { OrderedDelivery, SequencePoint } from './ordered-delivery.js'

const NO_BYTES = new Uint8Array(0)
/**
 * The internal topic on which a member requests its starting position in a sender's ordered
 * broadcasts.
 */
const OFFSET_TOPIC = 'place'
/**
 * Maximum number of requests for the starting position. Retries are needed because the sender may
 * not have discovered this member yet.
 */
const MAX_ATTEMPTS = 5
const RETRY_DELAY_MS = 1_000
interface BroadcastStartPositionsDeps {
  readonly runtime: Runtime
  readonly messenger: Pick<Messenger, 'callInternal' | 'handlers'>
  readonly broadcasts: Pick<BroadcastBuffer, 'place'>
  readonly orderedDelivery: Pick<OrderedDelivery, 'waits' | 'enter'>
  /** Fetches the broadcasts that a sender still retains. Resolves with false if that fails. */
  readonly recover: (origin: string) => Promise<boolean>
}

/**
 * Records each peer's starting position, which is the number of ordered broadcasts that this member
 * had sent when the peer joined or rejoined. The peer requests this position to avoid waiting for
 * earlier broadcasts that will never arrive.
 */
export class BroadcastStartPositions {
  private readonly deps: BroadcastStartPositionsDeps
  private readonly offsets = new Map<string, SequencePoint>()

  constructor(deps: BroadcastStartPositionsDeps) {
    this.deps = deps
    deps.messenger.handlers.addInternal(OFFSET_TOPIC, (_body, from) => this.answer(from))
  }

  /**
   * Records the starting position of a peer that has joined or rejoined. The peer starts at the
   * current point in this member's sequence of ordered broadcasts.
   */
  note(id: string): void {
    this.offsets.set(id, this.deps.broadcasts.place)
  }

  forget(id: string): void {
    this.offsets.delete(id)
  }

  /**
   * Fetches the missing ordered broadcasts from their sender, and skips any that the sender has
   * already discarded.
   */
  async ask(origin: string): Promise<void> {
    const { runtime, messenger, orderedDelivery, recover } = this.deps
    for (let tries = 0; tries < MAX_ATTEMPTS && orderedDelivery.waits(origin); tries++) {
      if (tries > 0) await sleep(runtime, RETRY_DELAY_MS)
      const asked = messenger.callInternal(origin, OFFSET_TOPIC, new Uint8Array(0))
      const [place] = codec.decodeBroadcasts(await asked.catch(() => new Uint8Array(0)))
      if (place === undefined || !(await recover(origin))) continue
      // Skip ahead only if a broadcast is still missing. Otherwise, broadcasts before `place` may
      // still be in flight and must not be skipped.
      if (orderedDelivery.waits(origin)) orderedDelivery.enter({ ...place, origin })
      return
    }
  }

  /** Returns a peer's starting position, encoded as a broadcast with an empty topic and body. */
  private answer(from: string): Uint8Array {
    const place = this.offsets.get(from)
    return codec.encodeBroadcasts(place ? [{ ...place, topic: '', body: NO_BYTES }] : [])
  }
}
