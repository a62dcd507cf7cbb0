import { adaptConsole, type Logger, type LogFields } from '../../../lib/runtime/index.js'
import type { ProcessOutput } from '../../exec/process-output.js'
import { warningOf } from '../../exec/process-warnings.js'
import type { UserProcess } from './user-process.js'

/** A fault is known by its error code, and any other entry by its event. */
const kindOf = ({ event, code }: LogFields): string =>
  String((event === 'fault' ? code : event) ?? 'GyreWarning')

/**
 * Returns the logger of a simulated member, which counts its warnings and errors. Without a logger of the
 * user, they become process warnings, as in production.
 */
export function simulatedLogger(
  instance: UserProcess,
  output: ProcessOutput,
  given: Logger | undefined,
): Logger {
  const own = given && adaptConsole(given)
  const report = (level: 'warn' | 'error') => (fields: LogFields, message: string) => {
    const { entry, alive, index: node, virtualMs: atMs } = instance
    if (entry && !own) return entry.warn(warningOf(message, 'GyreWarning'), kindOf(fields))
    if (alive) output.countWarning(kindOf(fields))
    if (own) return own[level]?.(fields, message)
    // A function has no output of its own, but the log of its run must show the warning.
    for (const text of alive ? `GyreWarning: ${message}`.split('\n') : [])
      output.add({ atMs, node, pid: 0, text })
  }
  return {
    debug: (fields, message) => own?.debug?.(fields, message),
    info: (fields, message) => own?.info?.(fields, message),
    warn: report('warn'),
    error: report('error'),
  }
}
