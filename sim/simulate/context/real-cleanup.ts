// Tracks the real resources that an exited process still holds, such as a database's lock or a thread
// that waits for a pipe. A later process or run may use the same files, so it must wait for them.

const unfinished = new Set<Promise<unknown>>()

/** Records a cleanup that takes real time. The promise must not reject. */
export function trackCleanup(cleanup: Promise<unknown>): void {
  unfinished.add(cleanup)
  void cleanup.then(() => unfinished.delete(cleanup))
}

/** Resolves once every cleanup that has started has finished. */
export function cleanupsFinished(): Promise<unknown> {
  return Promise.all(unfinished)
}
