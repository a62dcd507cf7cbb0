import { backgroundDelayMs, crashDelayMs } from '../calls/retry-delays.js'

/** What is known about the earlier attempts of a piece of work. Each kind maps its stored fields to it. */
export interface Attempts {
  /** The number of consecutive attempts that have failed. */
  readonly failures?: number | undefined
  /** The number of processes that have ended during an attempt. */
  readonly crashes?: number | undefined
  /** The earliest time of the next attempt, in milliseconds since the Unix epoch. */
  readonly retryAt?: number | undefined
  /** The identity from which the nested calls derive their identities. */
  readonly caller?: string | undefined
  readonly seq?: number | undefined
}

export function afterFailure({ failures = 0 }: Attempts, wallMs: number): Attempts {
  const retryAt = wallMs + backgroundDelayMs(failures + 1)
  return { failures: failures + 1, crashes: undefined, retryAt }
}

/** The first crash causes no delay, because any work can be running when a process is killed. */
export function afterCrash({ crashes = 0, retryAt }: Attempts, wallMs: number): Attempts {
  return { crashes: crashes + 1, retryAt: crashes > 0 ? wallMs + crashDelayMs(crashes) : retryAt }
}

/** Counts a crash of work whose first crash has left no trace in the record. */
export function afterFurtherCrash({ crashes }: Attempts, wallMs: number): Attempts {
  return afterCrash({ crashes: crashes || 1 }, wallMs)
}

/** Limits a stored delay, which a member whose clock was ahead may have written. */
export function maxDelayMs({ failures = 0, crashes = 0 }: Attempts): number {
  if (crashes > 1) return crashDelayMs(crashes - 1, 1)
  return failures > 0 ? backgroundDelayMs(failures, 1) : Infinity
}
