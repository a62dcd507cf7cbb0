import type { Runtime } from './runtime.js'

// These helpers wait on the runtime's clock, so they also work in the simulator.

/**
 * Resolves after `ms` milliseconds. If `ms` is 0, it resolves after pending I/O has been processed.
 */
export function sleep(runtime: Runtime, ms: number): Promise<void> {
  return new Promise((resolve) => void soonOrAfter(runtime, ms, resolve))
}

/**
 * Waits for `work`, but for no longer than `ms` milliseconds. A timeout is not treated as an error.
 * If `work` rejects before the timeout, the rejection is propagated.
 */
export async function waitAtMost(
  runtime: Runtime,
  ms: number,
  work: Promise<unknown>,
): Promise<void> {
  const { promise: timeout, resolve } = Promise.withResolvers<void>()
  const cancel = runtime.after(ms, resolve)
  try {
    await Promise.race([work, timeout])
  } finally {
    cancel()
  }
}

/**
 * Calls `callback` once after `ms` milliseconds, or on the next event loop turn if `ms` is 0.
 * Returns a function that cancels the call.
 */
export function soonOrAfter(
  runtime: Pick<Runtime, 'after' | 'soon'>,
  ms: number,
  callback: () => void,
): () => void {
  if (ms > 0) return runtime.after(ms, callback)
  let cancelled = false
  runtime.soon(() => void (cancelled || callback()))
  return () => void (cancelled = true)
}

/**
 * Polls `condition` every `intervalMs` milliseconds, starting immediately. Resolves to true as soon
 * as the condition holds, or to false if it still does not hold after `timeoutMs`. Rejects if
 * `condition` throws.
 */
export async function waitUntil(
  runtime: Runtime,
  condition: () => boolean,
  {
    intervalMs,
    timeoutMs = Infinity,
  }: { readonly intervalMs: number; readonly timeoutMs?: number },
): Promise<boolean> {
  const deadline = runtime.now() + timeoutMs
  while (!condition()) {
    if (runtime.now() >= deadline) return false
    await sleep(runtime, intervalMs)
  }
  return true
}
