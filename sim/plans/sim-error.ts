/**
 * The reason for a `SimError`. `USAGE` means invalid input, `OUTPUT` means that a file could not be
 * written, `UNSAFE` means that a safety check found a violation, and `INCOMPLETE` means that the run has
 * done less than its test has requested.
 */
export type SimErrorCode = 'USAGE' | 'OUTPUT' | 'UNSAFE' | 'INCOMPLETE'

/** An error thrown by the simulator. Use `code` to distinguish the causes. */
export class SimError extends Error {
  readonly code: SimErrorCode

  constructor(code: SimErrorCode, message: string) {
    super(message)
    this.name = 'SimError'
    this.code = code
  }
}
