// The real timer functions are captured here, before a simulation replaces the global ones.
const realSetImmediate = setImmediate
const realSetTimeout = setTimeout

/** Waits for one turn of the real event loop, so that pending promise callbacks can run. */
export function nextEventLoopTurn(): Promise<void> {
  return new Promise((resolve) => void realSetImmediate(resolve))
}

/** Waits for one millisecond of real time. */
export function realMillisecond(): Promise<void> {
  return new Promise((resolve) => void realSetTimeout(resolve, 1))
}
