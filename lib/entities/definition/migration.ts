import { GyreError } from '../../base/error.js'
import { errorOf, failureOf } from '../calls/failure.js'

type Migrate = (state: unknown, from: number) => unknown

/** Makes the failures of `migrate` name their origin, because a caller would blame the method. */
export function explainMigration(type: string, migrate: Migrate): Migrate {
  return (state, from) => {
    let migrated: unknown
    try {
      migrated = migrate(state, from)
    } catch (error) {
      const failure = failureOf(error)
      const hint = `thrown by "migrate" of "${type}" for a state of version ${from}, which is unchanged; deploy a fix under the same version`
      const message = `${failure.message} (${hint})`
      const stack = failure.stack?.replace(failure.message, () => message)
      throw errorOf({ ...failure, message, stack })
    }
    if (typeof (migrated as PromiseLike<unknown> | undefined)?.then !== 'function') return migrated
    // Nothing awaits the promise, so its rejection would be an unhandled error.
    Promise.resolve(migrated).catch(() => {})
    const advice = 'make it synchronous, and do asynchronous work in a method'
    throw new GyreError('BAD_VALUE', `${type}: "migrate" returned a promise; ${advice}`)
  }
}
