/** The parts of a problem by which the reports of several members are compared. */
interface Problem {
  readonly code: string
  readonly ring?: string | undefined
  readonly message: string
  readonly publicMessage?: string | undefined
  readonly urgent: boolean
  readonly sinceMs: number
  readonly members: readonly string[]
}

/** A problem, and the members that report it. */
export interface SharedProblem<T> {
  /** If the members report counts, the message contains their total. */
  readonly trouble: T
  readonly reporters: readonly string[]
  /** Each member's part of a total. The list is empty unless counts have been added up. */
  readonly parts: readonly { id: string; count: number; keys: string }[]
}

/** The problems whose message starts with a count of the reporting member's own workers or slots. */
const COUNTED = new Set([
  'BACKUPS_MISSING',
  'HANDOFFS_STUCK',
  'OBJECTS_FAILING',
  'SLOTS_WAITING',
  'WORKERS_FAILING',
  'WORKERS_STUCK',
])

/** Lists each distinct problem of the members once, for the status page and the `gyre` command. */
export function sharedProblems<T extends Problem>(
  all: readonly { readonly id: string; readonly troubles: readonly T[] }[],
): SharedProblem<T>[] {
  const reports = all.flatMap(({ id, troubles }) => troubles.map((trouble) => ({ id, trouble })))
  const groups = Map.groupBy(reports, ({ trouble }) => {
    const { code, ring, members, message } = trouble
    return JSON.stringify([code, ring, members.toSorted(), subjectOf(trouble) ?? message])
  })
  return [...groups.values()].map((group) => {
    const trouble = {
      ...group[0].trouble,
      urgent: group.some((one) => one.trouble.urgent),
      sinceMs: Math.max(...group.map((one) => one.trouble.sinceMs)),
    }
    const reporters = group.map(({ id }) => id)
    const subject = subjectOf(trouble)
    if (subject === undefined || group.length === 1) return { trouble, reporters, parts: [] }
    const parts = group.map(({ id, trouble: { message, publicMessage = message } }) => {
      return { id, count: parseInt(message), keys: message.slice(`${publicMessage}; `.length) }
    })
    const total = parts.reduce((sum, { count }) => sum + count, 0)
    return { trouble: { ...trouble, message: `${total} ${subject}` }, reporters, parts }
  })
}

/** Describes the parts of a total, as in `39 on a, 25 on b`. */
export function describeParts(parts: SharedProblem<unknown>['parts']): string {
  return parts.map(({ id, count }) => `${count} on ${id}`).join(', ')
}

/** Returns the text after a problem's count, in the plural and without keys, or undefined if it has no count. */
function subjectOf({ code, message, publicMessage = message }: Problem): string | undefined {
  if (!COUNTED.has(code)) return undefined
  return /^\d+ (.*)/s.exec(publicMessage)?.[1].replace(/keeps failing$/, 'keep failing')
}
