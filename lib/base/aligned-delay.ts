/**
 * Returns the delay from `now` until the next multiple of `intervalMs`. Periodic timers that use this
 * delay wake an idle process together, and a wake-up costs more than the work of most timers.
 */
export function untilMultiple(now: number, intervalMs: number): number {
  return intervalMs - (now % intervalMs)
}
