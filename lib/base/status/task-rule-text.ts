/** The parts of a rule for tasks that its description needs. */
interface DescribedRule {
  readonly name?: string | undefined
  readonly group?: string | undefined
  readonly paused: boolean
  readonly running?: number | undefined
  readonly rate?: number | undefined
  readonly reason?: string | undefined
}

/** The units of a rate, with their lengths in seconds. */
export const RATE_UNITS: Readonly<Record<string, number>> = { s: 1, min: 60, h: 3_600 }

/** Describes a rule whose group may be misspelt. */
export function describeEmptyGroup(group: string): string {
  return `the rule is stored, but no task was found in the group "${group}"; remove the rule if the group is misspelt`
}

/** Describes a task name that neither the class nor a stored task has. */
export function describeUnknownName(type: string, name: string | undefined): string {
  return `the entities "${type}" declare no task "${name}", and none was found; check the spelling`
}

/** Describes a rule for the status and the `gyre` command. A public text omits the group and the reason. */
export function describeRule(rule: DescribedRule, isPublic: boolean = false): string {
  const { name, group, paused, running, rate, reason } = rule
  const named = name === undefined ? 'all tasks' : `the tasks ${JSON.stringify(name)}`
  const groupText = isPublic ? 'one group' : `the group ${JSON.stringify(group)}`
  const tasks = group === undefined ? named : `${named} of ${groupText}`
  const limits = [running && `${running} running`, rate && describeRate(rate)].filter(Boolean)
  const limited = limits.length > 0 ? `limited to ${limits.join(' and ')}` : 'unlimited'
  return `${tasks} are ${paused ? 'paused' : limited}${reason && !isPublic ? ` (${reason})` : ''}`
}

export function describeRate(rate: number): string {
  const units = Object.entries(RATE_UNITS)
  const [unit, seconds] = units.find(([, length]) => rate * length >= 1) ?? units[units.length - 1]
  return `${Number((rate * seconds).toPrecision(6))}/${unit}`
}
