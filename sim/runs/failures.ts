import { CHECK_DESCRIPTIONS, type Violation } from '../checks/index.js'

/**
 * Descriptions of the failures that do not come from the simulator's safety and liveness checks.
 */
const OTHER_RULES: Readonly<Record<string, string>> = {
  complete: 'the run does everything that its test has requested',
  gate: 'every measurement stays within the limit that the scenario sets',
  repeat: 'the same seed gave different runs',
  test: 'the test or one of its processes threw an error',
  wall: 'each run finishes within its time limit',
}

/** A failed check and its findings. */
export interface Failure {
  readonly check: string
  /** A description of the property that the check verifies. */
  readonly rule: string
  /** The distinct findings of the check, each with its number of occurrences. */
  readonly found: readonly Finding[]
}

/** A group of violations with the same message, represented by the first one and a count. */
export interface Finding {
  readonly first: Violation
  readonly count: number
}

/** Groups the violations of a run by check, and merges those with the same message. */
export function failuresOf(violations: readonly Violation[]): Failure[] {
  const checks = new Map<string, Map<string, Finding>>()
  for (const one of violations) {
    const found = checks.get(one.check) ?? new Map<string, Finding>()
    const { first, count } = found.get(one.what) ?? { first: one, count: 0 }
    checks.set(one.check, found.set(one.what, { first, count: count + 1 }))
  }
  return [...checks].map(([check, found]) => {
    return { check, rule: ruleOf(check), found: [...found.values()] }
  })
}

/**
 * Returns a description of the property that a check verifies. For an unknown check, returns the
 * name of the check instead.
 */
export function ruleOf(check: string): string {
  return CHECK_DESCRIPTIONS.get(check) ?? OTHER_RULES[check] ?? check
}

/** Formats the time and the nodes of a violation, such as `at 3.4 s, node 3 about node 5`. */
export function formatLocation({ atMs, observer, subject }: Violation): string {
  const who = [...new Set([observer, subject])].filter((node) => node >= 0)
  const names = who.map((node) => `node ${node}`).join(' about ')
  return `at ${atMs / 1_000} s${names && `, ${names}`}`
}

/** Formats a finding with its time, its nodes, its count if it was repeated, and its stack. */
export function formatFinding({ first, count }: Finding): string {
  const finding = `${formatLocation(first)}: ${first.what}${count > 1 ? ` (${count} times)` : ''}`
  return [finding, ...(first.stack?.split('\n') ?? [])].join('\n    ')
}
