import { Console } from 'node:console'
import { debuglog } from 'node:util'
import { printable } from '../base/printable.js'

/** The structured fields of a log entry. */
export type LogFields = Readonly<Record<string, string | number | boolean>>

/**
 * Receives a member's log entries, each as structured fields and a message. Both pino loggers and
 * `console` implement this interface. The entries are listed in docs/reference/metrics.md.
 */
export interface Logger {
  /**
   * Logs events that are routine in a healthy cluster, such as a refuted suspicion. This method is
   * optional.
   */
  debug?(fields: LogFields, message: string): void
  info(fields: LogFields, message: string): void
  warn(fields: LogFields, message: string): void
  error(fields: LogFields, message: string): void
}

const debug = debuglog('gyre')
const show = (fields: LogFields, message: string): void => {
  debug('%s', `${message} ${printable(JSON.stringify(fields))}`)
}

/** A logger that writes to standard error, but only if `NODE_DEBUG=gyre` is set. */
export const debugLogger: Required<Pick<Logger, 'debug' | 'info'>> = { debug: show, info: show }

/**
 * Wraps a `Console` so that it receives only the message of each log entry. The fields are omitted
 * because a console would print them over many lines. Any other logger is returned unchanged.
 */
export function adaptConsole(logger: Logger): Logger {
  if (!(logger instanceof Console)) return logger
  const own: Console = logger
  return {
    debug: (_fields, message) => own.debug(message),
    info: (_fields, message) => own.info(message),
    warn: (_fields, message) => own.warn(message),
    error: (_fields, message) => own.error(message),
  }
}

/** The severity of a log entry: `debug`, `info`, `warn` or `error`. */
export type LogLevel = 'debug' | 'info' | 'warn' | 'error'
