import type { Overload } from './overload-detector.js'
import { jsonLine } from '../printable.js'

const MAX_SHOWN_KEY_LENGTH = 100

/** What the requests of an overloaded type or route wait for, and what helps. */
export type OverloadAdvice = readonly [waitsFor: string, help: string]

export interface OverloadProblem {
  readonly code: 'OVERLOADED'
  readonly alert: string
  readonly message: string
  readonly keys: string | undefined
  readonly effect: string
  readonly help: string
  readonly urgent: false
  readonly sinceMs: number
}

/** Describes the overload of `subject`. It is not urgent, because the work continues at capacity. */
export function overloadProblem(
  subject: string,
  { key, since }: Overload,
  [waitsFor, help]: OverloadAdvice,
  now: number,
): OverloadProblem {
  const shown = key === undefined ? undefined : jsonLine(key.slice(0, MAX_SHOWN_KEY_LENGTH))
  return {
    code: 'OVERLOADED',
    alert: 'GyreOverloaded',
    message: `${subject} is overloaded, and its calls wait for ${waitsFor}`,
    keys: shown && `the busiest key is ${shown}`,
    effect: 'calls are slow, and some may fail with BUSY or DEADLINE',
    help,
    urgent: false,
    sinceMs: Math.max(0, now - since),
  }
}
