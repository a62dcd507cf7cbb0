// Real timers, taken before a simulation replaces the global ones.
const realSetImmediate = setImmediate
const realSetTimeout = setTimeout

/** One turn of the real event loop: code that does not wait for virtual time goes on. */
export function nextEventLoopTurn(): Promise<void> {
  return new Promise((resolve) => void realSetImmediate(resolve))
}

/** One real millisecond. */
export function realMillisecond(): Promise<void> {
  return new Promise((resolve) => void realSetTimeout(resolve, 1))
}
