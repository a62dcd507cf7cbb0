/**
 * A way in which a run is weaker than its test suggests. Each fails the run unless the option `allow`
 * lists it.
 *
 * - `early-end`: the test ends before its last fault begins, or during a deploy.
 * - `missed-faults`: a written fault matches no write, has no effect, or is triggered too late to last
 *   for its `forMs`. In a sweep, a kind of fault happens in no run.
 * - `failed-processes`: a process exits with an error before any fault.
 * - `real-timers`: simulated code starts a timer that does not follow virtual time.
 */
export type Omission = 'early-end' | 'missed-faults' | 'failed-processes' | 'real-timers'

export const OMISSIONS: readonly Omission[] = [
  'early-end',
  'missed-faults',
  'failed-processes',
  'real-timers',
]

/** Completes the remedy of a failure with the option that accepts the weaker run instead. */
export function orAllow(omission: Omission): string {
  return `, or pass allow: ['${omission}'] if that is intended`
}
