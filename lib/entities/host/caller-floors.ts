import type { Call } from '../calls/call.js'
import { isTransientCaller } from '../calls/call-sequence.js'

/** The receipts of a caller that has been silent for this long have expired anyway. */
const GENERATION_MS = 600_000
/** The most callers in one generation. A forgotten caller only keeps its results for longer. */
const MAX_CALLERS = 4_096
const MAX_ID_LENGTH = 64

/**
 * Remembers which outermost calls each calling process has finished. Every call carries that floor,
 * whatever its key, so an owner can discard a result without another call to the same entity.
 *
 * Stored work is excluded, because a restore can bring back what its floor has passed. Nested calls are
 * excluded too, because they reach an owner through the owners of other entities.
 */
export class CallerFloors {
  private current = new Map<string, number>()
  private previous = new Map<string, number>()
  private rotatesAt = 0

  note({ caller, step, rootFloor }: Call): void {
    if (step !== '' || !isTransientCaller(caller) || caller.length > MAX_ID_LENGTH) return
    const known = this.current.get(caller)
    if (known === undefined && this.current.size >= MAX_CALLERS) this.rotate()
    if (known === undefined || rootFloor > known) this.current.set(caller, rootFloor)
  }

  /** Returns a number below which the caller will repeat no call. */
  floorOf(caller: string): number {
    return this.current.get(caller) ?? this.previous.get(caller) ?? 0
  }

  tick(now: number): void {
    if (now < this.rotatesAt) return
    if (this.rotatesAt > 0) this.rotate()
    this.rotatesAt = now + GENERATION_MS
  }

  private rotate(): void {
    this.previous = this.current
    this.current = new Map()
  }
}
