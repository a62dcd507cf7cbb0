// The real timer functions are captured here, before a simulation replaces the global ones.
const realSetImmediate = setImmediate
const realSetTimeout = setTimeout
const realClearTimeout = clearTimeout

/** Waits for one turn of the real event loop, so that pending promise callbacks can run. */
export function nextEventLoopTurn(): Promise<void> {
  return new Promise((resolve) => void realSetImmediate(resolve))
}

/** Waits for one millisecond of real time. */
export function realMillisecond(): Promise<void> {
  return new Promise((resolve) => void realSetTimeout(resolve, 1))
}

/** Waits for work for at most `ms` real milliseconds, and returns whether the work has settled. */
export function settlesWithin(work: Promise<unknown>, ms: number): Promise<boolean> {
  return new Promise((resolve) => {
    // If the real process has stalled, the timer fires before the finished work is noticed.
    const timer = realSetTimeout(() => realSetImmediate(resolve, false), ms)
    const settled = (): void => {
      realClearTimeout(timer)
      resolve(true)
    }
    work.then(settled, settled)
  })
}
