import { badOption } from '../../base/error.js'
import { type NamesOf, checkOptionNames, formatValue } from '../../base/option-validation.js'
import { isString } from '../calls/call.js'
import type { TaskSelector } from '../definition/task-operation-types.js'

/**
 * Validates the selector of an operation, and rejects the options that are neither part of the selector
 * nor named in `others`. A misspelt option would otherwise select every task.
 * @throws GyreError `BAD_OPTION`
 */
export function checkSelector<Options extends TaskSelector>(
  context: string,
  options: Options,
  others: NamesOf<Omit<Options, keyof TaskSelector>>,
): void {
  checkOptionNames({ name: true, group: true, ...others } as NamesOf<Options>, options, context)
  for (const field of ['name', 'group'] as const) checkText(context, field, options[field])
}

/** @throws GyreError `BAD_OPTION` unless the value is a string or undefined */
export function checkText(context: string, field: string, value: unknown): void {
  if (value === undefined || isString(value)) return
  throw badOption(`${context}: ${field}: expected a string, got ${formatValue(value)}`)
}
