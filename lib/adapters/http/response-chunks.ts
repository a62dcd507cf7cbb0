import type { Writable } from 'node:stream'
import type { Dispatcher } from 'undici'

/** The responses whose destination is full. */
const blocked = new WeakSet<Dispatcher.DispatchController>()

/**
 * Writes a chunk of a response body, and pauses the upstream response under backpressure.
 *
 * The pause starts only after undici has parsed what it has read. Otherwise, undici would put the rest
 * back, and each resume would read more than a slow client takes, so that the socket's buffer would grow
 * without a limit.
 */
export function writeResponseChunk(
  destination: Writable,
  chunk: Buffer,
  controller: Dispatcher.DispatchController,
): void {
  if (destination.write(chunk) || blocked.has(controller)) return
  blocked.add(controller)
  process.nextTick(() => blocked.has(controller) && controller.pause())
  destination.once('drain', () => {
    blocked.delete(controller)
    controller.resume()
  })
}
