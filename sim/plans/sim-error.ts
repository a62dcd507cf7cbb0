/**
 * The reason for a `SimError`. `USAGE` means invalid input, `OUTPUT` means that a file could not be
 * written, and `UNSAFE` means that a safety check found a violation.
 */
export type SimErrorCode = 'USAGE' | 'OUTPUT' | 'UNSAFE'

/** An error thrown by the simulator. Use `code` to distinguish the causes. */
export class SimError extends Error {
  readonly code: SimErrorCode

  constructor(code: SimErrorCode, message: string) {
    super(message)
    this.name = 'SimError'
    this.code = code
  }
}
