import { CHECK_DESCRIPTIONS, type Violation } from '../checks/index.js'

/** What is no check of the simulator's own, and can fail all the same. */
const OTHER_RULES: Readonly<Record<string, string>> = {
  gate: 'a figure stays within what the scenario expects',
  test: 'the code of the simulation throws nothing',
  wall: 'a run ends in time',
}

/** A check that has failed, with what it found. */
export interface Failure {
  readonly check: string
  /** What must hold, in words. */
  readonly rule: string
  /** What it found, each once, and how often. */
  readonly found: readonly Finding[]
}

/** The first of several violations that say the same, and their number. */
export interface Finding {
  readonly first: Violation
  readonly count: number
}

/** The violations of a run by the check that failed; what was found again and again is there once. */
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

/** What a check demands, in words. */
export function ruleOf(check: string): string {
  return CHECK_DESCRIPTIONS.get(check) ?? OTHER_RULES[check] ?? check
}

/** When and at whom a violation was found: `at 3.4 s, node 3 about node 5`. */
export function formatLocation({ atMs, observer, subject }: Violation): string {
  const who = [...new Set([observer, subject])].filter((node) => node >= 0)
  const names = who.map((node) => `node ${node}`).join(' about ')
  return `at ${atMs / 1_000} s${names && `, ${names}`}`
}

/** What was found, when, at whom, and how often. */
export function formatFinding({ first, count }: Finding): string {
  return `${formatLocation(first)}: ${first.what}${count > 1 ? ` (${count} times)` : ''}`
}
