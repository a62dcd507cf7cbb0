import type { Omission } from './simulate-options.js'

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
