import { Console } from 'node:console'
import { debuglog } from 'node:util'
import { printable } from '../base/printable.js'

/** Fields of a line of the log, for programs: plain values by name. */
export type LogFields = Readonly<Record<string, string | number | boolean>>

/**
 * Receives a member's lines for operators: what each is about, and a sentence. pino's loggers and the
 * `console` have this shape. docs/operations/operations.md lists the lines.
 */
export interface Logger {
  /** Logs events that healthy clusters have all the time, such as a suspicion that is refuted. Optional. */
  debug?(fields: LogFields, message: string): void
  info(fields: LogFields, message: string): void
  warn(fields: LogFields, message: string): void
  error(fields: LogFields, message: string): void
}

const debug = debuglog('gyre')
const show = (fields: LogFields, message: string): void => {
  debug('%s', `${message} ${printable(JSON.stringify(fields))}`)
}

/** Shows lines only with `NODE_DEBUG=gyre`, on standard error. */
export const debugLogger: Required<Pick<Logger, 'debug' | 'info'>> = { debug: show, info: show }

/** A console is read by people, and would show the fields on many lines: it gets the sentences only. */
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

export type LogLevel = 'debug' | 'info' | 'warn' | 'error'
