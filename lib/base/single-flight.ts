/** Returns a function that runs `work`. The calls that arrive during a run share its result. */
export function singleFlight<T>(work: () => Promise<T>): () => Promise<T> {
  let pending: Promise<T> | undefined
  return () => (pending ??= work().finally(() => (pending = undefined)))
}
