import type { GyreError } from '../../base/error.js'
import type { LateChangeTest, LateChanges } from '../turns/late-changes.js'
import { outsideTurn } from '../turns/turn-context.js'

/**
 * Fails a unit test whose entity changes its state after a method has returned. No timer runs in such a
 * test, so the states are compared whenever the test uses the entity, or late code uses `this.state`.
 */
export class LateChangeGuard implements LateChangeTest {
  private readonly changes: LateChanges
  /** The first late change that the test has not received yet. */
  private error: GyreError | undefined
  /** The number of operations that the test is waiting for. */
  private operations = 0

  constructor(changes: LateChanges) {
    this.changes = changes
    changes.test?.closed?.()
    changes.test = this
  }

  fail(error: GyreError): void {
    this.error ??= error
  }

  /** The test may never use the entity again, so the error becomes an unhandled rejection. */
  accessed(): void {
    outsideTurn(() => void Promise.resolve().then(() => this.operations > 0 || this.check()))
  }

  /** @throws GyreError `BAD_OPTION` */
  check(): void {
    this.changes.check()
    const { error } = this
    this.error = undefined
    if (error !== undefined) throw error
  }

  /** Runs an operation of the test. A late change replaces the outcome. Each operation counts as a tick. */
  async during<T>(operation: () => Promise<T>): Promise<T> {
    this.operations++
    try {
      return await operation()
    } finally {
      this.operations--
      this.changes.tick()
      this.check()
    }
  }
}
