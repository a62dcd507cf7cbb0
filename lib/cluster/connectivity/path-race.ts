import { GyreError } from '../../base/error.js'
import { type Runtime, waitAtMost } from '../../runtime/index.js'
import type { Stream } from '../../transport/index.js'

/** A connection attempt that has started, and how long it runs before the next one starts. */
export type PathAttempt = readonly [opening: Promise<Stream>, headStartMs: number]

/**
 * A value that is yielded instead of an attempt to hold back further attempts until one in flight
 * has finished.
 */
export const WAIT = 'wait'

/**
 * Resolves with the connection of the first attempt that succeeds, and closes those of the others.
 * The next attempt is requested when the previous one has failed or has had its head start.
 * Rejects with the first error if all attempts fail, and immediately if the member itself refuses.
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
