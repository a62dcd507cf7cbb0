import { badOption } from '../../base/error.js'
import {
  type NumberOptionSpec,
  checkOption,
  checkOptionNames,
  formatValue,
} from '../../base/option-validation.js'
import type { TaskSelector } from './task-operation-types.js'
import type { TaskLimit } from './task-rule-types.js'

/** The start of the `type` under which the table of a type's rules is opened. */
export const RULES_PREFIX = 'gyre:rules:'

/** The quantities that a rule can limit. */
export const QUANTITIES = ['running', 'rate'] as const
export type Quantity = (typeof QUANTITIES)[number]

const SPECS: Readonly<Record<Quantity, NumberOptionSpec>> = {
  running: { range: [1, 1_000_000], whole: true },
  rate: { range: [0.000_01, 1_000_000], whole: false },
}

/** Identifies the tasks that a selector selects. */
export function selectorId({ name, group }: TaskSelector): string {
  return JSON.stringify([name, group])
}

/**
 * Validates the group of a new rule.
 * @throws GyreError `BAD_OPTION`
 */
export function checkGroup(context: string, group: string | undefined): void {
  if (group !== '*') return
  const advice = 'omit the group to select all tasks together'
  throw badOption(`${context}: the group "*" is not a wildcard; ${advice}`)
}

/** @throws GyreError `BAD_OPTION` */
export function checkQuantity(context: string, quantity: Quantity, value: unknown): void {
  if (value === 0) throw badOption(`${context}: ${quantity} cannot be 0; pause the tasks instead`)
  checkOption(`${context}: ${quantity}`, SPECS[quantity], value)
}

/**
 * Validates the option `taskLimits`, and returns a copy.
 * @throws GyreError `BAD_OPTION`
 */
export function resolveTaskLimits(type: string, limits: unknown, hasGroups: boolean): TaskLimit[] {
  const context = `entities "${type}": taskLimits`
  const expect = (isValid: boolean, expected: string): void => {
    if (!isValid) throw badOption(`${context}: expected ${expected}`)
  }
  expect(Array.isArray(limits), `an array, got ${formatValue(limits)}`)
  const copies = Array.from(limits as TaskLimit[], (limit) => {
    checkOptionNames({ name: true, group: true, ...SPECS }, limit, context)
    const { name, group, running, rate } = limit
    const given = QUANTITIES.filter((quantity) => limit[quantity] !== undefined)
    const isText = (text: unknown): boolean => text === undefined || typeof text === 'string'
    expect(isText(name) && isText(group), 'name and group to be strings')
    expect(hasGroups || group === undefined, 'no group, because the type has no taskGroup')
    checkGroup(context, group)
    expect(given.length > 0, 'each limit to have running or rate')
    for (const quantity of given) checkQuantity(context, quantity, limit[quantity])
    return { name, group, running, rate }
  })
  expect(
    new Set(copies.map(selectorId)).size === copies.length,
    'one limit for each name and group',
  )
  return copies
}
