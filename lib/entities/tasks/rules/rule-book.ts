import { QUANTITIES, type Quantity, selectorId } from '../../definition/task-limits.js'
import type { TaskSelector } from '../../definition/task-operation-types.js'
import type { TaskLimit, TaskRule } from '../../definition/task-rule-types.js'

/** A rule that is in force. A pause and a limit of the same tasks are separate rules. */
export type Rule = Omit<TaskRule, 'runningTasks' | 'waitingTasks'>

/** A rule that an operator has set. A quantity that is absent keeps its default. */
export type StoredRule = Omit<Rule, Quantity> &
  Readonly<Partial<Record<Quantity, number | 'unlimited' | undefined>>>

/** The stored rules of a type. Of two books, the one with the higher revision is valid. */
export interface RuleBook {
  readonly revision: number
  readonly rules: readonly StoredRule[]
}

/** Changes the pause or the limit of the selected tasks. Without `paused`, it changes their limit. */
export interface RuleEdit
  extends
    TaskSelector,
    Readonly<Partial<Record<Quantity, number | 'unlimited' | 'default' | undefined>>> {
  readonly paused?: boolean
  readonly reason?: string | undefined
  readonly allowUnknownName?: boolean | undefined
}

export const EMPTY_BOOK: RuleBook = { revision: 0, rules: [] }

export function ruleId(rule: Pick<Rule, 'name' | 'group' | 'paused'>): string {
  return `${rule.paused ? 'pause' : ''}${selectorId(rule)}`
}

/** Returns the edited rules, or the same array if the edit changes nothing. */
export function editRules(
  rules: readonly StoredRule[],
  edit: RuleEdit,
  wallMs: number,
): readonly StoredRule[] {
  const target = { name: edit.name, group: edit.group, paused: edit.paused !== undefined }
  const old = rules.find((one) => ruleId(one) === ruleId(target))
  const [running, rate] = QUANTITIES.map((quantity) => {
    const value = edit[quantity]
    return value === 'default' ? undefined : (value ?? old?.[quantity])
  })
  const reason = edit.reason ?? old?.reason
  const others = rules.filter((one) => one !== old)
  if (!(edit.paused ?? running ?? rate)) return old ? others : rules
  const isSame = old !== undefined && old.running === running && old.rate === rate
  if (isSame && old.reason === reason) return rules
  return [...others, { ...target, running, rate, reason, since: isSame ? old.since : wallMs }]
}

/** Overrides the defaults with the stored rules. */
export function rulesInForce(defaults: readonly TaskLimit[], { rules }: RuleBook): Rule[] {
  const byId = new Map<string, Rule>()
  for (const rule of [...defaults.map((one) => ({ ...one, paused: false })), ...rules]) {
    const [running, rate] = QUANTITIES.map((quantity) => {
      const value = rule[quantity]
      return value === 'unlimited' ? undefined : (value ?? byId.get(ruleId(rule))?.[quantity])
    })
    byId.set(ruleId(rule), { ...rule, running, rate })
  }
  return [...byId.values()]
}

/** Validates a book from the store or from another member. */
export function isRuleBook(value: unknown): value is RuleBook {
  const { revision, rules } = Object(value)
  return Number.isSafeInteger(revision) && Array.isArray(rules) && rules.every(isStoredRule)
}

function isStoredRule(value: unknown): boolean {
  const { name = '', group = '', reason = '', paused, since, running = 1, rate = 1 } = Object(value)
  const isQuantity = (one: number | string): boolean =>
    one === 'unlimited' || (typeof one === 'number' && one > 0)
  const hasTexts = [name, group, reason].every((text) => typeof text === 'string')
  const hasNumbers = Number.isFinite(since) && [running, rate].every(isQuantity)
  return hasTexts && hasNumbers && typeof paused === 'boolean'
}
