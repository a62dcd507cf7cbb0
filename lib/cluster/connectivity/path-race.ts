import { GyreError } from '../../base/error.js'
import { type Runtime, waitAtMost } from '../../runtime/index.js'
import type { Stream } from '../../network/transport/index.js'

/** A connection attempt in progress, and the time to wait before starting the next attempt. */
export type PathAttempt = readonly [opening: Promise<Stream>, headStartMs: number]

/**
 * A marker that an iterator of connection attempts can yield. It postpones further attempts until a
 * running attempt has finished.
 */
export const WAIT = 'wait'

/**
 * Races connection attempts against each other. Resolves with the first connection that opens, and
 * closes any that open later. Each attempt starts when the previous attempt has failed or has used
 * up its head start.
 *
 * Rejects with the first error if all attempts fail. Rejects immediately if the target member is
 * reached but refuses the connection.
 */
export async function racePaths(
  runtime: Runtime,
  attempts: Iterator<PathAttempt | typeof WAIT>,
): Promise<Stream> {
  const inFlight = new Set<Promise<void>>()
  const errors: unknown[] = []
  let winner: Stream | undefined
  let isOver = false
  const watch = async (opening: Promise<Stream>): Promise<void> => {
    try {
      const stream = await opening
      if (isOver) stream.close()
      else winner = stream
      isOver = true
    } catch (error) {
      errors.push(error)
    }
  }
  for (;;) {
    const refusal = errors.find((error) => error instanceof GyreError)
    const next = refusal === undefined ? attempts.next() : undefined
    if (next === undefined || (next.done && inFlight.size === 0)) {
      isOver = true
      throw refusal ?? errors[0]
    }
    if (next.done || next.value === WAIT) await Promise.race(inFlight)
    else {
      const [opening, headStartMs] = next.value
      const attempt = watch(opening).finally(() => inFlight.delete(attempt))
      inFlight.add(attempt)
      await waitAtMost(runtime, headStartMs, Promise.race(inFlight))
    }
    if (winner !== undefined) return winner
  }
}
