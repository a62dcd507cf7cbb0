type Capture = (error: unknown) => unknown

/**
 * The callbacks that capture the uncaught exceptions of one simulated process. On the real process, they
 * would swallow the failure of the test itself.
 */
export class CaptureCallbacks {
  private primary: Capture | null = null
  private readonly auxiliary: Capture[] = []

  /** The functions that replace those of `process`. */
  readonly members: object = {
    setUncaughtExceptionCaptureCallback: (callback: Capture | null) => {
      if (callback !== null && this.primary !== null) {
        const code = 'ERR_UNCAUGHT_EXCEPTION_CAPTURE_ALREADY_SET'
        throw Object.assign(new Error('a capture callback is already set'), { code })
      }
      this.primary = callback === null ? null : checked(callback)
    },
    addUncaughtExceptionCaptureCallback: (callback: Capture) =>
      void this.auxiliary.unshift(checked(callback)),
    hasUncaughtExceptionCaptureCallback: () => this.primary !== null,
  }

  /** Passes an error to the callbacks, and returns whether one of them has handled it. */
  capture(error: unknown): boolean {
    const { primary } = this
    if (primary === null) return this.auxiliary.some((callback) => callback(error) === true)
    primary(error)
    return true
  }
}

function checked(callback: Capture): Capture {
  if (typeof callback === 'function') return callback
  const code = 'ERR_INVALID_ARG_TYPE'
  throw Object.assign(new TypeError(`expected a function, got ${typeof callback}`), { code })
}
