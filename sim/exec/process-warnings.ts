import type { EventEmitter } from 'node:events'

/** A warning as the listeners of `process.on('warning')` receive it. */
export interface ProcessWarning extends Error {
  readonly code?: string
  readonly detail?: string
}

interface WarningOptions {
  readonly type?: string
  readonly code?: string
  readonly detail?: string
}

/** Builds a warning from the arguments of `process.emitWarning`. */
export function warningOf(warning: unknown, second?: unknown, third?: unknown): ProcessWarning {
  if (warning instanceof Error) return warning
  if (typeof warning !== 'string') {
    const message = `expected a string or an error, got ${typeof warning}`
    throw Object.assign(new TypeError(message), { code: 'ERR_INVALID_ARG_TYPE' })
  }
  const code = typeof third === 'string' ? third : undefined
  const given: WarningOptions = typeof second === 'string' ? { type: second, code } : Object(second)
  return Object.assign(
    new Error(warning),
    { name: given.type || 'Warning' },
    given.code && { code: given.code },
    given.detail && { detail: given.detail },
  )
}

/** Adds the listener that prints warnings. As in Node.js, a program can remove or disable it. */
export function printWarnings(own: NodeJS.Process, print: (text: string) => void): void {
  if (own.env.NODE_NO_WARNINGS === '1') return
  const events: EventEmitter = own
  events.on('warning', ({ name, message, code, detail }: ProcessWarning) => {
    const label = code ? `[${code}] ${name}` : name
    print(`(node:${own.pid}) ${label}: ${message}\n${detail ? `${detail}\n` : ''}`)
  })
}
